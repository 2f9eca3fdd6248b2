package io.kvorum.operator.users.plan;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.store.Account;
import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.shared.store.Users;
import io.kvorum.operator.users.identity.UserId;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Removes the users of KvorumUsers that no longer exist. It goes by the roles in the store and
 * needs no finalizer, so it also removes what was deleted while the operator or the cluster was
 * down, and what a restored backup has brought back.
 *
 * <p>A Secret without an owner keeps the users that it names. That is the state in the middle of a
 * namespace restore, and after {@code kubectl delete --cascade=orphan}. {@code InheritedUsers} are
 * kept too.
 */
public final class DeletedUsers {
  private DeletedUsers() {}

  /** The KvorumUsers that have a role in the store. */
  public static List<UserId> owners(Users store) {
    return store.roles().keySet().stream()
        .flatMap(role -> UserId.ofRole(role).stream())
        .distinct()
        .sorted(Comparator.comparing(UserId::otherNamespace).thenComparing(UserId::name))
        .toList();
  }

  /**
   * The changes for a KvorumUser that does not exist.
   *
   * @param secrets the Secrets of KvorumUsers in its namespace
   */
  public static List<AuthChange> plan(UserId id, List<Secret> secrets, ClusterFacts cluster) {
    Users store = cluster.store().orElseThrow();
    String namespace = id.namespace(cluster.object().getMetadata().getNamespace());
    String clusterName = cluster.object().getMetadata().getName();
    Set<String> kept =
        secrets.stream()
            .filter(secret -> UserSecret.isFor(secret, id.name()))
            .filter(secret ->
                clusterName.equals(secret.getMetadata().getLabels().get(UserKeys.USER_OF.name())))
            .filter(
                secret -> UserSecret.controller(secret).isEmpty() && !secret.isMarkedForDeletion())
            .flatMap(secret -> UserSecret.read(secret, login -> true).stream())
            .flatMap(credentials -> credentials.logins().stream())
            .map(Credentials.Login::username)
            .collect(Collectors.toSet());
    return id.accounts(store).stream()
        .filter(account -> !cluster.inherited().contains(account.user()))
        .filter(account -> !kept.contains(account.user()) || !allowed(account, namespace, cluster))
        .flatMap(account -> account.remove(store).stream())
        .toList();
  }

  /** A namespace cannot keep access that the cluster has withdrawn by keeping its Secret. */
  private static boolean allowed(Account account, String namespace, ClusterFacts cluster) {
    return cluster.admits(namespace)
        && cluster.store().orElseThrow().roles().getOrDefault(account.role(), Set.of()).stream()
            .allMatch(permission -> cluster.allows(namespace, permission.key().toStringUtf8()));
  }
}
