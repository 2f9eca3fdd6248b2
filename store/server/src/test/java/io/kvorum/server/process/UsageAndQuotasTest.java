package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Pages;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kvorum usage} and {@code kvorum quota}, against members in this process. */
@Tag("integration")
class UsageAndQuotasTest {
  private static final String FULL =
      "kvorum: quota exceeded: the prefix \"/a/\" is limited to 1 key";

  @TempDir Path temp;

  private static CommandRun kvorum(LoneMember member, String... arguments) {
    return CommandRun.of(
        Map.of("ETCDCTL_ENDPOINTS", member.url, "ETCDCTL_COMMAND_TIMEOUT", "50s"), arguments);
  }

  private static int featureLevel(LoneMember member) {
    return AdminGrpc.newBlockingStub(member.channel)
        .describe(DescribeRequest.getDefaultInstance())
        .getFeatureLevel();
  }

  @Test
  void usagePrintsATreeWhoseHistoryACompactionRemoves() throws Exception {
    try (LoneMember member = new LoneMember(temp, "--usage-metrics-prefixes=/r/pods/,/none/")) {
      kvorum(member, "put", "/r/pods/a", "x".repeat(100)).output();
      kvorum(member, "put", "/r/pods/a", "x".repeat(100)).output();
      kvorum(member, "put", "/r/events/ns/e", "x".repeat(500)).output();
      kvorum(member, "put", "/r/line\nbreak", "x".repeat(9)).output();
      kvorum(member, "put", "/r/s", "x").output();
      assertThat(kvorum(member, "usage", "--limit=3").output())
          .isEqualTo(
              """
              TOTAL   LIVE  HISTORY  KEYS  NAME
              810 B  691 B    119 B     4  (all keys)
              810 B  691 B    119 B     4    /r/
              525 B  525 B      0 B     1      /r/events/ns/
              238 B  119 B    119 B     1      /r/pods/
               32 B   32 B      0 B     1      /r/line\\nbreak
               15 B   15 B      0 B     1      (1 more)
              """);
      assertThat(Pages.get(member.url + "/metrics"))
          .contains(
              "kvorum_prefix_keys{prefix=\"/r/pods/\"} 1\n",
              "kvorum_prefix_live_bytes{prefix=\"/r/pods/\"} 119\n",
              "kvorum_prefix_history_bytes{prefix=\"/r/pods/\"} 119\n",
              "kvorum_prefix_keys{prefix=\"/none/\"} 0\n");
      KVGrpc.newBlockingStub(member.channel)
          .compact(CompactionRequest.newBuilder().setRevision(6).setPhysical(true).build());
      assertThat(kvorum(member, "usage", "/r/pods/", "-w", "json").output())
          .contains("\"usage\":{\"keys\":1,\"live_bytes\":119}")
          .doesNotContain("history_bytes");
      assertThat(kvorum(member, "usage", "--depth=9").error(1)).contains("between 1 and 8");
    }
  }

  @Test
  void aQuotaThatIsSetAtOneMemberHoldsAtTheOther() throws Exception {
    List<LoneMember> pair = LoneMember.pair(temp);
    try (LoneMember first = pair.getFirst();
        LoneMember second = pair.getLast()) {
      assertThat(kvorum(first, "quota", "delete", "/a/").output()).isEqualTo("0\n");
      assertThat(featureLevel(first)).isLessThan(FeatureLevel.STANDBY_AND_QUOTAS);
      assertThat(kvorum(first, "quota", "set", "/a/").error(2)).contains("--max-bytes");
      assertThat(kvorum(first, "quota", "set", "/a/", "--max-bytes=1x").error(2)).contains("100Mi");
      assertThat(kvorum(first, "quota", "set", "/a/", "--max-keys=-1").error(1))
          .contains("negative");
      kvorum(
              first,
              "--hex",
              "quota",
              "set",
              "/a/",
              "--max-keys=1",
              "--max-bytes=1.5Ki",
              "--owner=me")
          .output();
      kvorum(second, "put", "/a/1", "v").output();
      assertThat(kvorum(second, "put", "/a/2", "v").error(1)).contains(FULL);
      assertThat(kvorum(first, "quota").output())
          .isEqualTo(
              """
              USED  LIVE  MAX BYTES  KEYS  MAX KEYS  PREFIX  OWNER
              100%  15 B     1.5 kB     1         1  /a/     me
              """);
      assertThat(Pages.get(second.url + "/metrics"))
          .contains(
              "kvorum_prefix_keys{prefix=\"/a/\"} 1\n",
              "kvorum_prefix_quota_keys{prefix=\"/a/\"} 1\n",
              "kvorum_prefix_quota_bytes{prefix=\"/a/\"} 1536\n",
              "kvorum_prefix_quota_rejections_total{prefix=\"/a/\"} 1\n");
      assertThat(kvorum(second, "quota", "delete", "/a/").output()).isEqualTo("1\n");
      kvorum(first, "put", "/a/2", "v").output();
      assertThat(Pages.get(second.url + "/metrics")).doesNotContain("kvorum_prefix_");
    }
  }

