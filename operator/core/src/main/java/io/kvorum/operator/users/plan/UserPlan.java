package io.kvorum.operator.users.plan;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.crd.KvorumUserStatus;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.AuthChange;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one reconcile does for one KvorumUser, in the order of the components.
 *
 * @param passwords by username, for the changes that need one
 * @param secret the Secret to write, or empty if it is up to date
 * @param marker the value to write to the annotation {@code kvorum.io/secret-written-for}
 * @param issues whether the Secret gets new credentials
 * @param repairs whether the changes undo drift, because neither the object nor a rotation explains
 *     them
 */
public record UserPlan(
    List<AuthChange> changes,
    Map<String, String> passwords,
    Optional<Secret> secret,
    Optional<String> marker,
    KvorumUserStatus status,
    List<PlannedEvent> events,
    boolean issues,
    boolean repairs) {

  /** Whether there is nothing to write for this object. */
  public boolean idle(KvorumUser user) {
    return changes.isEmpty() && secret.isEmpty() && marker.isEmpty() && status.equals(user.known());
  }

  @Override
  public String toString() {
    return "UserPlan" + changes;
  }
}
