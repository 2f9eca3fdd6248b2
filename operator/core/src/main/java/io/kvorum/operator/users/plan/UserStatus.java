package io.kvorum.operator.users.plan;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.crd.KvorumUserStatus;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Explanation;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Readiness;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.status.TransitionTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Makes the status of a KvorumUser, and the Warning Events that follow from a change of it. */
public final class UserStatus {
  static final String READY = "Ready";
  static final String ROTATED = "Rotated";
  private static final int MESSAGE_BYTES = 1024;
  private static final int REQUEST_BYTES = 253;

  private static final Set<Reason> NEEDS_CHANGE =
      Set.of(
          Reason.UNKNOWN_FIELDS,
          Reason.PREFIX_NOT_ALLOWED,
          Reason.USERNAME_TAKEN,
          Reason.USER_INHERITED,
          Reason.SECRET_TAKEN,
          Reason.INVALID_SECRET_TEMPLATE,
          Reason.QUOTA_TAKEN);

  private UserStatus() {}

  /** The reasons of both conditions. */
  public enum Reason {
    PROVISIONED(false),
    CLUSTER_NOT_FOUND(true),
    CLUSTER_UNAVAILABLE(false),
    AUTH_DISABLED(true),
    UNKNOWN_FIELDS(true),
    PREFIX_NOT_ALLOWED(true),
    USERNAME_TAKEN(true),
    USER_INHERITED(true),
    SECRET_TAKEN(true),
    SECRET_REFUSED(true),
    CHANGE_REFUSED(true),
    WAITING_FOR_SECRET(false),
    CERTIFICATE_UNAVAILABLE(true),
    INVALID_SECRET_TEMPLATE(true),
    QUOTA_TAKEN(true),
    QUOTA_NOT_APPLIED(true),
    COMPLETE(false),
    GRACE_PERIOD(false),
    ROTATION_PENDING(false),
    PODS_NOT_RESTARTED(true),
    INVALID_SCHEDULE(true);

    private final boolean warning;

    Reason(boolean warning) {
      this.warning = warning;
    }
  }

  /** What one condition says. */
  public record Finding(Status status, Reason reason, String message) {
    /** A condition that does not hold. */
    public static Finding no(Reason reason, String message) {
      return new Finding(Status.FALSE, reason, message);
    }

    /** The store cannot be asked, so nobody knows whether the credentials work. */
    public static Finding unavailable(String why) {
      return new Finding(Status.UNKNOWN, Reason.CLUSTER_UNAVAILABLE, why);
    }
  }

  /** Other namespaces are not told whether a cluster that does not list them exists. */
  public static Finding clusterNotFound(KvorumUser user) {
    String namespace = user.getMetadata().getNamespace();
    String listed =
        namespace.equals(user.clusterNamespace())
            ? ""
            : " and that lists the namespace " + namespace + " in spec.injection.namespaces";
    return Finding.no(
        Reason.CLUSTER_NOT_FOUND,
        "there is no KvorumCluster %s/%s that this operator watches%s"
            .formatted(user.clusterNamespace(), user.getSpec().clusterRef(), listed));
  }

  /** The stored status with another condition Ready. */
  public static KvorumUserStatus withReady(KvorumUser user, Finding ready, Instant now) {
    KvorumUserStatus before = user.known();
    List<Condition> conditions = readiness(user, ready, now);
    before.condition(ROTATED).ifPresent(conditions::add);
    return new KvorumUserStatus(
        user.getMetadata().getGeneration(),
        before.secretName(),
        before.username(),
        before.issueTime(),
        before.nextRotationTime(),
        before.rotationRequest(),
        before.previousUsernames(),
        conditions);
  }

  /** The status of a user whose Secret holds these credentials. */
  static KvorumUserStatus of(UserObservation seen, Credentials credentials, Finding ready) {
    KvorumUser user = seen.user();
    Rotation rotation = new Rotation(seen);
    List<Condition> conditions = readiness(user, ready, seen.now());
    conditions.add(condition(user, ROTATED, rotation.finding(credentials), seen.now()));
    return new KvorumUserStatus(
        user.getMetadata().getGeneration(),
        user.secretName(),
        credentials.current().username(),
        Api.time(credentials.issuedAt()),
        rotation.next(credentials).map(Api::time).orElse(""),
        Text.bytes(credentials.request(), REQUEST_BYTES),
        credentials.previous().stream().map(one -> one.login().username()).toList(),
        conditions);
  }

