package io.kvorum.operator.users.plan;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumUser;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * Everything that the plan for one KvorumUser is made from.
 *
 * @param secret the Secret with the wanted name, whoever owns it
 * @param consumers containers that cannot see a change of the Secret; needed only if {@link
 *     UserPlanner#needsConsumers}
 * @param proven whether the store is known to accept a username and password
 * @param entropy for new credentials; without it none are issued
 * @param quotaProblem why it does not have all its quotas, as {@link UserQuotas} has found
 */
public record UserObservation(
    KvorumUser user,
    Optional<Secret> secret,
    ClusterFacts cluster,
    List<SecretConsumer> consumers,
    BiPredicate<String, String> proven,
    Optional<Entropy> entropy,
    Instant now,
    Optional<UserStatus.Finding> quotaProblem) {

  /** For a user that has all its quotas. */
  public UserObservation(
      KvorumUser user,
      Optional<Secret> secret,
      ClusterFacts cluster,
      List<SecretConsumer> consumers,
      BiPredicate<String, String> proven,
      Optional<Entropy> entropy,
      Instant now) {
    this(user, secret, cluster, consumers, proven, entropy, now, Optional.empty());
  }

  /**
   * Random values for one new login.
   *
   * @param digits {@code UserId.RANDOM_DIGITS} hexadecimal digits for the username
   */
  public record Entropy(String digits, String password) {
    @Override
    public String toString() {
      return "Entropy";
    }
  }

  /** Returns a copy with these consumers. */
  public UserObservation withConsumers(List<SecretConsumer> found) {
    return new UserObservation(user, secret, cluster, found, proven, entropy, now, quotaProblem);
  }

  /** Returns a copy with which no credentials can be issued. */
  public UserObservation withoutEntropy() {
    return new UserObservation(
        user, secret, cluster, consumers, proven, Optional.empty(), now, quotaProblem);
  }
}
