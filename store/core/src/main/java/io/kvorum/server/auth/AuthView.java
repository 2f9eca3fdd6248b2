package io.kvorum.server.auth;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.authpb.Role;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.internal.StoredAuth;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/** All users and roles at one auth revision. Immutable; a changed copy shares all that has not changed. */
final class AuthView {
  /** Name of the user and of the role that may do everything. */
  static final String ROOT = "root";

  private static final long FIRST_REVISION = 1;

  /** The objects of a user, role or permission. They count twice, because installing a snapshot builds a second view. */
  private static final int OBJECT_BYTES = 2 * 256;

  /** Those of one role of one user. */
  private static final int HOLDER_BYTES = 2 * 112;

  /** Names and keys are held in two forms by each of those views, and the checkpoint is copied while it is written or read. */
  private static final int COPIES = 8;

  /** Every user can have its own combination of large roles, so the cache keeps only one range for this many bytes of the view. */
  private static final int BYTES_PER_CACHED_RANGE = 64;

  private static final int CACHED_RANGES_MIN = 100_000;

  private record Holder(String role, String user) {}

  private final boolean enabled;
  private final long revision;
  private final TreePMap<String, User> users;
  private final TreePMap<String, RoleGrants> roles;

  /** Finds the users of a role. */
  private final TreePSet<Holder> holders;

  private final long heapBytes;
  private final Map<String, Permissions> permissions = new ConcurrentHashMap<>();
  private final AtomicLong cachedRanges = new AtomicLong();

  private AuthView(boolean enabled, long revision, TreePMap<String, User> users, TreePMap<String, RoleGrants> roles, TreePSet<Holder> holders, long heapBytes) {
    this.enabled = enabled;
    this.revision = revision;
    this.users = users;
    this.roles = roles;
    this.holders = holders;
    this.heapBytes = heapBytes;
  }

  static AuthView empty() {
    TreePSet<Holder> holders = TreePSet.empty(Comparator.comparing(Holder::role).thenComparing(Holder::user));
    return new AuthView(false, FIRST_REVISION, TreePMap.empty(), TreePMap.empty(), holders, 0);
  }

  static AuthView of(StoredAuth stored) {
    AuthView view = empty();
    for (User user : stored.getUsersList()) {
      view = view.with(user);
    }
    for (Role role : stored.getRolesList()) {
      view = view.with(RoleGrants.of(role));
    }
    return view.at(stored.getEnabled(), stored.getRevision());
  }

  /** Estimates the heap of a user, role or permission whose encoding has this length. */
  static long heapBytes(int encodedBytes) {
    return OBJECT_BYTES + (long) COPIES * encodedBytes;
  }

  private static long heapBytes(User user) {
    return user == null ? 0 : heapBytes(user.getSerializedSize()) + (long) HOLDER_BYTES * user.getRolesCount();
  }

  long heapBytes() {
    return heapBytes;
  }

  boolean enabled() {
    return enabled;
  }

  long revision() {
    return revision;
  }

  /** Returns null if there is no such user. */
  User findUser(String name) {
    return users.get(name);
  }

  /** By name. */
  TreePMap<String, User> users() {
    return users;
  }

  /** By name. */
  TreePMap<String, RoleGrants> roles() {
    return roles;
  }

  AuthView on() {
    return at(true, revision);
  }

  AuthView off() {
    return at(false, revision + 1);
  }

  private AuthView at(boolean newEnabled, long newRevision) {
    return new AuthView(newEnabled, newRevision, users, roles, holders, heapBytes);
  }

  AuthView with(User user) {
    return replacing(user.getName().toStringUtf8(), user);
  }

  AuthView withoutUser(String name) {
    return replacing(name, null);
  }

  /** @param user null removes the user */
  private AuthView replacing(String name, User user) {
    User former = users.get(name);
    Set<String> lost = new HashSet<>(former == null ? List.of() : former.getRolesList());
    TreePSet<Holder> changed = holders;
    for (String role : user == null ? Set.<String>of() : new HashSet<>(user.getRolesList())) {
      changed = lost.remove(role) ? changed : changed.plus(new Holder(role, name));
    }
    for (String role : lost) {
      changed = changed.minus(new Holder(role, name));
    }
    long bytes = heapBytes + heapBytes(user) - heapBytes(former);
    return new AuthView(enabled, revision + 1, user == null ? users.minus(name) : users.plus(name, user), roles, changed, bytes);
  }

  AuthView with(RoleGrants role) {
    String name = role.name();
    RoleGrants former = roles.get(name);
    long bytes = heapBytes + role.heapBytes() - (former == null ? 0 : former.heapBytes());
    return new AuthView(enabled, revision + 1, users, roles.plus(name, role), holders, bytes);
  }

  /** The role goes, and every user loses it. */
  AuthView withoutRole(String name) {
    AuthView view = new AuthView(enabled, revision, users, roles.minus(name), holders, heapBytes - roles.get(name).heapBytes());
    Holder first = new Holder(name, "");
    for (Holder holder = holders.ceiling(first); holder != null && holder.role.equals(name); holder = view.holders.ceiling(first)) {
      view = view.replacing(holder.user, withoutRole(users.get(holder.user), name));
    }
    return view.at(enabled, revision + 1);
  }

  static User withoutRole(User user, String role) {
    return user.toBuilder().clearRoles().addAllRoles(user.getRolesList().stream().filter(name -> !name.equals(role)).toList()).build();
  }

  boolean hasRole(String user, String role) {
    User found = users.get(user);
    return found != null && found.getRolesList().contains(role);
  }

  /** Null for a user that does not exist. */
  Permissions permissions(String name) {
    Permissions cached = permissions.get(name);
    User user = cached == null ? users.get(name) : null;
    if (user == null) {
      return cached;
    }
    List<Permissions> held = user.getRolesList().stream().map(roles::get).filter(Objects::nonNull).map(RoleGrants::ranges).toList();
    Permissions all = Permissions.union(user.getRolesList().contains(ROOT), held);
    long ownRanges = held.size() == 1 ? 0 : all.read().size() + all.write().size();
    if (cachedRanges.addAndGet(ownRanges) > CACHED_RANGES_MIN + heapBytes / BYTES_PER_CACHED_RANGE) {
      permissions.clear();
      cachedRanges.set(ownRanges);
    }
    permissions.put(name, all);
    return all;
  }

  /** Whether the caller has the root role; null, or the refusal. The age of its credentials does not matter here, as in etcd. */
  EtcdError admin(Caller caller) {
    if (!enabled || caller.refusal() != null) {
      return enabled ? caller.refusal() : null;
    }
    if (caller.name().isEmpty()) {
      return EtcdError.USER_NAME_IS_EMPTY;
    }
    if (!users.containsKey(caller.name())) {
      return EtcdError.USER_NAME_NOT_FOUND;
    }
    return hasRole(caller.name(), ROOT) ? null : EtcdError.PERMISSION_DENIED;
  }

  /** Whether the caller is a user at all; null, or the refusal. */
  EtcdError user(Caller caller) {
    if (!enabled || caller.refusal() != null) {
      return enabled ? caller.refusal() : null;
    }
    if (caller.name().isEmpty() || caller.revision() == 0) {
      return EtcdError.USER_NAME_IS_EMPTY;
    }
    if (caller.revision() < revision) {
      return EtcdError.REVISION_OF_AUTH_STORE_IS_OLD;
    }
    return users.containsKey(caller.name()) ? null : EtcdError.PERMISSION_DENIED;
  }
}
