package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.authpb.Role;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.etcdserverpb.AuthDisableRequest;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthStatusResponse;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserRevokeRoleRequest;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.server.migrate.SnapshotReader;
import io.kvorum.server.standby.RemoteCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Gives the destination the source's users, roles and password hashes through the Auth API. It
 * reads both sides from snapshots, because nothing else has the hashes.
 */
final class UserCopier {
  private static final String ROOT = "root";

  private final Path downloads;
  private AuthStatusResponse copied;

  /** The Auth API of the destination. */
  @FunctionalInterface
  interface AuthCalls {
    <Q> void call(MethodDescriptor<Q, ?> method, Q request);
  }

  UserCopier(Path downloads) {
    this.downloads = downloads;
  }

  /** Does nothing if the source's users have not changed since the last call that succeeded. */
  void sync(RemoteCluster source, RemoteCluster destination) throws IOException {
    AuthStatusResponse status = source.authStatus();
    if (status.equals(copied)) {
      return;
    }
    AuthStatusResponse unused = RemoteCluster.authStatus(false, 1);
    if (!destination.authStatus().equals(unused) || !status.equals(unused)) {
      copy(read(source), read(destination), destination::call);
    }
    copied = status;
  }

  private StoredAuth read(RemoteCluster cluster) throws IOException {
    try (SnapshotReader snapshot = cluster.snapshot(downloads, 0)) {
      return snapshot.auth();
    }
  }

  /**
   * After each call, a user has all access that it has both before and after the change, because
   * even a short gap ends its watches. It never has access that it has in neither state. No order
   * of edits gives both if a user and a permission move between two roles. The users of such a role
   * therefore move to a temporary copy, and back when the role has been created again.
   */
  static void copy(StoredAuth wanted, StoredAuth found, AuthCalls to) {
    StoredAuth interim =
        wanted.getEnabled() && found.getEnabled() ? withTemporaryRoles(wanted, found) : found;
    converge(interim, found, to);
    converge(wanted, interim, to);
  }

  private static StoredAuth withTemporaryRoles(StoredAuth wanted, StoredAuth found) {
    Map<ByteString, Role> roles =
        found.getRolesList().stream().collect(Collectors.toMap(Role::getName, role -> role));
    StoredAuth.Builder interim = wanted.toBuilder();
    Map<String, String> renamed = new HashMap<>();
    for (Role.Builder role : interim.getRolesBuilderList()) {
      String name = role.getName().toStringUtf8();
      Set<Permission> after = Set.copyOf(role.getKeyPermissionList());
      Set<Permission> before =
          Set.copyOf(roles.getOrDefault(role.getName(), role.build()).getKeyPermissionList());
      boolean safeInPlace =
          name.equals(ROOT)
              || after.equals(before)
              || (after.containsAll(before)
                  && holders(wanted, name).containsAll(holders(found, name)));
      if (!safeInPlace) {
        // The name depends on the content, so a retry continues with the same copy.
        renamed.put(name, "kvorum-mirror-" + UUID.nameUUIDFromBytes(role.build().toByteArray()));
        role.setName(ByteString.copyFromUtf8(renamed.get(name)));
      }
    }
    for (User.Builder user : interim.getUsersBuilderList()) {
      List<String> held =
          user.getRolesList().stream().map(role -> renamed.getOrDefault(role, role)).toList();
      user.clearRoles().addAllRoles(held);
      if (user.getName().toStringUtf8().equals(ROOT)) {
        // The mirror needs its login for the second pass.
        found.getUsersList().stream()
            .filter(old -> old.getName().equals(user.getName()))
            .forEach(old -> user.setPassword(old.getPassword()));
      }
    }
    return interim.build();
  }

  private static Set<ByteString> holders(StoredAuth auth, String role) {
    return auth.getUsersList().stream()
        .filter(user -> user.getRolesList().contains(role))
        .map(User::getName)
        .collect(Collectors.toSet());
  }

