package io.kvorum.operator.cluster.engine;

import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps the root user's password equal to the one in its Secret, also after the Secret was changed
 * or deleted. That works as long as a token, the last accepted password or the operator's
 * certificate is still valid.
 */
final class RootPassword {
  private static final String LOCKED_OUT =
      "the store rejects this root password and every other one that the operator knows; put"
          + " the former password back, or set spec.tls.client.clientAuth to Required and delete"
          + " the members' pods one after the other, so that the operator can use its certificate";

  private final ClusterRuntime runtime;
  private final StoreAdmin store;

  /** The store rejected the Secret's password, and the operator has no other valid credential. */
  private boolean lockedOut;

  /** Root's password was checked since this process began, and since the cluster was a standby. */
  private boolean checked;

  RootPassword(ClusterRuntime runtime, StoreAdmin store) {
    this.runtime = runtime;
    this.store = store;
  }

  void follow(Observation seen) {
    if (StandbyFacts.readOnly(seen)) {
      checked = false;
      return;
    }
    List<Endpoint> voters = voters(seen);
    if (voters.isEmpty()
        || seen.cluster().getMetadata().getDeletionTimestamp() != null
        || !seen.cluster().getSpec().wantsAuth()
        || !inForce(seen)) {
      return;
    }
    // If no member responds, the password may have been changed directly in the store.
    // A former standby may still have the password of its source.
    boolean inherited = !checked && seen.cluster().known().standby() != null;
    boolean doubtful = lockedOut || inherited || seen.store().answers().isEmpty();
    Optional<String> password =
        runtime
            .unprovenRootPassword()
            .or(() -> doubtful ? Optional.of(runtime.rootPassword()) : Optional.empty());
    if (password.filter(text -> !text.isEmpty()).isEmpty()) {
      return;
    }
    String secret = "Secret " + seen.cluster().rootSecret();
    try {
      if (store.setRootPassword(voters, password.get())) {
        runtime.publish(
            new PlannedEvent(
                EventReason.ROOT_PASSWORD_SET, "", "root now has the password in " + secret));
      }
      runtime.rootPasswordTaken(password.get());
      lockedOut = false;
      checked = true;
    } catch (StoreException e) {
      if (e.reason() == StoreException.Reason.REFUSED) {
        lockedOut = true;
        runtime.refused(new Refusal(secret, false, EventReason.CREDENTIALS_REFUSED, LOCKED_OUT));
      }
    }
  }

  /** Whether authentication is enabled. If no member reports it, the last known state counts. */
  private static boolean inForce(Observation seen) {
    KvorumCluster cluster = seen.cluster();
    return seen.store()
        .authEnabled()
        .orElse(
            cluster.getStatus() != null && !cluster.getStatus().memory().rootSecret().isEmpty());
  }

  /** Returns the voters' endpoints, because a learner cannot authenticate users. */
  private List<Endpoint> voters(Observation seen) {
    Set<String> learners =
        seen.members().stream()
            .filter(
                member -> member.getStatus() != null && member.getStatus().role() == Role.LEARNER)
            .map(member -> member.getSpec().memberName())
            .collect(Collectors.toSet());
    return runtime.endpoints().stream()
        .filter(endpoint -> !learners.contains(endpoint.member()))
        .toList();
  }
}
