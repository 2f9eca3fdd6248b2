package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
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
  private final Path downloads;
  private AuthStatusResponse copied;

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
      copy(read(source), read(destination), destination);
    }
    copied = status;
  }

  private StoredAuth read(RemoteCluster cluster) throws IOException {
    try (SnapshotReader snapshot = cluster.snapshot(downloads, 0)) {
      return snapshot.auth();
    }
  }

  /** Each step follows from the difference, so the next call finishes an interrupted one. */
  private static void copy(StoredAuth wanted, StoredAuth found, RemoteCluster to) {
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
            .sorted(Comparator.comparing(user -> user.getName().toStringUtf8().equals("root")))
            .toList()) {
      copyUser(user, Optional.ofNullable(users.remove(user.getName())), to);
    }
    users.keySet().forEach(name -> deleteUser(name, to));
    roles
        .keySet()
        .forEach(
            name ->
                to.call(
                    AuthGrpc.getRoleDeleteMethod(),
                    AuthRoleDeleteRequest.newBuilder().setRoleBytes(name).build()));
    if (wanted.getEnabled() && !found.getEnabled()) {
      to.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }
  }

  private static void copyRole(Role wanted, Optional<Role> found, RemoteCluster to) {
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

  private static void copyUser(User wanted, Optional<User> existing, RemoteCluster to) {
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
        .forEach(
            role ->
                to.call(
                    AuthGrpc.getUserGrantRoleMethod(),
                    AuthUserGrantRoleRequest.newBuilder()
                        .setUserBytes(name)
                        .setRole(role)
                        .build()));
    has.stream()
        .filter(role -> !wanted.getRolesList().contains(role))
        .forEach(
            role ->
                to.call(
                    AuthGrpc.getUserRevokeRoleMethod(),
                    AuthUserRevokeRoleRequest.newBuilder()
                        .setNameBytes(name)
                        .setRole(role)
                        .build()));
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

  private static void deleteUser(ByteString name, RemoteCluster to) {
    to.call(
        AuthGrpc.getUserDeleteMethod(),
        AuthUserDeleteRequest.newBuilder().setNameBytes(name).build());
  }
}
