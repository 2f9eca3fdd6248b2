package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.server.offline.ImportCommand;
import io.kvorum.server.runtime.FixedAddressMembers;
import io.kvorum.server.runtime.LoneMember;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/**
 * Backups of several histories in one destination. The repositories in {@code mixed-chains} were
 * written by release 6336d31: in one the cluster was restored before the delta "mixed", in the
 * other it was founded again and given as many other keys.
 */
@Timeout(180)
class HistoryBackupTest {
  @TempDir Path temp;
  private final FixedAddressMembers address = new FixedAddressMembers();

  private JsonObject backup(BackupWorld world, int code, String id, String type) {
    return world.run(
        code, "backup", "--endpoints=" + address.clientUrl, "--id=" + id, "--type=" + type);
  }

  private static String text(JsonObject result, String field) {
    return result.get(field).getAsString();
  }

  private static void put(FixedAddressMembers.Running member, String prefix, int keys) {
    for (int i = 0; i < keys; i++) {
      BackupWorld.put(member.channel(), prefix + i, 10);
    }
  }

  /** Rewrites a manifest as an older release would have written it. */
  private static void removeHistoryId(BackupWorld world, String id) throws Exception {
    Path manifest = world.repository.resolve("backups/" + id + ".json");
    Files.writeString(
        manifest, Files.readString(manifest).replaceFirst("\\+history\\.[0-9a-f.]+", ""));
  }

  @Test
  void a_restored_or_forced_cluster_needs_a_full_backup_and_no_choice() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    JsonObject before;
    try (var member = address.start(temp.resolve("a"))) {
      before = backup(world, 0, "before", "full");
      assertThat(text(before, "historyID")).hasSize(16).isEqualTo(member.historyId());
      put(member, "old", 3);
    }
    try (var restarted = address.start(temp.resolve("a"))) {
      assertThat(restarted.historyId()).isEqualTo(text(before, "historyID"));
      assertThat(text(backup(world, 0, "delta", "delta"), "previous")).isEqualTo("before");
    }
    Path restored = temp.resolve("b");
    world.run(0, address.restore(restored, "--id=before", "--revision-bump=0"));
    JsonObject after;
    try (var member = address.start(restored)) {
      put(member, "new", 20);
      assertThat(text(backup(world, 3, "gap", "delta"), "message")).contains("was restored");
      assertThat(text(backup(world, 1, "before", "full"), "reason")).isEqualTo("InUse");
      after = backup(world, 0, "after", "full");
      assertThat(after.get("clusterID")).isEqualTo(before.get("clusterID"));
    }
    try (var forced = address.start(restored, "--force-new-cluster")) {
      assertThat(forced.historyId()).isNotIn("", text(after, "historyID"));
      backup(world, 3, "gap", "delta");
      backup(world, 0, "forced", "full");
    }
    assertThat(text(world.run(0, "verify", "--latest"), "id")).isEqualTo("forced");