  /** Each step follows from the difference, so the next call finishes an interrupted one. */
  private static void converge(StoredAuth wanted, StoredAuth found, AuthCalls to) {
    if (found.getEnabled() && !wanted.getEnabled()) {
      to.call(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    }
    Map<ByteString, Role> roles =
        found.getRolesList().stream()
            .collect(Collectors.toMap(Role::getName, role -> role, (a, b) -> a, HashMap::new));
    Map<ByteString, User> users =
        found.getUsersList().stream()
            .collect(Collectors.toMap(User::getName, user -> user, (a, b) -> a, HashMap::new));
    for (Role role : wanted.getRolesList()) {
      copyRole(role, Optional.ofNullable(roles.remove(role.getName())), to);
    }
    // Root comes last, because a new password ends the mirror's own login.
    for (User user :
        wanted.getUsersList().stream()
            .sorted(Comparator.comparing(user -> user.getName().toStringUtf8().equals(ROOT)))
            .toList()) {
      copyUser(user, Optional.ofNullable(users.remove(user.getName())), to);
    }
    users.keySet().forEach(name -> deleteUser(name, to));
    roles
        .keySet()
        .forEach(name ->
            to.call(
                AuthGrpc.getRoleDeleteMethod(),
                AuthRoleDeleteRequest.newBuilder().setRoleBytes(name).build()));
    if (wanted.getEnabled() && !found.getEnabled()) {
      to.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }
  }

  private static void copyRole(Role wanted, Optional<Role> found, AuthCalls to) {
    if (found.isEmpty()) {
      to.call(
          AuthGrpc.getRoleAddMethod(),
          AuthRoleAddRequest.newBuilder().setNameBytes(wanted.getName()).build());
    }
    List<Permission> has = found.map(Role::getKeyPermissionList).orElse(List.of());
    Set<Permission> surplus = new HashSet<>(has);
    surplus.removeAll(new HashSet<>(wanted.getKeyPermissionList()));
    Set<List<ByteString>> revoked =
        surplus.stream().map(UserCopier::range).collect(Collectors.toSet());
    for (List<ByteString> range : revoked) {
      to.call(
          AuthGrpc.getRoleRevokePermissionMethod(),
          AuthRoleRevokePermissionRequest.newBuilder()
              .setRoleBytes(wanted.getName())
              .setKey(range.getFirst())
              .setRangeEnd(range.getLast())
              .build());
    }
    for (Permission permission : wanted.getKeyPermissionList()) {
      if (!has.contains(permission) || revoked.contains(range(permission))) {
        to.call(
            AuthGrpc.getRoleGrantPermissionMethod(),
            AuthRoleGrantPermissionRequest.newBuilder()
                .setNameBytes(wanted.getName())
                .setPerm(permission)
                .build());
      }
    }
  }

  private static List<ByteString> range(Permission permission) {
    return List.of(permission.getKey(), permission.getRangeEnd());
  }

  private static void copyUser(User wanted, Optional<User> existing, AuthCalls to) {
    ByteString name = wanted.getName();
    boolean noPassword = wanted.getOptions().getNoPassword();
    Optional<User> found = existing.filter(user -> user.getOptions().getNoPassword() == noPassword);
    if (found.isEmpty()) {
      existing.ifPresent(user -> deleteUser(name, to));
      // etcd takes a hash only when a password is changed, so the user starts with a password that
      // nobody knows.
      to.call(
          AuthGrpc.getUserAddMethod(),
          AuthUserAddRequest.newBuilder()
              .setNameBytes(name)
              .setOptions(wanted.getOptions())
              .setPassword(noPassword ? "" : UUID.randomUUID().toString())
              .build());
    }
    List<String> has = found.<List<String>>map(User::getRolesList).orElse(List.of());
    wanted.getRolesList().stream()
        .filter(role -> !has.contains(role))
        .forEach(role ->
            to.call(
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.newBuilder().setUserBytes(name).setRole(role).build()));
    has.stream()
        .filter(role -> !wanted.getRolesList().contains(role))
        .forEach(role ->
            to.call(
                AuthGrpc.getUserRevokeRoleMethod(),
                AuthUserRevokeRoleRequest.newBuilder().setNameBytes(name).setRole(role).build()));
    if (!noPassword && !found.map(User::getPassword).equals(Optional.of(wanted.getPassword()))) {
      String hash = Base64.getEncoder().encodeToString(wanted.getPassword().toByteArray());
      to.call(
          AuthGrpc.getUserChangePasswordMethod(),
          AuthUserChangePasswordRequest.newBuilder()
              .setNameBytes(name)
              .setHashedPassword(hash)
              .build());
    }
  }

  private static void deleteUser(ByteString name, AuthCalls to) {
    to.call(
        AuthGrpc.getUserDeleteMethod(),
        AuthUserDeleteRequest.newBuilder().setNameBytes(name).build());
  }
}
