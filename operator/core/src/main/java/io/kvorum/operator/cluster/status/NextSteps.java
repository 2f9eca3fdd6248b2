package io.kvorum.operator.cluster.status;

import io.kvorum.operator.cluster.member.Spread;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.MemberDiagnosis;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.StorageHealth;
import io.kvorum.operator.cluster.rule.lifecycle.QuorumLoss;
import io.kvorum.operator.shared.status.Explanation;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Says what a user should do about a cluster or a member that is not ready. */
final class NextSteps {
  static final String WAKE = "set spec.hibernated to false to start the members";
  static final String CORRECT_SPEC = "correct or revert the spec";

  private static final String RESUME =
      "set spec.paused to false, because the operator changes nothing until then";

  private NextSteps() {}

  /** Returns the next step for a cluster that has not reached its spec. */
  static String ofChange(Situation situation, Plan plan) {
    if (situation.spec().paused()) {
      return RESUME;
    }
    return switch (plan.progress().reason()) {
      case WAITING_FOR_USER, DEADLINE_EXCEEDED -> "follow the condition OperatorAttention";
      case BLOCKED, FROZEN -> "check the condition Progressing if this lasts";
      default -> "wait until the operator has finished";
    };
  }

  /** Returns the next steps for those of the members that do not serve, without repetitions. */
  static String ofMembers(Situation situation, List<MemberView> members, String otherwise) {
    String steps =
        members.stream()
            .filter(member -> !situation.healthy(member))
            .map(member -> ofMember(situation, member))
            .distinct()
            .collect(Collectors.joining("; "));
    return steps.isEmpty() ? otherwise : steps;
  }

  /** Returns the next step for a cluster without a quorum. Silent members are the likely cause. */
  static String withoutQuorum(Situation situation) {
    if (situation.recovering()) {
      return "wait until the recovery has finished";
    }
    if (QuorumLoss.kind(situation) == QuorumLoss.Kind.PERMANENT) {
      return "follow the condition OperatorAttention to recover the cluster";
    }
    List<MemberView> silent =
        situation.voters().stream().filter(voter -> voter.answer().isEmpty()).toList();
    return ofMembers(situation, silent, "check that the members reach each other's peer port");
  }

  /** Returns the next step for a member that does not serve, in the order of its diagnosis. */
  static String ofMember(Situation situation, MemberView member) {
    if (situation.cluster().isMarkedForDeletion()) {
      return "check the cluster's condition Progressing if its deletion does not finish";
    }
    if (situation.hibernating()) {
      return WAKE;
    }
    if (member.volumeLost()) {
      return replacement(situation);
    }
    if (member.pod().isEmpty()) {
      return byOperator(situation, "wait for the operator to create the pod");
    }
    PodState pod = member.pod().get();
    if (MemberDiagnosis.nodeDown(member)) {
      return situation.quorumAvailable() && !situation.spec().paused()
          ? "repair the node, or wait for a replacement after healing.replaceAfter"
          : "repair the node";
    }
    if (pod.terminating()) {
      return byOperator(situation, "wait until the pod has stopped");
    }
    if (member.corrupt() || member.damaged()) {
      return replacement(situation);
    }
    if (member.refusesData()) {
      return MemberDiagnosis.refusalRemedy(situation, member);
    }
    if (member.answer().filter(StorageHealth::isOutOfSpace).isPresent()) {
      return "raise spec.storage.size, or delete keys and compact";
    }
    return knownRemedy(situation, member).orElseGet(() -> ofPod(situation, member, pod));
  }

  /** Returns the remedy of those diagnoses that name one. */
  private static Optional<String> knownRemedy(Situation situation, MemberView member) {
    boolean hasRemedy =
        member.podReady()
            || MemberDiagnosis.recentOutOfMemory(situation, member).isPresent()
            || (situation.facts().storageClassMissing() && !member.claim().orElseThrow().bound());
    return Optional.of(Explanation.of(MemberDiagnosis.of(situation, member), "").nextStep())
        .filter(step -> hasRemedy && !step.isEmpty());
  }

  private static String ofPod(Situation situation, MemberView member, PodState pod) {
    if (member.podReady() && member.answer().isEmpty()) {
      return "check that the operator can reach the member if this lasts";
    }
    if (pod.lacksImage()) {
      return "correct spec.version or spec.image, or add the missing pull Secret";
    }
    String scheduler = situation.spec().podTemplate().schedulerName();
    if (pod.waitingWord().equals("Pending") && pod.node().isEmpty() && !scheduler.isEmpty()) {
      return "check that the scheduler " + scheduler + " runs, or " + CORRECT_SPEC;
    }
    return switch (pod.waitingWord()) {
      case "Unschedulable" ->
          "uncordon a node or make room on one, or correct spec.resources or spec.podTemplate"
              + (Spread.requiredKeys(situation.spec()).isEmpty()
                  ? ""
                  : "; spec.spread.require may need another node or zone");
      case "CreateContainerConfigError", "CreateContainerError" ->
          "create what the pod lacks, or " + CORRECT_SPEC;
      case "Pending", "ContainerCreating", "PodInitializing" ->
          "wait, and read the pod's Events if this lasts";
      default ->
          member.answer().isPresent() && situation.leader().isEmpty()
              ? "check that a majority of the members runs, and that they reach each other"
              : "read the log with kubectl kvorum logs "
                  + member.spec().clusterName()
                  + " if this lasts";
    };
  }

  private static String replacement(Situation situation) {
    if (situation.quorumAvailable()) {
      return byOperator(situation, "wait for the operator to replace the member");
    }
    return "bring the other members back, or recover the cluster if a majority has lost its data";
  }

  private static String byOperator(Situation situation, String step) {
    return situation.spec().paused() ? RESUME : step;
  }
}
