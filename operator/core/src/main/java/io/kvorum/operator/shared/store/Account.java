package io.kvorum.operator.shared.store;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A user in the store and the role that holds its permissions. Injected agents and KvorumUsers both
 * get one.
 *
 * <p>The role is created before the user and removed after it. Its name says whose the user is, so
 * an interrupted change is always found again.
 */
public record Account(String user, String role) {
  /** Beginning of the names of all users and roles that are made for workloads. */
  public static final String AGENT_PREFIX = "agent:";

  /** Beginning of the roles of KvorumUsers. These end with a colon and the username. */
  public static final String KVORUM_USER_ROLE = "kvorumuser:";

  /** Whether the operator manages the role with this name. */
  public static boolean isManagedRole(String role) {
    return role.startsWith(AGENT_PREFIX) || role.startsWith(KVORUM_USER_ROLE);
  }

  /** The user that a managed role was created for. */
  public static String userOfRole(String role) {
    return role.startsWith(KVORUM_USER_ROLE) ? role.substring(role.lastIndexOf(':') + 1) : role;
  }

  /** How the user authenticates, and whether its password has to be checked. */
  public enum Login {
    CERTIFICATE,
    UNCHECKED_PASSWORD,
    CHECKED_PASSWORD
  }

  /** The changes after which this user exists with exactly these permissions. */
  public List<AuthChange> converge(Set<Permission> wanted, Login login, Users store) {
    List<AuthChange> changes = new ArrayList<>();
    if (!store.roles().containsKey(role)) {
      changes.add(new AuthChange.AddRole(this));
    }
    Set<Permission> before = store.roles().getOrDefault(role, Set.of());
    // Grants that take reading away come last, because even a short gap would end open watches.
    sorted(wanted)
        .filter(one -> !before.contains(one))
        .sorted(Comparator.comparing(one -> endsReading(one, before)))
        .forEach(one -> changes.add(new AuthChange.Grant(this, one)));
    sorted(before)
        .filter(one -> wanted.stream().noneMatch(one::sameRange))
        .forEach(one -> changes.add(new AuthChange.Revoke(this, one)));
    Set<String> roles = store.users().get(user);
    if (roles == null) {
      changes.add(new AuthChange.AddUser(this, login != Login.CERTIFICATE));
    } else {
      roles.stream()
          .filter(other -> !other.equals(role))
          .sorted()
          .forEach(other -> changes.add(new AuthChange.TakeRole(this, other)));
      if (store.enabled() && login == Login.UNCHECKED_PASSWORD) {
        changes.add(new AuthChange.Prove(this));
      }
    }
    if (roles == null || !roles.contains(role)) {
      changes.add(new AuthChange.GiveRole(this));
    }
    return changes;
  }

  /** The changes after which neither the user nor its role exists. */
  public List<AuthChange> remove(Users store) {
    List<AuthChange> changes = new ArrayList<>();
    if (store.users().containsKey(user)) {
      changes.add(new AuthChange.RemoveUser(this));
    }
    if (store.roles().containsKey(role)) {
      changes.add(new AuthChange.RemoveRole(this));
    }
    return changes;
  }

  private static boolean endsReading(Permission granted, Set<Permission> before) {
    return granted.access() == Permission.Access.WRITE
        && before.stream().anyMatch(granted::sameRange);
  }

  private static Stream<Permission> sorted(Set<Permission> permissions) {
    return permissions.stream().sorted(Comparator.comparing(Permission::toString));
  }
}
