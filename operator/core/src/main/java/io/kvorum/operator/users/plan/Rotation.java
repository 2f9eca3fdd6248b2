package io.kvorum.operator.users.plan;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.crd.KvorumUserSpec;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.schedule.Cron;
import io.kvorum.operator.users.plan.Credentials.Previous;
import io.kvorum.operator.users.plan.UserStatus.Finding;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Decides when credentials are rotated, and when replaced ones expire.
 *
 * <p>A user in the store has one password, and a certificate cannot be revoked. So a rotation
 * creates a second user with the same permissions, and then writes it to the Secret. The replaced
 * user is removed when the grace period is over and no running container is known to depend on it.
 */
final class Rotation {
  /** Replaced logins that can be valid at one time. A further rotation waits. */
  static final int KEPT_MAX = 4;

  private static final int PODS_NAMED = 5;

  private final KvorumUser user;
  private final KvorumUserSpec.Rotation spec;
  private final List<SecretConsumer> consumers;
  private final Instant now;

  Rotation(UserObservation seen) {
    this.user = seen.user();
    this.spec = user.getSpec().rotation();
    this.consumers = seen.consumers();
    this.now = seen.now();
  }

  /** The value of the rotate annotation; empty without one. */
  String request() {
    return UserKeys.ROTATE.text(user);
  }

  /** Whether the annotation or the schedule asks for new credentials. */
  boolean due(Credentials credentials) {
    return (!request().isEmpty() && !request().equals(credentials.request()))
        || next(credentials).filter(at -> !at.isAfter(now)).isPresent();
  }

  /** The first moment of the schedule after these credentials were issued. */
  Optional<Instant> next(Credentials credentials) {
    return spec.schedule().isEmpty() || scheduleProblem().isPresent()
        ? Optional.empty()
        : Cron.parse(spec.schedule(), spec.timeZone()).next(credentials.issuedAt());
  }

  boolean graceIsOver(Previous previous) {
    return !end(previous).isAfter(now);
  }

  /** The credentials without the replaced logins that nobody should need any more. */
  Credentials retire(Credentials credentials) {
    return credentials.withPrevious(
        credentials.previous().stream()
            .filter(one -> !graceIsOver(one) || !holders(credentials, one).isEmpty())
            .toList());
  }

  /** What the condition Rotated says about these credentials. */
  Finding finding(Credentials credentials) {
    Optional<String> problem = scheduleProblem();
    if (problem.isPresent()) {
      return new Finding(Status.FALSE, UserStatus.Reason.INVALID_SCHEDULE, problem.get());
    }
    List<String> pods =
        credentials.previous().stream()
            .filter(this::graceIsOver)
            .flatMap(one -> holders(credentials, one).stream())
            .distinct()
            .sorted()
            .toList();
    if (!pods.isEmpty()) {
      return new Finding(
          Status.FALSE,
          UserStatus.Reason.PODS_NOT_RESTARTED,
          "old credentials stay valid because these pods have them in environment variables or a"
              + " subPath mount; restart them: "
              + String.join(", ", pods.subList(0, Math.min(PODS_NAMED, pods.size())))
              + (pods.size() > PODS_NAMED ? " and others" : ""));
    }
    if (due(credentials)) {
      return new Finding(
          Status.FALSE,
          UserStatus.Reason.ROTATION_PENDING,
          credentials.previous().size() < KEPT_MAX
              ? "a rotation is due and waits for the cluster; see the condition Ready"
              : "a rotation is due and waits, because %d old credentials are still valid; lower spec.rotation.gracePeriod or rotate less often"
                  .formatted(KEPT_MAX));
    }
    return credentials.previous().isEmpty()
        ? new Finding(
            Status.TRUE, UserStatus.Reason.COMPLETE, "only the credentials in the Secret are valid")
        : new Finding(
            Status.FALSE,
            UserStatus.Reason.GRACE_PERIOD,
            "old credentials stay valid until " + Api.time(end(credentials.previous().getLast())));
  }

  private Instant end(Previous previous) {
    return previous.replacedAt().plus(Api.duration(spec.gracePeriod()));
  }

  /** The pods with a container that started while the Secret held this login. */
  private List<String> holders(Credentials credentials, Previous previous) {
    int index = credentials.previous().indexOf(previous);
    Instant from = index == 0 ? Instant.EPOCH : credentials.previous().get(index - 1).replacedAt();
    return consumers.stream()
        .filter(consumer -> consumer.mayHaveRead(from, previous.replacedAt()))
        .map(SecretConsumer::pod)
        .toList();
  }

  private Optional<String> scheduleProblem() {
    try {
      if (!spec.schedule().isEmpty()) {
        Cron.parse(spec.schedule(), spec.timeZone());
      }
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.of("correct spec.rotation: " + e.getMessage());
    }
  }
}