  @Test
  void aUserSeesOnlyWhatItMayRead() throws Exception {
    try (LoneMember member = new LoneMember(temp, "--bcrypt-cost=4")) {
      for (String prefix : List.of("/a/", "/secret/")) {
        kvorum(member, "put", prefix + "1", "v").output();
        kvorum(member, "quota", "set", prefix, "--max-keys=1").output();
      }
      kvorum(member, "quota", "set", "/", "--max-keys=7777").output();
      enableAuth(member);
      CommandRun usage = kvorum(member, "usage", "--user=ann:ann");
      assertThat(usage.output()).contains("1  (all keys)", "/a/1").doesNotContain("secret");
      assertThat(usage.err()).contains("only the keys that you may read");
      assertThat(kvorum(member, "quota", "list", "--user=ann:ann").output())
          .contains("/a/")
          .doesNotContain("secret", "7777");
      assertThat(kvorum(member, "quota", "delete", "/a/", "--user=ann:ann").error(1))
          .contains("permission denied");
      assertThat(kvorum(member, "put", "/a/2", "v", "--user=root:root").error(1)).contains(FULL);
      kvorum(member, "quota", "set", "/a/", "--max-keys=2", "--user=root:root").output();
      assertThat(kvorum(member, "quota", "delete", "/a/", "--user=root:root").output())
          .isEqualTo("1\n");
      assertThat(kvorum(member, "usage", "--user=root:root").output()).contains("/secret/");
    }
  }

  private static void enableAuth(LoneMember member) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel);
    for (String name : List.of("root", "ann")) {
      auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
      auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    grant(auth, Permission.Type.READ, "/a");
    grant(auth, Permission.Type.WRITE, "/secret");
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static void grant(AuthGrpc.AuthBlockingStub auth, Permission.Type type, String parent) {
    Permission.Builder permission =
        Permission.newBuilder()
            .setPermType(type)
            .setKey(ByteString.copyFromUtf8(parent + "/"))
            .setRangeEnd(ByteString.copyFromUtf8(parent + "0"));
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder().setName("ann").setPerm(permission).build());
  }

  @Test
  void restoresAndAForcedNewClusterKeepQuotas() throws Exception {
    String destination = "--destination=" + temp.resolve("backups");
    try (LoneMember member = new LoneMember(temp.resolve("m"))) {
      String endpoints = "--endpoints=" + member.url;
      kvorum(member, "quota", "set", "/a/", "--max-keys=1").output();
      kvorum(member, "put", "/a/1", "v").output();
      kvorum(member, "backup", endpoints, destination).output();
      assertThat(kvorum(member, "put", "/a/2", "v").error(1)).contains(FULL);
      kvorum(member, "put", "/b/1", "v").output();
      kvorum(member, "quota", "set", "/b/", "--max-keys=5").output();
      kvorum(member, "backup", endpoints, destination, "--type=delta").output();
    }
    try (LoneMember forced = new LoneMember(temp.resolve("m"), "--force-new-cluster")) {
      assertThat(quotasOfFull(forced)).contains("/b/");
    }
    try (LoneMember latest = restore(destination, "--latest")) {
      assertThat(quotasOfFull(latest)).contains("/b/");
    }
    try (LoneMember earlier = restore(destination, "--revision=3")) {
      assertThat(quotasOfFull(earlier)).doesNotContain("/b/");
    }
  }

  private LoneMember restore(String destination, String target) throws Exception {
    Path data = temp.resolve("restored" + target);
    CommandRun.of(Map.of(), "restore", destination, target, "--name=m0", "--data-dir=" + data)
        .output();
    return new LoneMember(data);
  }

  private static String quotasOfFull(LoneMember member) throws Exception {
    assertThat(featureLevel(member)).isEqualTo(FeatureLevel.STANDBY_AND_QUOTAS);
    assertThat(kvorum(member, "put", "/a/2", "v").error(1)).contains(FULL);
    return kvorum(member, "quota", "list").output();
  }
}
