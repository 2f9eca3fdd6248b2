package io.kvorum.operator.cluster.kubernetes.state;

import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimCondition;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Taint;
import io.fabric8.kubernetes.api.model.Toleration;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.observe.Observation.ResizeProblem;
import io.kvorum.operator.cluster.observe.Observation.Termination;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.FatalLine;
import io.kvorum.operator.shared.status.Text;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** From Kubernetes' objects to what the planner knows. Pure. */
public final class Surroundings {
  private static final String ZONE = "topology.kubernetes.io/zone";

  /** Taints that Kubernetes itself sets on a node that does not answer; every pod tolerates them for some minutes. */
  private static final Set<String> UNREACHABLE = Set.of("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable");

  /** Autoscalers set these before they drain a node, and need not cordon it. */
  public static final Set<String> DRAINED = Set.of("ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted");

  /** Phases that no pod ever leaves. */
  private static final Set<String> ENDED = Set.of("Failed", "Succeeded");

  /** Drivers that let a file system grow under a running pod do so sooner. */
  static final Duration FILE_SYSTEM = Duration.ofMinutes(5);

  /** Of what anybody says of a failure. */
  private static final int WHY = 512;

  private Surroundings() {}

  public static PodState pod(Pod pod) {
    ContainerStatus container =
        pod.getStatus() == null
            ? null
            : pod.getStatus().getContainerStatuses().stream().filter(one -> one.getName().equals(MemberPod.CONTAINER)).findFirst().orElse(null);
    boolean running = container != null && container.getState() != null && container.getState().getRunning() != null;
    Waiting waiting = running ? new Waiting("", "") : waiting(pod, container);
    return new PodState(
        pod.getMetadata().getLabels().getOrDefault(ClusterKeys.MEMBER.name(), pod.getMetadata().getName()),
        pod.getMetadata().getUid(),
        Instant.parse(pod.getMetadata().getCreationTimestamp()),
        ClusterKeys.TEMPLATE_HASH.text(pod),
        ClusterKeys.VERSION.text(pod),
        holds(pod, "Ready"),
        running,
        pod.getMetadata().getDeletionTimestamp() != null,
        pod.getSpec().getNodeName() == null ? "" : pod.getSpec().getNodeName(),
        waiting.text(),
        container == null || container.getRestartCount() == null ? 0 : container.getRestartCount(),
        ClusterKeys.SERVING.value(pod).orElse(false),
        ended(pod),
        waiting.word(),
        lastTermination(container),
        memoryLimit(pod),
        restoreWarning(pod));
  }

  private static String restoreWarning(Pod pod) {
    return Stream.ofNullable(pod.getStatus())
        .flatMap(status -> status.getInitContainerStatuses().stream())
        .filter(one -> one.getName().equals(MemberPod.RESTORE_CONTAINER) && one.getState() != null && one.getState().getTerminated() != null)
        .flatMap(one -> JobResult.parse(Objects.toString(one.getState().getTerminated().getMessage(), "").strip()).stream())
        .map(JobResult::timeWarning)
        .findFirst()
        .orElse("");
  }

  private static Optional<Termination> lastTermination(ContainerStatus container) {
    if (container == null) {
      return Optional.empty();
    }
    return Stream.of(container.getState(), container.getLastState())
        .filter(state -> state != null && state.getTerminated() != null)
        .findFirst()
        .map(ContainerState::getTerminated)
        .map(ended -> new Termination(
            Objects.requireNonNullElse(ended.getReason(), ""),
            Objects.requireNonNullElse(ended.getExitCode(), 0),
            Objects.requireNonNullElse(ended.getMessage(), "").strip(),
            ended.getFinishedAt() == null ? Instant.EPOCH : Instant.parse(ended.getFinishedAt())));
  }

  private static long memoryLimit(Pod pod) {
    return pod.getSpec().getContainers().stream()
        .filter(one -> one.getName().equals(MemberPod.CONTAINER) && one.getResources() != null && one.getResources().getLimits().containsKey("memory"))
        .mapToLong(one -> one.getResources().getLimits().get("memory").getNumericalAmount().longValue())
        .findFirst()
        .orElse(0);
  }

  /** It serves, and stays. */
  public static boolean ready(Pod pod) {
    return holds(pod, "Ready") && pod.getMetadata().getDeletionTimestamp() == null;
  }

  /** Its image cannot be had. */
  public static boolean imageFault(Pod pod) {
    return pod.getStatus() != null
        && pod.getStatus().getContainerStatuses().stream()
            .anyMatch(one -> one.getState() != null && one.getState().getWaiting() != null
                && PodState.IMAGE_FAULTS.contains(one.getState().getWaiting().getReason()));
  }

