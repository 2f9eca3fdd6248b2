package io.kvorum.operator.shared.grpc;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.store.Account;
import io.kvorum.operator.shared.store.Permission;
import io.kvorum.operator.shared.store.Permission.Access;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.QuotaState;
import io.kvorum.operator.shared.store.Users;
import io.kvorum.protocol.authpb.UserAddOptions;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthGrpc.AuthBlockingStub;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGetRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleListRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthStatusResponse;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGetRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserListRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserRevokeRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * {@link UserAdmin} over etcd's Auth service, as root. What was read is kept for as long as neither the cluster nor its auth revision is another one, so that a look at a
 * cluster where nothing happened writes nothing to its log. Not safe for several threads.
 */
public final class GrpcUserAdmin implements UserAdmin {
  private final GrpcStoreAdmin store;
  private final AuthStatusCache authStatus;
  private Known known = new Known(0, -1, null);

  private record Known(long clusterId, long revision, Users users) {}

  /** @param store whose connections and credentials are used */
  public GrpcUserAdmin(GrpcStoreAdmin store) {
    this.store = store;
    this.authStatus = new AuthStatusCache(store);
  }

  @Override
  public Users read(List<Endpoint> through) throws StoreException {
    return GrpcStoreAdmin.read(through, this::read);
  }

  private Users read(Endpoint endpoint) {
    AuthStatusResponse status = authStatus.read(endpoint);
    long cluster = status.getHeader().getClusterId();
    if (known.users() != null && known.clusterId() == cluster && known.revision() == status.getAuthRevision() && known.users().enabled() == status.getEnabled()) {
      return known.users();
    }
    Map<String, Set<Permission>> roles = new HashMap<>();
    for (String name : call(endpoint, stub -> stub.roleList(AuthRoleListRequest.getDefaultInstance())).getRolesList()) {
      if (Account.isManagedRole(name)) {
        Set<Permission> permissions = new HashSet<>();
        AuthRoleGetRequest request = AuthRoleGetRequest.newBuilder().setRole(name).build();
        call(endpoint, stub -> stub.roleGet(request)).getPermList().forEach(one -> permissions.add(permission(one)));
        roles.put(name, permissions);
      }
    }
    Set<String> managed = roles.keySet().stream().map(Account::userOfRole).collect(Collectors.toSet());
    Map<String, Set<String>> users = new HashMap<>();
    for (String name : call(endpoint, stub -> stub.userList(AuthUserListRequest.getDefaultInstance())).getUsersList()) {
      AuthUserGetRequest request = AuthUserGetRequest.newBuilder().setName(name).build();
      boolean ours = name.startsWith(Account.AGENT_PREFIX) || managed.contains(name);
      users.put(name, ours ? new HashSet<>(call(endpoint, stub -> stub.userGet(request)).getRolesList()) : Set.of());
    }
    known = new Known(cluster, status.getAuthRevision(), new Users(cluster, status.getAuthRevision(), status.getEnabled(), users, roles));
    return known.users();
  }

  private static Permission permission(io.kvorum.protocol.authpb.Permission one) {
    Access access = switch (one.getPermType()) {
      case READ -> Access.READ;
      case WRITE -> Access.WRITE;
      case READWRITE, UNRECOGNIZED -> Access.READWRITE;
    };
    return new Permission(one.getKey(), one.getRangeEnd(), access);
  }

  @Override
  public QuotaState quotas(List<Endpoint> through) {
    return store.quotas().quotas(through);
  }

  @Override
  public void changeQuotas(List<Endpoint> through, List<QuotaChange> changes) throws StoreException {
    store.changeQuotas(through, changes);
  }

  @Override
  public void addRole(List<Endpoint> through, String role) throws StoreException {
    AuthRoleAddRequest request = AuthRoleAddRequest.newBuilder().setName(role).build();
    done(EtcdError.ROLE_NAME_ALREADY_EXISTS, through, stub -> stub.roleAdd(request));
  }

