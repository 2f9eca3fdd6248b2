package io.kvorum.server.process;

import static io.kvorum.server.process.SmallHeapMember.assertExhausted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users, roles and permissions count against the memory quota. */
class UserQuotaIT {
  private static final String EXCEEDED = "memory quota exceeded";

  @TempDir Path temp;

  @Test
  void additionsAreRefusedAboveTheQuotaButRemovalsAndRootStillWork() throws Exception {
    try (SmallHeapMember member = new SmallHeapMember(temp)) {
      addRole(member, "large");
      addUser(member, "bob");
      exceedQuota(member);
      member.processes.stop(0);
      member.start();

      assertExhausted(EXCEEDED, () -> member.fill("k", 1, 0, 0));
      assertExhausted(EXCEEDED, () -> addUser(member, "alice"));
      assertExhausted(EXCEEDED, () -> addRole(member, "small"));
      assertExhausted(EXCEEDED, () -> grantRole(member, "bob", "large"));
      var change = AuthUserChangePasswordRequest.newBuilder().setName("bob");
      assertExhausted(
          EXCEEDED,
          () -> auth(member).userChangePassword(change.setHashedPassword("A".repeat(132)).build()));
      auth(member).userChangePassword(change.clearHashedPassword().setPassword("new").build());

      auth(member).roleDelete(AuthRoleDeleteRequest.newBuilder().setRole("large").build());
      addRole(member, "large");
      exceedQuota(member);
      addUser(member, "root");
      addRole(member, "root");
      grantRole(member, "root", "root");
      auth(member).authEnable(AuthEnableRequest.getDefaultInstance());
      var login = AuthenticateRequest.newBuilder().setName("root").setPassword("secret").build();
      assertThat(auth(member).authenticate(login).getToken()).isNotEmpty();
      member.assertUnharmed();
    }
  }

  private static void exceedQuota(SmallHeapMember member) {
    assertExhausted(
        EXCEEDED,
        () -> {
          for (int i = 0; i < 100; i++) {
            ByteString key = SmallHeapMember.key("k".repeat(500_000), i);
            auth(member)
                .roleGrantPermission(
                    AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("large")
                        .setPerm(Permission.newBuilder().setKey(key))
                        .build());
          }
        });
  }

  private static void addUser(SmallHeapMember member, String name) {
    auth(member)
        .userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("secret").build());
  }

  private static void addRole(SmallHeapMember member, String name) {
    auth(member).roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
  }

  private static void grantRole(SmallHeapMember member, String user, String role) {
    auth(member)
        .userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  private static AuthGrpc.AuthBlockingStub auth(SmallHeapMember member) {
    return AuthGrpc.newBlockingStub(member.channel());
  }
}
