package io.kvorum.operator.plan.rung;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.event.EventReason;
import io.kvorum.operator.observe.Observation.Certificates;
import io.kvorum.operator.observe.Observation.Certificates.Phase;
import io.kvorum.operator.plan.Draft;
import io.kvorum.operator.plan.Situation;
import io.kvorum.operator.plan.Steps;
import io.kvorum.operator.plan.procedure.Once;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Starts the rotation of the operator's CA before it expires. The phases advance with the base
 * objects in every reconcile, so that they need neither a quorum nor a turn among the rules.
 */
public final class CertificatePhases implements Rung {
  /** How long before it expires the CA is replaced. */
  public static final Duration EARLY = Duration.ofDays(30);

  /** The name of the CA's certificate in the observation. */
  public static final String AUTHORITY = "ca";

  /** The reason of the condition CertificatesValid during a rotation. */
  public static final String IN_PROGRESS = "RotationInProgress";

  private static final Duration POLL = Duration.ofSeconds(3);

  @Override
  public boolean decide(Situation situation, Draft draft) {
    Certificates certificates = situation.facts().certificates();
    Instant soon = situation.at().plus(EARLY);
    boolean expires =
        certificates.certificates().stream()
            .anyMatch(one -> one.name().equals(AUTHORITY) && one.notAfter().isBefore(soon));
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
  static void report(Situation situation, Draft draft) {
    Certificates certificates = situation.facts().certificates();
    Phase phase = certificates.phase();
    if (phase != Phase.STABLE || !certificates.progress().waitingFor().isEmpty()) {
      draft.requeue(POLL);
    }
    // A false condition does not record the phase.
    Optional<Condition> before =
        situation
            .status()
            .condition("CertificatesValid")
            .filter(condition -> condition.status() == Condition.Status.TRUE);
    if (phase == Phase.STABLE
        && before.filter(condition -> condition.reason().equals(IN_PROGRESS)).isPresent()) {
      draft.event(EventReason.CERTIFICATES_ROTATED, "", "all members use the new certificates");
    } else if (phase != Phase.STABLE
        && before
            .filter(condition -> !condition.message().startsWith(Api.word(phase)))
            .isPresent()) {
      draft.event(EventReason.CERTIFICATES_ROTATING, "", "certificates: " + phase.name());
    }
  }
}
