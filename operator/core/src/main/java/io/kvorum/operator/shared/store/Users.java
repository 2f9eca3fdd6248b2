package io.kvorum.operator.shared.store;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The users of a cluster and the roles that the operator manages, as the store told them.
 *
 * @param clusterId another one after the cluster was made anew
 * @param revision the auth revision, which each change of a user or role raises by one
 * @param enabled authentication is in force
 * @param users all of them by name, with their roles; those of a user that the operator does not manage are not read
 * @param roles by name, with what they may do
 */
public record Users(long clusterId, long revision, boolean enabled, Map<String, Set<String>> users, Map<String, Set<Permission>> roles) {
  public Users {
    users = users.entrySet().stream().collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, entry -> Set.copyOf(entry.getValue())));
    roles = roles.entrySet().stream().collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, entry -> Set.copyOf(entry.getValue())));
  }

  /** The same without these users and their roles. */
  public Users without(Set<String> names) {
    Map<String, Set<String>> otherUsers = new HashMap<>(users);
    Map<String, Set<Permission>> otherRoles = new HashMap<>(roles);
    otherUsers.keySet().removeAll(names);
    otherRoles.keySet().removeIf(role -> names.contains(Account.userOfRole(role)));
    return new Users(clusterId, revision, enabled, otherUsers, otherRoles);
  }
}