  /** Returns Ready, and Stalled if only a person's change can help. */
  private static List<Condition> readiness(KvorumUser user, Finding finding, Instant now) {
    Condition ready = ready(user, finding, now);
    List<Condition> conditions = new ArrayList<>(List.of(ready));
    if (NEEDS_CHANGE.contains(finding.reason())) {
      conditions.add(Readiness.stalled(ready, user.known().conditions(), now));
    }
    return conditions;
  }

  /** One Warning for each condition that has a new reason which asks for somebody's action. */
  public static List<PlannedEvent> warnings(KvorumUserStatus before, KvorumUserStatus after) {
    List<PlannedEvent> events = new ArrayList<>();
    for (Condition condition : after.conditions()) {
      Optional<String> former = before.condition(condition.type()).map(Condition::reason);
      if (!condition.type().equals(Readiness.STALLED)
          && isWarning(condition.reason())
          && !former.equals(Optional.of(condition.reason()))) {
        events.add(
            new PlannedEvent(
                condition.type().equals(READY)
                    ? EventReason.USER_NOT_READY
                    : EventReason.ROTATION_BLOCKED,
                "",
                condition.reason() + ": " + condition.message()));
      }
    }
    return events;
  }

  private static boolean isWarning(String reason) {
    return List.of(Reason.values()).stream()
        .anyMatch(one -> one.warning && Api.word(one).equals(reason));
  }

  private static Condition ready(KvorumUser user, Finding finding, Instant now) {
    String message =
        finding.status() == Status.TRUE ? finding.message() : explain(finding).text(MESSAGE_BYTES);
    return condition(user, READY, new Finding(finding.status(), finding.reason(), message), now);
  }

  /** A new reason does not compile until it has a next step. */
  private static Explanation explain(Finding finding) {
    String cause = finding.message();
    return switch (finding.reason()) {
      case CLUSTER_NOT_FOUND ->
          new Explanation(cause, "correct spec.clusterRef, or create or change that cluster");
      case CLUSTER_UNAVAILABLE ->
          new Explanation(cause, "wait, and check the cluster's condition Ready if this lasts");
      case PREFIX_NOT_ALLOWED ->
          new Explanation(cause, "remove that prefix, or have the cluster's owner allow it");
      case SECRET_REFUSED ->
          new Explanation(cause, "correct spec.secretTemplate, or the quota or policy");
      case CHANGE_REFUSED ->
          new Explanation(cause, "check the cluster's conditions, and the operator retries");
      case CERTIFICATE_UNAVAILABLE ->
          new Explanation(cause, "change the cluster's TLS settings, or use a password");
      case INVALID_SECRET_TEMPLATE -> new Explanation(cause, "correct spec.secretTemplate");
      case QUOTA_TAKEN, QUOTA_NOT_APPLIED -> Explanation.of(cause, "correct spec.quotas");
      case AUTH_DISABLED,
          UNKNOWN_FIELDS,
          USERNAME_TAKEN,
          USER_INHERITED,
          SECRET_TAKEN,
          WAITING_FOR_SECRET,
          PROVISIONED,
          COMPLETE,
          GRACE_PERIOD,
          ROTATION_PENDING,
          PODS_NOT_RESTARTED,
          INVALID_SCHEDULE ->
          Explanation.of(cause, "wait, and read the Events of this KvorumUser if this lasts");
    };
  }

  private static Condition condition(KvorumUser user, String type, Finding finding, Instant now) {
    return new Condition(
        type,
        finding.status(),
        Api.word(finding.reason()),
        Text.bytes(Text.shown(finding.message()), MESSAGE_BYTES),
        TransitionTime.of(user.known().condition(type), finding.status(), now),
        user.getMetadata().getGeneration());
  }
}
