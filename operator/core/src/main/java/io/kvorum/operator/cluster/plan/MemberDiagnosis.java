package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.observe.Observation.Termination;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.FatalLine;
import io.kvorum.operator.shared.status.Text;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Explains why a member does not serve. A text changes only when its cause changes. */
public final class MemberDiagnosis {
  /** The member's condition that says whether it answers the operator. */
  public static final String REACHABLE = "Reachable";

  /** Longer than Kubernetes takes to notice a dead node, and than DNS caches a missing name. */
  private static final Duration UNREACHABLE_AFTER = Duration.ofSeconds(60);

  private static final Duration OUT_OF_MEMORY_SHOWN = Duration.ofMinutes(10);

  private static final int LINE_BYTES = 400;

  private MemberDiagnosis() {}

  /** Returns the causes of those among these members that do not serve, or empty. */
  public static String of(Situation situation, List<MemberView> members) {
    return members.stream()
        .map(member -> of(situation, member))
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining("; "));
  }

  /** Returns the cause, beginning with the member's name, or empty if the member serves. */
  public static String of(Situation situation, MemberView member) {
    if (situation.healthy(member)) {
      return "";
    }
    String name = member.name();
    if (member.volumeLost()) {
      return name + " has lost its volume";
    }
    if (member.pod().isEmpty()) {
      return name + " has no pod";
    }
    PodState pod = member.pod().get();
    if (nodeDown(member)) {
      return name
          + " is on node "
          + pod.node()
          + (member.unreachable() ? ", which is not ready" : ", which no longer exists");
    }
    if (pod.terminating()) {
      return name + " is stopping";
    }
    if (situation.facts().storageClassMissing() && !member.claim().orElseThrow().bound()) {
      return name + " waits for its volume: " + StorageHealth.missingClass(situation);
    }
    if (member.corrupt() || member.damaged()) {
      return name + " has damaged data";
    }
    if (member.refusesData()) {
      return name
          + " refuses its data directory"
          + pod.lastTermination()
              .filter(ended -> !ended.message().isBlank())
              .map(ended -> " (" + lastLine(ended) + ")")
              .orElse("")
          + "; "
          + refusalRemedy(situation, member);
    }
    return pod.ready() ? ready(situation, member) : notReady(situation, member, pod);
  }

  /** Returns the next step for a member that refuses its data directory. */
  public static String refusalRemedy(Situation situation, MemberView member) {
    String verb = member.voter(member.listed().isPresent()) ? "replace" : "delete-member";
    return "correct what its log names, or run %s %s, which keeps the volume"
        .formatted(AdvisedCommand.plugin(situation.cluster(), verb), member.name());
  }

  private static String notReady(Situation situation, MemberView member, PodState pod) {
    String name = member.name();
    Optional<String> memory = recentOutOfMemory(situation, member);
    if (memory.isPresent()) {
      return memory.get();
    }
    if (!pod.waitingReason().isEmpty()) {
      return name + ": " + pod.waitingReason();
    }
    if (member.answer().filter(StorageHealth::isOutOfSpace).isPresent()) {
      return name + " has stopped replicating, because its volume is full";
    }
    Optional<String> damage = MemberRepairs.unrepaired(situation, member);
    if (damage.isPresent()) {
      return damage.get();
    }
    if (member.answer().filter(answer -> answer.leaderId() == 0).isPresent()) {
      return name + " knows no leader";
    }
    return name
        + " runs but is not ready"
        + pod.lastTermination()
            .map(ended ->
                ", after it ended with exit code "
                    + ended.exitCode()
                    + (ended.message().isEmpty() ? "" : ": " + lastLine(ended)))
            .orElse("");
  }

  private static String lastLine(Termination ended) {
    String log = ended.message();
    return Text.bytes(
        Text.shown(FatalLine.in(log).orElse(log.lines().toList().getLast())), LINE_BYTES);
  }

  private static String ready(Situation situation, MemberView member) {
    String name = member.name();
    if (member.answer().isEmpty()) {
      return name
          + " runs but "
          + situation
              .observation()
              .store()
              .failures()
              .getOrDefault(name, "does not respond to the operator");
    }
    if (situation.clusterId() != 0 && member.answer().get().clusterId() != situation.clusterId()) {
      return name + " reports another cluster ID";
    }
    return name
        + (member.answer().get().leaderId() == 0
            ? " knows no leader"
            : " follows a leader that no majority confirms");
  }

  /** Whether the member's pod is on a node that is not ready or no longer exists. */
  public static boolean nodeDown(MemberView member) {
    return member.pod().isPresent() && member.node().filter(node -> !node.ready()).isPresent();
  }

  /** Returns the last termination of the member's container, if lack of memory caused it. */
  static Optional<Termination> outOfMemoryTermination(MemberView member) {
    return member
        .pod()
        .flatMap(PodState::lastTermination)
        .filter(ended -> killed(ended) || ended.message().contains("java.lang.OutOfMemoryError"));
  }

  /** Describes {@link #outOfMemoryTermination} with the limit and the remedy. */
  static Optional<String> outOfMemory(MemberView member) {
    return outOfMemoryTermination(member)
        .map(ended -> {
          PodState pod = member.pod().orElseThrow();
          String what =
              member.name()
                  + (killed(ended) ? " was OOMKilled" : " ended with an OutOfMemoryError");
          String restarts = " (restarts: " + pod.restarts() + ")";
          return pod.memoryLimitBytes() == 0
              ? what
                  + " without a memory limit"
                  + restarts
                  + "; raise spec.resources.requests.memory, or use a node with more memory"
              : what
                  + " at its memory limit of "
                  + Sizes.text(pod.memoryLimitBytes())
                  + restarts
                  + "; raise spec.resources.limits.memory";
        });
  }

  /** Like {@link #outOfMemory}, but empty once the member has run for ten minutes since. */
  public static Optional<String> recentOutOfMemory(Situation situation, MemberView member) {
    Instant since = situation.at().minus(OUT_OF_MEMORY_SHOWN);
    return outOfMemoryTermination(member)
        .filter(ended -> !member.pod().orElseThrow().started() || ended.finishedAt().isAfter(since))
        .flatMap(ended -> outOfMemory(member));
  }

  private static boolean killed(Termination ended) {
    return ended.reason().equals("OOMKilled");
  }

  /**
   * Returns the status of {@link #REACHABLE}: unknown during the first minute without an answer,
   * then false. It is empty while the pod or its node explains why no answer comes.
   */
  public static Optional<Status> reachable(Situation situation, MemberView member) {
    if (member.answer().isPresent()) {
      return Optional.of(Status.TRUE);
    }
    if (!member.podReady() || nodeDown(member)) {
      return Optional.empty();
    }
    boolean lasting =
        storedReachable(member)
            .filter(before ->
                before.status() == Status.FALSE
                    || (before.status() == Status.UNKNOWN
                        && situation.since(before.lastTransitionTime()).compareTo(UNREACHABLE_AFTER)
                            >= 0))
            .isPresent();
    return Optional.of(lasting ? Status.FALSE : Status.UNKNOWN);
  }

  /** Whether the member's pod is ready, and the member has not answered for a minute. */
  public static boolean unreachable(Situation situation, MemberView member) {
    return reachable(situation, member).equals(Optional.of(Status.FALSE));
  }

  static Optional<Condition> storedReachable(MemberView member) {
    return member.condition(REACHABLE);
  }
}