    Path target = temp.resolve("c");
    assertThat(text(world.run(2, address.restore(target, "--revision=3")), "message"))
        .contains("several histories contain revision 3");
    String cluster = "--cluster=" + text(before, "historyID");
    assertThat(text(world.run(0, address.restore(target, "--revision=3", cluster)), "id"))
        .isEqualTo("delta");
  }

  @Test
  void two_foundings_with_one_cluster_id_are_two_clusters() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    BackupWorld older = new BackupWorld(temp.resolve("older"));
    BackupWorld upgraded = new BackupWorld(temp.resolve("upgraded"));
    JsonObject first;
    try (var member = address.start(temp.resolve("a"))) {
      put(member, "a", 5);
      first = backup(world, 0, "first", "full");
      for (BackupWorld withoutId : List.of(older, upgraded)) {
        backup(withoutId, 0, "full", "full");
        removeHistoryId(withoutId, "full");
      }
      put(member, "more", 2);
      assertThat(text(backup(upgraded, 0, "delta", "delta"), "previous")).isEqualTo("full");
      assertThat(text(upgraded.run(0, "verify", "--latest"), "id")).isEqualTo("delta");
    }
    try (var member = address.start(temp.resolve("b"))) {
      put(member, "b", 10);
      assertThat(text(backup(older, 3, "gap", "delta"), "message")).contains("another history");
      for (BackupWorld foreign : List.of(world, older, upgraded)) {
        long bytes = foreign.bytes();
        JsonObject refused = backup(foreign, 1, "second", "full");
        assertThat(text(refused, "reason")).isEqualTo("ForeignRepository");
        assertThat(text(refused, "message"))
            .contains(text(first, "clusterID"), member.historyId(), "--allow-shared-repository");
        assertThat(foreign.bytes()).isEqualTo(bytes);
        assertThat(foreign.repository.resolve("backups/second.json")).doesNotExist();
      }
      upgraded.environment = Map.of("KVORUM_ALLOW_SHARED_REPOSITORY", "true");
      backup(upgraded, 0, "second", "full");
      upgraded.environment = Map.of();
      // A repository that is shared already needs no permission.
      backup(upgraded, 0, "third", "full");
      world.run(
          0,
          "backup",
          "--endpoints=" + address.clientUrl,
          "--id=second",
          "--allow-shared-repository");
    }
    Path target = temp.resolve("c");
    assertThat(text(world.run(2, address.restore(target, "--latest")), "message"))
        .contains("several clusters", "--cluster", text(first, "historyID"), "second");
    assertThat(target).doesNotExist();
    String cluster = "--cluster=" + text(first, "historyID");
    world.run(1, address.restore(target, "--id=second", cluster));
    assertThat(text(world.run(0, address.restore(target, "--latest", cluster)), "id"))
        .isEqualTo("first");

    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream printed = new PrintStream(out, true, StandardCharsets.UTF_8);
    new CommandLine(new BackupListCommand(printed, printed, Map.of()))
        .execute("--destination=" + world.repository);
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains("cluster " + text(first, "clusterID") + "  history " + text(first, "historyID"));
  }

  @ParameterizedTest
  @CsvSource({"restored, before, 31", "refounded, sound, 11"})
  void a_chain_that_an_older_release_mixed_is_refused_and_its_sound_part_is_restored(
      String name, String sound, long revision) throws Exception {
    BackupWorld world = new BackupWorld(BackupWorld.copyOfMixed(name, temp));
    JsonObject mixed =
        world.run(0, "backup", "list").getAsJsonArray("backups").get(2).getAsJsonObject();
    Path target = temp.resolve("target");
    String time = "--time=" + text(mixed, "toTime");
    for (String[] command :
        List.of(
            address.restore(target, "--latest"),
            address.restore(target, "--latest", time),
            address.restore(target, "--id=mixed", "--revision=" + (revision + 1)),
            new String[] {"verify", "--id=mixed"})) {
      assertThat(text(world.run(4, command), "message")).contains("two histories");
      assertThat(target).doesNotExist();
    }
    world.run(0, "verify", "--id=" + sound);
    JsonObject restored = world.run(0, address.restore(target, "--revision=" + (revision - 1)));
    assertThat(restored.get("restoredRevision").getAsLong()).isEqualTo(revision - 1);
  }

  @Test
  void checksums_alone_refuse_what_the_manifests_show_and_warn_of_the_rest() throws Exception {
    new BackupWorld(BackupWorld.copyOfMixed("restored", temp))
        .run(4, "verify", "--latest", "--checksums-only");
    BackupWorld refounded = new BackupWorld(BackupWorld.copyOfMixed("refounded", temp));
    refounded.run(0, "verify", "--latest", "--checksums-only");
    assertThat(refounded.err()).contains("deltas without a history id");
  }

  @Test
  void a_failed_first_run_does_not_decide_against_encryption() throws Exception {
    Path key = Files.writeString(temp.resolve("key"), "ab".repeat(32));
    BackupWorld plain = new BackupWorld(temp.resolve("repository"), "--user=root:wrong");
    BackupWorld encrypted =
        new BackupWorld(plain.repository, "--user=root:se:cret", "--encryption-key-file=" + key);
    try (var member = address.start(temp.resolve("a"))) {
      var auth = AuthGrpc.newBlockingStub(member.channel());
      auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("se:cret").build());
      auth.userGrantRole(
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
      auth.authEnable(AuthEnableRequest.getDefaultInstance());
      assertThat(text(backup(plain, 1, "first", "full"), "message")).contains("authentication");
      backup(encrypted, 0, "first", "full");
      assertThat(text(backup(plain, 1, "second", "full"), "reason")).isEqualTo("WrongKey");
    }
  }

  @Test
  void an_import_begins_another_history() throws Exception {
    Path file = temp.resolve("snapshot.db");
    String exported;
    try (var member = address.start(temp.resolve("a"));
        OutputStream out = Files.newOutputStream(file)) {
      exported = member.historyId();
      var parts =
          MaintenanceGrpc.newBlockingStub(member.channel())
              .snapshot(SnapshotRequest.getDefaultInstance());
      while (parts.hasNext()) {
        parts.next().getBlob().writeTo(out);
      }
    }
    PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream());
    CommandLine command = new CommandLine(new ImportCommand(nowhere, nowhere, Map.of()));
    assertThat(command.execute(file.toString(), "--data-dir=" + temp.resolve("b"), "--name=m0"))
        .isZero();
    try (var member = address.start(temp.resolve("b"))) {
      assertThat(member.historyId()).hasSize(16).isNotEqualTo(exported);
    }
  }

  @Test
  void all_members_serve_with_the_same_history_id() throws Exception {
    List<LoneMember> members = LoneMember.three(temp);
    try {
      List<String> ids =
          members.stream()
              .map(member -> AdminGrpc.newBlockingStub(member.channel))
              .map(admin -> admin.describe(DescribeRequest.getDefaultInstance()).getHistoryId())
              .toList();
      assertThat(ids.getFirst()).hasSize(16);
      assertThat(ids).containsOnly(ids.getFirst());
    } finally {
      for (LoneMember member : members) {
        member.close();
      }
    }
  }
}
