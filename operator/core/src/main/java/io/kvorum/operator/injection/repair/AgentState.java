package io.kvorum.operator.injection.repair;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.users.identity.AgentContainer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Reads from a pod whether its agent runs. */
public final class AgentState {
  private static final Set<String> PULL_FAILURES =
      Set.of(
          "ErrImagePull",
          "ImagePullBackOff",
          "ErrImageNeverPull",
          "InvalidImageName",
          "RegistryUnavailable",
          "SignatureValidationFailed");
  private static final Set<String> STARTING = Set.of("", "PodInitializing", "ContainerCreating");

  /** Between two back-offs, only the count of restarts shows a crash loop. */
  private static final int CRASH_LOOP_RESTARTS = 3;

  /** A sidecar whose restart fails, as for a missing image, keeps the state of its last exit. */
  private static final Duration RESTART_TIME = Duration.ofSeconds(30);

  private AgentState() {}

  static Optional<Container> container(Pod pod) {
    return pod.getSpec().getInitContainers().stream()
        .filter(one -> one.getName().equals(AgentContainer.NAME))
        .findFirst();
  }

  /** Returns what is wrong with the pod's agent, or empty if it runs or is about to. */
  static Optional<String> fault(Pod pod, Instant now) {
    if (!AgentContainer.isIn(pod)) {
      return Optional.of("has no agent");
    }
    return status(pod)
        .filter(status -> !Boolean.TRUE.equals(status.getStarted()))
        .map(status -> failure(status, now))
        .filter(reason -> !STARTING.contains(reason))
        .map(reason -> "has an agent that cannot start (" + reason + ")");
  }

  private static String failure(ContainerStatus status, Instant now) {
    if (!STARTING.contains(waiting(status))) {
      return waiting(status);
    }
    if (status.getRestartCount() != null && status.getRestartCount() >= CRASH_LOOP_RESTARTS) {
      return "CrashLoopBackOff";
    }
    return Optional.ofNullable(status.getState())
        .map(ContainerState::getTerminated)
        .map(ContainerStateTerminated::getFinishedAt)
        .filter(end -> now.isAfter(Instant.parse(end).plus(RESTART_TIME)))
        .map(_ -> "it has exited and was not restarted")
        .orElse("");
  }

  /** Whether the agent has passed its startup probe, or the pod has done its work with it. */
  static boolean started(Pod pod) {
    return status(pod)
        .filter(
            status -> Boolean.TRUE.equals(status.getStarted()) || phase(pod).equals("Succeeded"))
        .isPresent();
  }

  /** Whether the kubelet fails to pull this image for any container of the pod. */
  static boolean cannotPull(Pod pod, String image) {
    return statuses(pod, image).anyMatch(status -> PULL_FAILURES.contains(waiting(status)));
  }

  /** Whether any container of the pod has started from this image. */
  static boolean runs(Pod pod, String image) {
    return statuses(pod, image).anyMatch(status -> Boolean.TRUE.equals(status.getStarted()));
  }

  /**
   * Whether two pods have agents that start or fail alike. The endpoints do not count, because they
   * change with the members.
   */
  public static boolean sameAgent(Pod one, Pod other) {
    return startInputs(one).equals(startInputs(other));
  }

  private static Optional<List<?>> startInputs(Pod pod) {
    return container(pod)
        .map(agent ->
            List.of(
                agent.getImage(),
                String.valueOf(agent.getImagePullPolicy()),
                pod.getSpec().getImagePullSecrets(),
                Optional.ofNullable(agent.getResources()),
                agent.getArgs().stream().filter(one -> !one.startsWith("--endpoints=")).toList()));
  }

  public static String phase(Pod pod) {
    return pod.getStatus() == null || pod.getStatus().getPhase() == null
        ? "Pending"
        : pod.getStatus().getPhase();
  }

  public static boolean ready(Pod pod) {
    return pod.getStatus() != null
        && pod.getStatus().getConditions().stream()
            .anyMatch(one -> one.getType().equals("Ready") && "True".equals(one.getStatus()));
  }

  private static Optional<ContainerStatus> status(Pod pod) {
    return statuses(pod).filter(one -> one.getName().equals(AgentContainer.NAME)).findFirst();
  }

  /** The image comes from the spec, because the runtime reports its own form of the name. */
  private static Stream<ContainerStatus> statuses(Pod pod, String image) {
    List<String> names =
        Stream.concat(
                pod.getSpec().getInitContainers().stream(), pod.getSpec().getContainers().stream())
            .filter(one -> image.equals(one.getImage()))
            .map(Container::getName)
            .toList();
    return statuses(pod).filter(one -> names.contains(one.getName()));
  }

  private static Stream<ContainerStatus> statuses(Pod pod) {
    return pod.getStatus() == null
        ? Stream.empty()
        : Stream.concat(
            pod.getStatus().getInitContainerStatuses().stream(),
            pod.getStatus().getContainerStatuses().stream());
  }

  private static String waiting(ContainerStatus status) {
    return Optional.ofNullable(status.getState())
        .map(state -> state.getWaiting())
        .map(waiting -> waiting.getReason())
        .orElse("");
  }
}
