package io.kvorum.server.agent;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserRevokeRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.PermissionWorld;
import java.nio.file.Path;
import java.util.List;

/** A member whose user {@code web}, with the password {@code web}, may read {@code services/}. */
final class SecuredMember implements AutoCloseable {
  final String url;
  final Channel root;
  private final LoneMember member;

  SecuredMember(Path directory) throws Exception {
    member = new LoneMember(directory, "--bcrypt-cost=4");
    url = member.url;
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel);
    for (String name : List.of("root", "web")) {
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
      auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    Permission.Builder read =
        Permission.newBuilder()
            .setKey(copyFromUtf8("services/"))
            .setRangeEnd(copyFromUtf8("services0"));
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder().setName("web").setPerm(read).build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setName("root").setPassword("root").build();
    root =
        ClientInterceptors.intercept(
            member.channel, PermissionWorld.token(auth.authenticate(login).getToken()));
  }

  void changePassword(String password) {
    AuthGrpc.newBlockingStub(root)
        .userChangePassword(
            AuthUserChangePasswordRequest.newBuilder()
                .setName("web")
                .setPassword(password)
                .build());
  }

  void revokePermission() {
    AuthGrpc.newBlockingStub(root)
        .userRevokeRole(
            AuthUserRevokeRoleRequest.newBuilder().setName("web").setRole("web").build());
  }

  @Override
  public void close() throws Exception {
    member.close();
  }
}
