package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.PermissionWorld;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests backups of a cluster whose auth tokens expire or are invalidated while the backup runs. */
@Tag("integration")
class BackupTokensTest {
  private static final long DEADLINE_SECONDS = 30;

  @TempDir Path temp;

  /**
   * Starts a member with users and a segment in its checkpoint. Its tokens are valid for at most
   * two seconds.
   */
  private LoneMember secured() throws Exception {
    Path data = temp.resolve("source");
    try (LoneMember member = new LoneMember(data)) {
      BackupWorld.put(member.channel, "a", 1_000);
    }
    Path secret =
        Files.writeString(temp.resolve("secret"), "a secret of more than thirty-two bytes");
    LoneMember member =
        new LoneMember(data, "--auth-token=jwt,priv-key=" + secret + ",sign-method=HS256,ttl=2s");
    BackupWorld.put(member.channel, "b", 1_000);
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel);
    auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("secret").build());
    auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    return member;
  }

  private static String token(LoneMember member) {
    return AuthGrpc.newBlockingStub(member.channel)
        .authenticate(
            AuthenticateRequest.newBuilder().setName("root").setPassword("secret").build())
        .getToken();
  }

  /** Waits until all tokens that were issued so far have expired. */
  private static void awaitEndOfTokens(LoneMember member) {
    var admin =
        AdminGrpc.newBlockingStub(member.channel)
            .withInterceptors(PermissionWorld.token(token(member)))
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    try {
      while (true) {
        admin.describe(DescribeRequest.getDefaultInstance());
        Thread.sleep(20);
      }
    } catch (StatusRuntimeException refused) {
      assertThat(refused.getStatus().getDescription()).isEqualTo("etcdserver: invalid auth token");
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private JsonObject backup(BackupWorld world, LoneMember member, String id, String type)
      throws Exception {
    Path password = Files.writeString(temp.resolve("password"), "secret\n");
    return world.run(
        0,
        "backup",
        "--endpoints=" + member.url,
        "--id=" + id,
        "--type=" + type,
        "--user=root",
        "--password-file=" + password);
  }

  @Test
  void a_backup_outlives_its_tokens_and_a_change_of_users() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    try (LoneMember member = secured()) {
      world.failPoint =
          point -> {
            if (List.of("backup.run.segment-kept", "backup.repository.after-publish")
                .contains(point)) {
              awaitEndOfTokens(member);
            } else if (point.equals("backup.run.log-kept")) {
              AuthGrpc.newBlockingStub(member.channel)
                  .withInterceptors(PermissionWorld.token(token(member)))
                  .userAdd(
                      AuthUserAddRequest.newBuilder().setName("bob").setPassword("bob").build());
            }
          };
      JsonObject full = backup(world, member, "full", "full");
      assertThat(full.get("contentHash").getAsLong()).isNotZero();
      assertThat(world.err()).doesNotContain("warning");
    }
    assertThat(temp.resolve("source/member/chains"))
        .as("the last call, too, was made: the log is kept for the next delta")
        .isNotEmptyFile();
  }

  @Test
  void a_log_that_is_not_kept_for_the_next_delta_is_told() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    LoneMember member = secured();
    try {
      world.failPoint =
          point -> {
            if (point.equals("backup.repository.after-publish")) {
              stop(member);
            }
          };
      backup(world, member, "full", "full");
      assertThat(world.err())
          .contains(
              "warning: backup full is complete, but "
                  + member.url
                  + " was not told to keep its log for the next delta");
    } finally {
      member.close();
    }
  }

  private static void stop(LoneMember member) {
    try {
      member.close();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }
}
