package io.kvorum.operator.cluster;

import io.kvorum.operator.cluster.guard.PodStopCheck;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.operation.Tasks;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.HealthEvents;
import io.kvorum.operator.cluster.plan.Members;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.lifecycle.Adoption;
import io.kvorum.operator.cluster.rule.lifecycle.Bootstrap;
import io.kvorum.operator.cluster.rule.lifecycle.Deletion;
import io.kvorum.operator.cluster.rule.lifecycle.DeletionProtection;
import io.kvorum.operator.cluster.rule.lifecycle.Hibernation;
import io.kvorum.operator.cluster.rule.lifecycle.OldMembers;
import io.kvorum.operator.cluster.rule.lifecycle.Orphaning;
import io.kvorum.operator.cluster.rule.lifecycle.Pause;
import io.kvorum.operator.cluster.rule.lifecycle.QuorumLoss;
import io.kvorum.operator.cluster.rule.maintenance.DataComparison;
import io.kvorum.operator.cluster.rule.maintenance.EndedPods;
import io.kvorum.operator.cluster.rule.maintenance.Maintenance;
import io.kvorum.operator.cluster.rule.maintenance.Upkeep;
import io.kvorum.operator.cluster.rule.membership.Identity;
import io.kvorum.operator.cluster.rule.membership.MissingMembers;
import io.kvorum.operator.cluster.rule.membership.ScaleDown;
import io.kvorum.operator.cluster.rule.membership.ScaleUp;
import io.kvorum.operator.cluster.rule.membership.Unfinished;
import io.kvorum.operator.cluster.rule.operation.Operations;
import io.kvorum.operator.cluster.rule.operation.StandbyOperations;
import io.kvorum.operator.cluster.rule.operation.Verifications;
import io.kvorum.operator.cluster.rule.placement.LeaderMigration;
import io.kvorum.operator.cluster.rule.placement.Rebalancing;
import io.kvorum.operator.cluster.rule.repair.CorruptMember;
import io.kvorum.operator.cluster.rule.repair.FullDatabase;
import io.kvorum.operator.cluster.rule.repair.Healing;
import io.kvorum.operator.cluster.rule.repair.VolumeEvacuation;
import io.kvorum.operator.cluster.rule.running.FinishCurrent;
import io.kvorum.operator.cluster.rule.update.Authentication;
import io.kvorum.operator.cluster.rule.update.CertificatePhases;
import io.kvorum.operator.cluster.rule.update.ClusterQuotas;
import io.kvorum.operator.cluster.rule.update.RollingUpdate;
import io.kvorum.operator.cluster.rule.update.StorageClassChange;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.shared.status.CredentialsReport;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.users.identity.InheritedUsers;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Decides what one reconcile does. This is a pure function from an observation to at most one
 * action.
 *
 * <p>The rules ({@link Rung}) are evaluated in the priority order of {@code LADDER}, and the first
 * that acts wins. Lifecycle and quorum come first, then the running procedure, repairs and the
 * user's operations, changes of the spec, and last maintenance. Scaling up precedes a rolling
 * update and scaling down follows it, so that the update runs with the most redundancy.
 *
 * <p>A rule that a guard blocks records that in the plan. No plan stops a pod without passing
 * {@link PodStopCheck}.
 */
public final class Planner {
  private static final List<Rung> LADDER =
      List.of(
          new Orphaning(),
          new DeletionProtection(),
          new Deletion(),
          new OldMembers(),
          new Pause(),
          new MissingMembers(),
          new Identity(),
          new EndedPods(),
          new Verifications(),
          new QuorumLoss(),
          new Hibernation(),
          new Adoption(),
          new Bootstrap(),
          new StandbyOperations(),
          new FinishCurrent(),
          new Authentication(),
          new CorruptMember(),
          new FullDatabase(),
          new Healing(),
          new Unfinished(),
          new VolumeEvacuation(),
          new LeaderMigration(),
          new ClusterQuotas(),
          new Operations(),
          new ScaleUp(),
          new CertificatePhases(),
          new RollingUpdate(),
          new ScaleDown(),
          new StorageClassChange(),
          new Maintenance(),
          new Rebalancing(),
          new DataComparison(),
          new Upkeep());

  /** Returns the plan for this observation. */
  public Plan plan(Observation observation) {
    Situation situation = FinishCurrent.withoutUnstartedProcedure(new Situation(observation));
    Plan plan = decide(situation, report(situation));
    Optional<String> refusal = PodStopCheck.refusal(situation, plan);
    if (refusal.isEmpty()) {
      return plan;
    }
    Draft instead = report(situation);
    PodStopCheck.refuse(situation, plan, refusal.get(), instead);
    return instead.finish(plan.rung());
  }

  /** Returns a draft with the statuses and Events that depend on no rule. */
  private static Draft report(Situation situation) {
    Draft draft = new Draft(situation);
    Members.refresh(situation, draft);
    HealthEvents.add(situation, draft);
    StandbyFacts.addEvents(situation, draft);
    reportSpecCheck(situation, draft);
    reportCredentials(situation, draft);
    CertificatePhases.report(situation, draft);
    QuorumLoss.report(situation, draft);
    DataComparison.found(situation, draft);
    if (situation.facts().holdsLease()) {
      Tasks.expire(situation, draft);
    }
    return draft;
  }

  private static Plan decide(Situation situation, Draft draft) {
    if (!situation.facts().holdsLease()) {
      draft.progress(Reason.FROZEN, "this operator does not hold its Lease");
      return draft.finish("Lease");
    }
    for (Rung rung : LADDER) {
      if (rung.decide(situation, draft)) {
        Operations.rejectNeedlessRecoveries(situation, draft);
        return draft.finish(rung.name());
      }
    }
    Operations.rejectNeedlessRecoveries(situation, draft);
    return draft.finish("Nothing");
  }

  /** Emits one Event for each rejected spec, and one when the spec is accepted again. */
  private static void reportSpecCheck(Situation situation, Draft draft) {
    Optional<SpecCheck.Refusal> refusal = SpecCheck.check(situation);
    Optional<Condition> refusedBefore =
        situation
            .status()
            .condition("SpecAccepted")
            .filter(condition -> condition.status() == Condition.Status.FALSE);
    Long generation = situation.cluster().getMetadata().getGeneration();
    if (refusal.isPresent()) {
      String reason = Api.word(refusal.get().reason());
      if (refusedBefore
          .filter(reported ->
              reported.reason().equals(reason)
                  && Objects.equals(reported.observedGeneration(), generation))
          .isEmpty()) {
        draft.event(EventReason.SPEC_REJECTED, "", refusal.get().message());
      }
    } else if (refusedBefore.isPresent()) {
      draft.event(EventReason.SPEC_ACCEPTED, "", "the spec is accepted");
    }
    String before = situation.status().condition("SpecAccepted").map(Condition::message).orElse("");
    SpecCheck.warning(situation.spec())
        .filter(warning -> refusal.isEmpty() && !warning.equals(before))
        .ifPresent(warning -> draft.event(EventReason.SPEC_AMBIGUOUS, "", warning));
  }

  /** Emits one Event for each new reason of the condition CredentialsKept that needs attention. */
  private static void reportCredentials(Situation situation, Draft draft) {
    String before = situation.status().reason(CredentialsReport.TYPE);
    situation
        .facts()
        .credentials()
        .filter(_ -> InheritedUsers.applies(situation.cluster()))
        .filter(report -> report.warns() && !Api.word(report.reason()).equals(before))
        .ifPresent(report -> draft.event(EventReason.CREDENTIALS_DIFFER, "", report.message()));
  }
}