  private static boolean ended(Pod pod) {
    return pod.getStatus() != null && pod.getStatus().getPhase() != null && ENDED.contains(pod.getStatus().getPhase());
  }

  public static String annotation(HasMetadata object, String name) {
    Map<String, String> annotations = object.getMetadata().getAnnotations();
    return annotations == null ? "" : annotations.getOrDefault(name, "");
  }

  private static boolean holds(Pod pod, String condition) {
    return pod.getStatus() != null
        && pod.getStatus().getConditions().stream().anyMatch(one -> one.getType().equals(condition) && "True".equals(one.getStatus()));
  }

  /**
   * Why a pod does not run.
   *
   * @param word for programs
   * @param message of whoever keeps it from running: the scheduler, the kubelet, or what the process itself said last; empty for none
   */
  public record Waiting(String word, String message) {
    public String text() {
      return message.isEmpty() ? word : word + ": " + message;
    }
  }

  public static Waiting waiting(Pod pod, ContainerStatus container) {
    // Only the pod that fills a volume has this policy.
    boolean exited = container != null && container.getState() != null && container.getState().getTerminated() != null;
    if (exited && Objects.equals(container.getState().getTerminated().getExitCode(), 0) && "OnFailure".equals(pod.getSpec().getRestartPolicy())) {
      return new Waiting(PodState.RESTORED, "");
    }
    Optional<Waiting> restore = restoreFailure(pod);
    if (restore.isPresent()) {
      return restore.get();
    }
    if (ended(pod) && pod.getStatus().getReason() != null && !pod.getStatus().getReason().isEmpty()) {
      return explained(pod.getStatus().getReason(), pod.getStatus().getMessage());
    }
    ContainerState state = container == null ? null : container.getState();
    if (state != null && state.getWaiting() != null && state.getWaiting().getReason() != null) {
      ContainerState last = container.getLastState();
      // The kubelet's message counts the seconds until the next attempt; what the process left says why.
      boolean crashed = last != null && last.getTerminated() != null;
      return explained(state.getWaiting().getReason(), crashed ? why(last.getTerminated()) : state.getWaiting().getMessage());
    }
    if (state != null && state.getTerminated() != null) {
      boolean failed = !Objects.equals(state.getTerminated().getExitCode(), 0);
      return explained(state.getTerminated().getReason() == null ? "Terminated" : state.getTerminated().getReason(), failed ? why(state.getTerminated()) : "");
    }
    if (pod.getStatus() != null) {
      for (PodCondition condition : pod.getStatus().getConditions()) {
        if (condition.getType().equals("PodScheduled") && "False".equals(condition.getStatus()) && condition.getReason() != null) {
          return explained(condition.getReason(), condition.getMessage());
        }
      }
    }
    return new Waiting("Pending", "");
  }

  private static Waiting explained(String reason, String message) {
    String words = message == null ? "" : Text.shown(message.strip());
    return new Waiting(reason, Text.bytes(words, WHY));
  }

  /** Why the data directory could not be made from a backup, on the last attempt: the kubelet tries again. */
  private static Optional<Waiting> restoreFailure(Pod pod) {
    if (pod.getStatus() == null) {
      return Optional.empty();
    }
    ContainerStatus restore = pod.getStatus().getInitContainerStatuses().stream().filter(one -> one.getName().equals(MemberPod.RESTORE_CONTAINER)).findFirst().orElse(null);
    if (restore == null) {
      return Optional.empty();
    }
    return Stream.of(restore.getState(), restore.getLastState())
        .filter(state -> state != null && state.getTerminated() != null && !Objects.equals(state.getTerminated().getExitCode(), 0))
        .findFirst()
        .map(state -> new Waiting(PodState.RESTORE_FAILED, why(state.getTerminated())))
        .or(() -> Optional.ofNullable(restore.getState()).map(ContainerState::getWaiting).filter(waiting -> waiting.getReason() != null)
            .map(waiting -> explained(waiting.getReason(), waiting.getMessage())));
  }

  private static String why(ContainerStateTerminated ended) {
    String left = ended.getMessage() == null ? "" : ended.getMessage().strip();
    String said = JobResult.parse(left).map(result -> result.reason() + ": " + result.message()).or(() -> FatalLine.in(left)).orElse(left);
    return tail(said.isEmpty() ? "exit code " + ended.getExitCode() : said);
  }

  /** Of what a process printed, the end says what ended it. */
  private static String tail(String why) {
    return why.length() > WHY ? why.substring(why.length() - WHY) : why;
  }

  /** With the labels that a member's claim has to have; one that was kept of a removed member stays that. */
  public static PersistentVolumeClaim labelled(PersistentVolumeClaim claim, KvorumMember member) {
    return new PersistentVolumeClaimBuilder(claim)
        .editMetadata()
        .addToLabels(Names.labels(member.getSpec().clusterName(), member.getSpec().memberName()))
        .endMetadata()
        .build();
  }

