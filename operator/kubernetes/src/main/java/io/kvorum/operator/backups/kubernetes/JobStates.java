package io.kvorum.operator.backups.kubernetes;

import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobCondition;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.run.JobState;
import io.kvorum.operator.backups.run.JobState.Phase;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.keys.BackupKeys;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** From a Job and its pods to what a plan knows of it. Pure. */
final class JobStates {
  /** Of what a command printed before it was ended from outside. */
  private static final int TAIL = 512;

  private JobStates() {}

  /** Returns whether the Job has the name and the label of one of this backup's attempts. A copy of such a Job has its owner too. */
  static boolean isAttempt(String backup, Job job) {
    String name = job.getMetadata().getName();
    String number = name.substring(name.lastIndexOf('-') + 1);
    return number.matches("[0-9]{1,6}") && Stream.of(BackupJob.Kind.values())
        .anyMatch(kind -> kind.text().equals(job.getMetadata().getLabels().get(BackupKeys.BACKUP_JOB.name())) && name.equals(BackupJob.name(backup, kind, Integer.parseInt(number))));
  }

  /**
   * @param pods of the Job; one at most, and none once its deadline has passed
   * @param refusal why there is no pod, as far as that is known
   */
  static JobState state(Job job, List<Pod> pods, String refusal) {
    BackupJob.Kind kind = BackupJob.Kind.valueOf(job.getMetadata().getLabels().get(BackupKeys.BACKUP_JOB.name()).toUpperCase(Locale.ROOT));
    Optional<Pod> pod = pods.stream().max(Comparator.comparing(one -> one.getMetadata().getCreationTimestamp()));
    Optional<ContainerStatus> container =
        pod.filter(one -> one.getStatus() != null)
            .flatMap(one -> one.getStatus().getContainerStatuses().stream().filter(status -> status.getName().equals(BackupJob.CONTAINER)).findFirst());
    String left = container.map(ContainerStatus::getState).map(state -> state.getTerminated()).map(ContainerStateTerminated::getMessage).orElse("").strip();
    Phase phase = phase(job, container);
    Optional<JobResult> result = JobResult.parse(left).or(() -> eviction(job, pod).filter(_ -> phase == Phase.FAILED).map(JobResult::evicted));
    boolean lingers = exitCode(container).isPresent()
        && pod.orElseThrow().getStatus().getContainerStatuses().stream().anyMatch(other -> other.getState() == null || other.getState().getTerminated() == null);
    return new JobState(
        job.getMetadata().getName(), kind, phase, result, message(job, phase, pod, container, result.isPresent() ? "" : left, refusal), lingers,
        kind == BackupJob.Kind.LIST || kind == BackupJob.Kind.DELETE ? left : "");
  }

  /** Returns how the pod was stopped from outside, if it was. Kubernetes deletes an evicted pod, often before the operator looks. */
  private static Optional<String> eviction(Job job, Optional<Pod> found) {
    if (found.isEmpty()) {
      return condition(job, "Failed").filter(one -> "BackoffLimitExceeded".equals(one.getReason())).map(_ -> "its pod was evicted or deleted before it finished");
    }
    Pod pod = found.get();
    PodStatus status = Objects.requireNonNullElseGet(pod.getStatus(), PodStatus::new);
    boolean overdue = Stream.of("FailureTarget", "Failed").flatMap(type -> condition(job, type).stream()).anyMatch(one -> "DeadlineExceeded".equals(one.getReason()));
    return Optional.ofNullable(status.getMessage()).filter(_ -> "Evicted".equals(status.getReason()))
        .or(() -> status.getConditions().stream().filter(one -> one.getType().equals("DisruptionTarget") && "True".equals(one.getStatus()))
            .map(one -> Objects.requireNonNullElse(one.getMessage(), Api.orEmpty(one.getReason()))).findFirst())
        .map(why -> "its pod was evicted: " + why)
        .or(() -> Optional.of("its pod was deleted before it finished").filter(_ -> pod.isMarkedForDeletion() && !overdue));
  }

  /** A Job that has listed a repository, with the whole list from its log. If the log has no whole list, the end of it from the termination message stays. */
  static JobState withList(JobState ended, String log) {
    String output = log.lines().filter(line -> line.startsWith("{\"ok\":true") && line.endsWith("}") && line.endsWith(ended.output())).findFirst().orElse(ended.output());
    return new JobState(ended.name(), ended.kind(), ended.phase(), ended.result(), ended.message(), ended.lingers(), output);
  }

  private static Optional<Integer> exitCode(Optional<ContainerStatus> container) {
    return container.map(ContainerStatus::getState).map(state -> state.getTerminated()).map(ContainerStateTerminated::getExitCode);
  }

  /** The command's own container decides: an injected sidecar can keep the Job from ending, or make it fail. */
  private static Phase phase(Job job, Optional<ContainerStatus> container) {
    Optional<Integer> code = exitCode(container);
    if (code.isPresent()) {
      return code.get() == 0 ? Phase.SUCCEEDED : Phase.FAILED;
    }
    if (condition(job, "Complete").isPresent()) {
      return Phase.SUCCEEDED;
    }
    if (condition(job, "Failed").isPresent()) {
      return Phase.FAILED;
    }
    return container.filter(one -> one.getState() != null && one.getState().getRunning() != null).isPresent() ? Phase.RUNNING : Phase.WAITING;
  }

  static boolean finished(Job job) {
    return condition(job, "Complete").isPresent() || condition(job, "Failed").isPresent();
  }

  private static Optional<JobCondition> condition(Job job, String type) {
    return job.getStatus() == null
        ? Optional.empty()
        : job.getStatus().getConditions().stream().filter(one -> one.getType().equals(type) && "True".equals(one.getStatus())).findFirst();
  }

  private static String message(Job job, Phase phase, Optional<Pod> pod, Optional<ContainerStatus> container, String printed, String refusal) {
    return switch (phase) {
      case WAITING -> pod.map(one -> Surroundings.waiting(one, container.orElse(null)).text()).orElse("its pod has not been created yet" + (refusal.isEmpty() ? "" : ": " + refusal));
      case RUNNING, SUCCEEDED -> "";
      case FAILED -> {
        String why = condition(job, "Failed").map(one -> one.getReason() + ": " + one.getMessage()).orElse("");
        String ended = exitCode(container).map(one -> "exit code " + one).orElse(why);
        String tail = printed.length() > TAIL ? printed.substring(printed.length() - TAIL) : printed;
        yield tail.isEmpty() ? ended : ended + ": " + String.join("; ", tail.lines().filter(line -> !line.isBlank()).toList());
      }
    };
  }
}
