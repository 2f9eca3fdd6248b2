package io.kvorum.operator.users.identity;

import io.kvorum.operator.cluster.state.InitialBootstrap;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.CredentialsReport;
import io.kvorum.operator.shared.status.CredentialsReport.Reason;
import io.kvorum.operator.shared.store.Account;
import io.kvorum.operator.shared.store.Users;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The managed users that came with another cluster's data, and that nothing here accounts for yet.
 * Applications may depend on them, so the operator neither changes nor removes them.
 *
 * <ol>
 *   <li>A standby records only that it is one, because its source decides about its users.
 *   <li>After a promotion, or a start from a backup or snapshot, all managed users are inherited.
 *       This is recorded before any user is changed. If the record is lost, this step is repeated.
 *   <li>A user leaves the record when a Secret here has its credentials, when it is gone, or when a
 *       person confirms its removal. The usual rules apply to it from then on.
 * </ol>
 *
 * @param origin the cluster's uid and the promotion that the record is for
 */
public record InheritedUsers(String origin, Set<String> names) {
  private static final String IN_MANIFEST = "manifest ";
  private static final int USERS_NAMED = 5;
  private static final String STANDBY = "standby";
  private static final String RESTORED = "restored";

  public InheritedUsers {
    names = Set.copyOf(names);
  }

  /** Whether the cluster has, or once had, the users of another one. */
  public static boolean applies(KvorumCluster cluster) {
    return cluster.readOnlyStandby()
        || promotion(cluster).isPresent()
        || stored(cluster).isPresent()
        || InitialBootstrap.of(cluster).filter(BootstrapSpec::restores).isPresent();
  }

  /** Returns the record that the cluster should have now. */
  public static InheritedUsers next(
      KvorumCluster cluster, Users store, Predicate<Account> accountedFor) {
    String prefix = cluster.getMetadata().getUid() + "/";
    if (cluster.readOnlyStandby()) {
      return new InheritedUsers(prefix + STANDBY, Set.of());
    }
    String origin = prefix + promotion(cluster).orElse(RESTORED);
    // A restore in place forgets the promotion, but brings back only the cluster's own users.
    Optional<InheritedUsers> before =
        stored(cluster)
            .filter(old -> !old.origin.equals(prefix + STANDBY))
            .filter(old -> old.origin.equals(origin) || promotion(cluster).isEmpty());
    List<String> confirmed =
        Arrays.stream(confirmation(cluster).split(",")).map(String::strip).toList();
    return new InheritedUsers(
        origin,
        accounts(store).stream()
            .filter(account -> before.isEmpty() || before.get().names.contains(account.user()))
            .filter(account -> !confirmed.contains("*") && !confirmed.contains(account.user()))
            .filter(accountedFor.negate())
            .map(Account::user)
            .collect(Collectors.toSet()));
  }

  /** Returns the existing users of KvorumUsers and agents, ordered by their roles. */
  public static List<Account> accounts(Users store) {
    return store.roles().keySet().stream()
        .filter(role -> UserId.ofRole(role).isPresent() || Workload.ofUser(role).isPresent())
        .sorted()
        .map(role -> new Account(Account.userOfRole(role), role))
        .filter(account -> store.users().containsKey(account.user()))
        .toList();
  }

  /**
   * Returns the annotations as a merge patch, which is empty if the cluster already has this
   * record.
   */
  public Map<String, String> patch(KvorumCluster cluster) {
    Map<String, String> patch = new HashMap<>();
    if (!stored(cluster).equals(Optional.of(this))) {
      patch.put(
          UserKeys.INHERITED_USERS.name(),
          (origin + " " + String.join(" ", new TreeSet<>(names))).strip());
    }
    String confirmation = confirmation(cluster);
    String last = UserKeys.REMOVED_INHERITED_USERS.text(cluster);
    if (last.equals(origin + " " + confirmation)) {
      patch.put(UserKeys.REMOVED_INHERITED_USERS.name(), IN_MANIFEST + confirmation);
    } else if (!confirmation.isEmpty()) {
      patch.put(UserKeys.REMOVED_INHERITED_USERS.name(), origin + " " + confirmation);
      patch.put(UserKeys.REMOVE_INHERITED_USERS.name(), null);
    } else if (last.startsWith(IN_MANIFEST)
        && UserKeys.REMOVE_INHERITED_USERS.text(cluster).isEmpty()) {
      patch.put(UserKeys.REMOVED_INHERITED_USERS.name(), null);
    }
    return patch;
  }

  /**
   * Whether the users came from a standby's source, which may have changed them since their Secrets
   * were copied.
   */
  public static boolean replicated(KvorumCluster cluster) {
    return cluster.readOnlyStandby() || promotion(cluster).isPresent();
  }

  private static Optional<String> promotion(KvorumCluster cluster) {
    return Optional.ofNullable(cluster.known().standby())
        .filter(status -> status.state() == StandbyStatus.State.PROMOTED)
        .map(status -> status.promotedRevision().toString());
  }

  private static Optional<InheritedUsers> stored(KvorumCluster cluster) {
    List<String> words = List.of(UserKeys.INHERITED_USERS.text(cluster).split(" ", -1));
    return Optional.of(
            new InheritedUsers(words.getFirst(), Set.copyOf(words.subList(1, words.size()))))
        .filter(found -> found.origin.startsWith(cluster.getMetadata().getUid() + "/"));
  }

  private static String confirmation(KvorumCluster cluster) {
    String value = UserKeys.REMOVE_INHERITED_USERS.text(cluster);
    return UserKeys.REMOVED_INHERITED_USERS.text(cluster).equals(IN_MANIFEST + value) ? "" : value;
  }

  /**
   * Summarizes one reconcile.
   *
   * @param missing for each user that nothing here accounts for, its name and what it lacks
   * @param differences what else a promotion changes for clients, which may be intended
   */
  public static CredentialsReport report(
      KvorumCluster cluster, List<String> missing, List<String> differences) {
    String changes = String.join("; ", differences);
    if (missing.isEmpty()) {
      return new CredentialsReport(
          Status.TRUE, changes.isEmpty() ? Reason.COMPLETE : Reason.SITE_DIFFERS, changes);
    }
    String users =
        String.join(", ", missing.subList(0, Math.min(USERS_NAMED, missing.size())))
            + (missing.size() > USERS_NAMED
                ? " and " + (missing.size() - USERS_NAMED) + " more"
                : "");
    if (cluster.readOnlyStandby()) {
      return new CredentialsReport(
          Status.FALSE,
          Reason.CREDENTIALS_MISSING,
          "before a failover, copy the KvorumUsers and Secrets of these users, or they will have no"
              + " Secret and no quotas here: "
              + users
              + (changes.isEmpty() ? "" : "; " + changes));
    }
    return new CredentialsReport(
        Status.FALSE,
        Reason.INHERITED_USERS,
        "users that came with the data keep their access, but are not managed; copy their KvorumUsers and Secrets, or confirm their removal with %s; the users are %s"
            .formatted(
                AdvisedCommand.annotate(
                    cluster, UserKeys.REMOVE_INHERITED_USERS.name(), "USER,USER"),
                users));
  }
}