  @Override
  public void grant(List<Endpoint> through, String role, Permission permission) throws StoreException {
    var perm =
        io.kvorum.protocol.authpb.Permission.newBuilder()
            .setKey(permission.key())
            .setRangeEnd(permission.end())
            .setPermType(io.kvorum.protocol.authpb.Permission.Type.valueOf(permission.access().name()));
    AuthRoleGrantPermissionRequest request = AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(perm).build();
    store.write(through, endpoint -> call(endpoint, stub -> stub.roleGrantPermission(request)));
  }

  @Override
  public void revoke(List<Endpoint> through, String role, Permission permission) throws StoreException {
    AuthRoleRevokePermissionRequest request =
        AuthRoleRevokePermissionRequest.newBuilder().setRole(role).setKey(permission.key()).setRangeEnd(permission.end()).build();
    done(EtcdError.PERMISSION_IS_NOT_GRANTED_TO_THE_ROLE, through, stub -> stub.roleRevokePermission(request));
  }

  @Override
  public void addUser(List<Endpoint> through, String user, String password) throws StoreException {
    UserAddOptions options = UserAddOptions.newBuilder().setNoPassword(password.isEmpty()).build();
    AuthUserAddRequest request = AuthUserAddRequest.newBuilder().setName(user).setPassword(password).setOptions(options).build();
    store.writeUnlessDone(EtcdError.USER_NAME_ALREADY_EXISTS, through, endpoint -> hashing(endpoint, stub -> stub.userAdd(request)));
  }

  @Override
  public void giveRole(List<Endpoint> through, String user, String role) throws StoreException {
    AuthUserGrantRoleRequest request = AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    store.write(through, endpoint -> call(endpoint, stub -> stub.userGrantRole(request)));
  }

  @Override
  public void takeRole(List<Endpoint> through, String user, String role) throws StoreException {
    AuthUserRevokeRoleRequest request = AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build();
    done(EtcdError.ROLE_IS_NOT_GRANTED_TO_THE_USER, through, stub -> stub.userRevokeRole(request));
  }

  @Override
  public boolean accepts(List<Endpoint> through, String user, String password) throws StoreException {
    AuthenticateRequest request = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    return GrpcStoreAdmin.read(
        through,
        endpoint -> {
          try {
            return !hashing(endpoint, stub -> stub.authenticate(request)).getToken().isEmpty();
          } catch (StatusRuntimeException e) {
            if (EtcdError.AUTHENTICATION_FAILED.is(e.getStatus()) || EtcdError.NO_PASSWORD_USER.is(e.getStatus())) {
              return false;
            }
            throw e;
          }
        });
  }

  @Override
  public void changePassword(List<Endpoint> through, String user, String password) throws StoreException {
    AuthUserChangePasswordRequest request = AuthUserChangePasswordRequest.newBuilder().setName(user).setPassword(password).build();
    store.write(through, endpoint -> hashing(endpoint, stub -> stub.userChangePassword(request)));
  }

  @Override
  public void removeUser(List<Endpoint> through, String user) throws StoreException {
    AuthUserDeleteRequest request = AuthUserDeleteRequest.newBuilder().setName(user).build();
    done(EtcdError.USER_NAME_NOT_FOUND, through, stub -> stub.userDelete(request));
  }

  @Override
  public void removeRole(List<Endpoint> through, String role) throws StoreException {
    AuthRoleDeleteRequest request = AuthRoleDeleteRequest.newBuilder().setRole(role).build();
    done(EtcdError.ROLE_NAME_NOT_FOUND, through, stub -> stub.roleDelete(request));
  }

  private void done(EtcdError already, List<Endpoint> through, Function<AuthBlockingStub, ?> what) throws StoreException {
    store.writeUnlessDone(already, through, endpoint -> call(endpoint, what));
  }

  private <T> T call(Endpoint endpoint, Function<AuthBlockingStub, T> what) {
    return store.call(endpoint, AuthGrpc::newBlockingStub, what);
  }

  private <T> T hashing(Endpoint endpoint, Function<AuthBlockingStub, T> what) {
    return store.call(endpoint, AuthGrpc::newBlockingStub, GrpcStoreAdmin.PASSWORD_LIMIT, what);
  }
}