  /**
   * @param all every claim of the cluster, copies among them
   * @param problem why it does not grow
   * @param now a file system that grows counts as one that waits for a restart only when that has lasted
   */
  public static ClaimState claim(PersistentVolumeClaim claim, List<PersistentVolumeClaim> all, Optional<ResizeProblem> problem, boolean otherStorageClass, Instant now) {
    String phase = claim.getStatus() == null || claim.getStatus().getPhase() == null ? "Pending" : claim.getStatus().getPhase();
    boolean resize =
        claim.getStatus() != null
            && claim.getStatus().getConditions().stream()
                .anyMatch(one -> one.getType().equals("FileSystemResizePending") && "True".equals(one.getStatus()) && lasts(one, now));
    Map<String, String> labels = claim.getMetadata().getLabels();
    String copy = Names.copyOf(claim.getMetadata().getName());
    return new ClaimState(
        labels.containsKey(ClusterKeys.FORMER_MEMBER_ID.name()) ? "" : labels.getOrDefault(ClusterKeys.MEMBER.name(), ""),
        claim.getMetadata().getName(),
        claim.getMetadata().getUid(),
        phase.equals("Bound"),
        phase.equals("Lost"),
        claim.getMetadata().getDeletionTimestamp() != null,
        storage(claim.getSpec().getResources() == null ? null : claim.getSpec().getResources().getRequests()),
        claim.getStatus() == null ? 0 : storage(claim.getStatus().getCapacity()),
        resize,
        !ClusterKeys.NO_COPY.text(claim).isEmpty()
            || all.stream()
                .anyMatch(one -> one.getMetadata().getName().equals(copy) && one.getStatus() != null && "Bound".equals(one.getStatus().getPhase())),
        problem,
        otherStorageClass);
  }

  private static boolean lasts(PersistentVolumeClaimCondition condition, Instant now) {
    String since = condition.getLastTransitionTime();
    return since == null || !now.isBefore(Instant.parse(since).plus(FILE_SYSTEM));
  }

  public static long storage(Map<String, Quantity> amounts) {
    return amounts == null || !amounts.containsKey("storage") ? 0 : amounts.get("storage").getNumericalAmount().longValue();
  }

  /**
   * The nodes of the pods, also those that are gone.
   *
   * @param tolerations of the members' pods
   */
  public static List<NodeState> nodes(List<Node> nodes, List<PodState> pods, List<Toleration> tolerations) {
    List<NodeState> states = new ArrayList<>();
    Set<String> missing = pods.stream().map(PodState::node).filter(name -> !name.isEmpty()).collect(Collectors.toCollection(HashSet::new));
    nodes.stream().filter(node -> missing.remove(node.getMetadata().getName())).forEach(node -> states.add(node(node, tolerations)));
    missing.forEach(name -> states.add(new NodeState(name, "", false, false, false, false)));
    return states;
  }

  public static NodeState node(Node node, List<Toleration> tolerations) {
    Map<String, String> labels = node.getMetadata().getLabels() == null ? Map.of() : node.getMetadata().getLabels();
    boolean ready =
        node.getStatus() != null
            && node.getStatus().getConditions().stream().anyMatch(one -> one.getType().equals("Ready") && "True".equals(one.getStatus()));
    boolean noExecute =
        node.getSpec() != null
            && node.getSpec().getTaints().stream()
                .anyMatch(
                    taint ->
                        "NoExecute".equals(taint.getEffect())
                            && !UNREACHABLE.contains(taint.getKey())
                            && tolerations.stream().noneMatch(toleration -> tolerates(toleration, taint)));
    return new NodeState(
        node.getMetadata().getName(), labels.getOrDefault(ZONE, ""), true, ready,
        node.getSpec() != null
            && (Boolean.TRUE.equals(node.getSpec().getUnschedulable()) || node.getSpec().getTaints().stream().anyMatch(taint -> DRAINED.contains(taint.getKey()))),
        noExecute);
  }

  public static boolean tolerates(Toleration toleration, Taint taint) {
    boolean effect = toleration.getEffect() == null || toleration.getEffect().isEmpty() || toleration.getEffect().equals(taint.getEffect());
    boolean anyKey = toleration.getKey() == null || toleration.getKey().isEmpty();
    boolean exists = "Exists".equals(toleration.getOperator());
    boolean key = anyKey ? exists : toleration.getKey().equals(taint.getKey());
    String value = taint.getValue() == null ? "" : taint.getValue();
    return effect && key && (exists || value.equals(toleration.getValue() == null ? "" : toleration.getValue()));
  }
}
