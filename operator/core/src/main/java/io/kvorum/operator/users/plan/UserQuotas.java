package io.kvorum.operator.users.plan;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.crd.KvorumUserSpec.Access;
import io.kvorum.operator.crd.PrefixQuota;
import io.kvorum.operator.shared.store.Quota;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.QuotaState;
import io.kvorum.operator.users.identity.UserId;
import io.kvorum.operator.users.plan.UserStatus.Finding;
import io.kvorum.operator.users.plan.UserStatus.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides about the quotas of all KvorumUsers of a cluster.
 *
 * <ol>
 *   <li>A KvorumUser limits only prefixes that it may write. Otherwise one namespace could stop the
 *       writes of another.
 *   <li>It never replaces the quota of spec.quotas, of another KvorumUser or of a person. If two
 *       ask for a free prefix, the first gets it.
 *   <li>The quotas of a deleted KvorumUser stay as long as one of its users exists in the store.
 * </ol>
 *
 * @param changes at most {@link QuotaChange#BATCH_MAX}
 * @param problems why a KvorumUser does not have all its quotas yet
 */
public record UserQuotas(List<QuotaChange> changes, Map<UserId, Finding> problems) {
  private static final String OWNER = Api.GROUP + "/KvorumUser/";

  /** Plans for these KvorumUsers, in their order of precedence. */
  public static UserQuotas plan(List<KvorumUser> users, ClusterFacts cluster, QuotaState state) {
    if (!(state instanceof QuotaState.Listed listed) || cluster.store().isEmpty()) {
      Finding problem =
          state instanceof QuotaState.Unsupported
              ? Finding.no(
                  Reason.QUOTA_NOT_APPLIED,
                  "the cluster's version has no quotas by prefix; raise its spec.version")
              : Finding.unavailable("the operator cannot read the quotas of the store");
      return new UserQuotas(
          List.of(),
          users.stream()
              .filter(user -> !user.getSpec().quotas().isEmpty())
              .collect(Collectors.toMap(UserId::of, user -> problem, (one, other) -> one)));
    }
    Map<String, String> owners = new HashMap<>();
    listed.quotas().forEach(quota -> owners.put(quota.prefix(), quota.owner()));
    cluster.object().getSpec().quotas().forEach(quota -> owners.put(quota.prefix(), ""));
    List<Quota> wanted = new ArrayList<>();
    Map<UserId, Finding> problems = new HashMap<>();
    for (KvorumUser user : users) {
      UserId id = UserId.of(user);
      for (PrefixQuota asked : user.getSpec().quotas()) {
        Quota quota = Quota.of(asked, owner(id));
        Optional<Finding> refusal = refusal(user, quota, cluster, owners);
        if (refusal.isEmpty()) {
          owners.put(quota.prefix(), quota.owner());
          wanted.add(quota);
        }
        refusal
            .or(() -> pending(quota, listed))
            .ifPresent(problem -> problems.putIfAbsent(id, problem));
      }
    }
    Set<UserId> live = users.stream().map(UserId::of).collect(Collectors.toSet());
    Set<String> kept =
        DeletedUsers.owners(cluster.store().get()).stream()
            .filter(id -> !live.contains(id))
            .map(UserQuotas::owner)
            .collect(Collectors.toSet());
    // A prefix of spec.quotas is the cluster's to replace, and removing it here could undo that.
    List<QuotaChange> changes =
        QuotaChange.between(
            listed.quotas(),
            wanted,
            quota ->
                quota.owner().startsWith(OWNER)
                    && !kept.contains(quota.owner())
                    && quota.owner().equals(owners.get(quota.prefix())));
    return new UserQuotas(
        changes.stream().limit(listed.mayChange() ? QuotaChange.BATCH_MAX : 0).toList(),
        Map.copyOf(problems));
  }

  private static Optional<Finding> refusal(
      KvorumUser user, Quota quota, ClusterFacts cluster, Map<String, String> owners) {
    boolean writable =
        user.getSpec().permissions().stream()
            .anyMatch(
                one -> one.access() != Access.READ && quota.prefix().startsWith(one.prefix()));
    String about = "the quota of the prefix \"" + quota.prefix() + "\" is not set, because ";
    if (!writable || !cluster.allows(user.getMetadata().getNamespace(), quota.prefix())) {
      return Optional.of(
          Finding.no(Reason.QUOTA_NOT_APPLIED, about + "this user may not write there"));
    }
    if (quota.maxBytes() < 0) {
      return Optional.of(
          Finding.no(
              Reason.QUOTA_NOT_APPLIED, about + "maxBytes is not a positive size such as 100Mi"));
    }
    if (!owners.getOrDefault(quota.prefix(), quota.owner()).equals(quota.owner())) {
      return Optional.of(
          Finding.no(
              Reason.QUOTA_TAKEN,
              about
                  + "the prefix already has a quota of the cluster, of another KvorumUser or of an"
                  + " administrator; remove one of the two"));
    }
    return Optional.empty();
  }

  /**
   * The store's own message may name another namespace's prefix, so it goes only to the operator's
   * log.
   */
  private static Optional<Finding> pending(Quota quota, QuotaState.Listed listed) {
    return listed.quotas().contains(quota)
        ? Optional.empty()
        : Optional.of(
            listed.failure().isEmpty()
                ? Finding.unavailable("the quotas are being set")
                : Finding.no(
                    Reason.QUOTA_NOT_APPLIED,
                    "the store has not accepted the quota of the prefix \""
                        + quota.prefix()
                        + "\"; check that all members run a version with quotas, and read the"
                        + " store's response in the operator's log"));
  }

  private static String owner(UserId id) {
    return OWNER + (id.otherNamespace().isEmpty() ? "" : id.otherNamespace() + "/") + id.name();
  }
}
