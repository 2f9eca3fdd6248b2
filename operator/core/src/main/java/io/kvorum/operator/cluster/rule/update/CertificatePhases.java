package io.kvorum.operator.cluster.rule.update;

import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.procedure.Once;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.time.Instant;

/**
 * Starts the rotation of the operator's CA before it expires. The phases advance with the base
 * objects in every reconcile, so that they need neither a quorum nor a turn among the rules.
 */
public final class CertificatePhases implements Rung {
  /** How long before it expires the CA is replaced. */
  public static final Duration EARLY = Duration.ofDays(30);

  /** The reason of the condition CertificatesValid during a rotation. */
  public static final String IN_PROGRESS = "RotationInProgress";

  /** The condition that exists only during a rotation, with the phase as its reason. */
  public static final String ROTATING = "CertificatesRotating";

  private static final Duration POLL = Duration.ofSeconds(3);

  @Override
  public boolean decide(Situation situation, Draft draft) {
    Certificates certificates = situation.facts().certificates();
    Instant soon = situation.at().plus(EARLY);
    boolean expires =
        certificates.certificates().stream()
            .anyMatch(
                one -> one.name().equals(Certificates.AUTHORITY) && one.notAfter().isBefore(soon));
    if (!expires || !situation.mayBegin() || certificates.phase() != Phase.STABLE) {
      return false;
    }
    CurrentAction action =
        Steps.begin(
            CurrentAction.Type.ROTATE_CERTIFICATES,
            "",
            Phase.TRUST_BOTH.name(),
            situation.at(),
            Duration.ofHours(1),
            "",
            "the CA expires soon");
    draft.current(action);
    new Once().advance(situation, action, draft);
    return true;
  }

  /** Emits one Event for each phase, and reconciles more often during a change. */
  public static void report(Situation situation, Draft draft) {
    Certificates certificates = situation.facts().certificates();
    Phase phase = certificates.phase();
    if (phase != Phase.STABLE || !certificates.progress().waitingFor().isEmpty()) {
      draft.requeue(POLL);
    }
    String before = situation.status().reason(ROTATING);
    if (phase == Phase.STABLE && !before.isEmpty()) {
      draft.event(EventReason.CERTIFICATES_ROTATED, "", describe(phase));
    } else if (phase != Phase.STABLE && !before.equals(Api.word(phase))) {
      draft.event(EventReason.CERTIFICATES_ROTATING, "", describe(phase));
    }
  }

  public static String describe(Phase phase) {
    return switch (phase) {
      case TRUST_BOTH -> "step 1 of 3: members and clients begin to trust the new CA";
      case REISSUE_LEAVES -> "step 2 of 3: members and clients get new certificates";
      case DROP_OLD -> "step 3 of 3: the old CA is removed";
      case STABLE -> "all members use the new certificates";
    };
  }
}
