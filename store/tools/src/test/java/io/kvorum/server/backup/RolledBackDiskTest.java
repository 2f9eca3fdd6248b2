package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DefragmentRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.Directories;
import io.kvorum.server.runtime.FixedAddressMembers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backups of a member whose disk was rolled back or cloned, which keeps its history id. Release
 * d7a6619 wrote the repository {@code rolled-back}: the backup "full" has old1 to old3, and the
 * delta "mixed" is from an earlier copy of the disk that was given new1 to new9.
 */
@Tag("integration")
class RolledBackDiskTest {
  @TempDir Path temp;
  private final FixedAddressMembers address = new FixedAddressMembers();
  private BackupWorld world;
  private int restores;

  @BeforeEach
  void createWorld() {
    world = new BackupWorld(temp.resolve("repository"));
  }

  private JsonObject backup(int code, String id, String type) {
    return world.run(
        code, "backup", "--endpoints=" + address.clientUrl, "--id=" + id, "--type=" + type);
  }

  private JsonObject restore(int code, String... target) {
    return world.run(code, address.restore(temp.resolve("restored" + restores++), target));
  }

  /** Makes the directories a and b, which are equal and at revision 2. */
  private void cloneDisk() throws Exception {
    Path original = temp.resolve("a");
    try (var member = address.start(original)) {
      put(member, "shared", 1);
    }
    Directories.copy(original, temp.resolve("b"));
  }

  private static void put(FixedAddressMembers.Running member, String prefix, int keys) {
    for (int i = 0; i < keys; i++) {
      BackupWorld.put(member.channel(), prefix + i, 10);
    }
  }

  @Test
  void aCloneNeedsAChainOfItsOwnAndARestoreDoesNotGuessBetweenTheTwo() throws Exception {
    cloneDisk();
    long oldHash;
    long newHash;
    String oldTime;
    try (var member = address.start(temp.resolve("a"))) {
      put(member, "old", 3);
      put(member, "same", 1);
      oldHash = BackupWorld.hash(member.channel(), 4);
      oldTime = "--time=" + backup(0, "old", "full").get("toTime").getAsString();
    }
    String afterOld = "--time=" + Instant.now();
    try (var member = address.start(temp.resolve("b"))) {
      put(member, "new", 3);
      put(member, "same", 6);
      newHash = BackupWorld.hash(member.channel(), 4);
      assertThat(backup(3, "gap", "delta").toString()).contains("rolled back or cloned");
      backup(0, "new", "full");
    }
    assertThat(restore(2, "--revision=4").toString()).contains("backups new and old", "--id");
    assertThat(restore(2, afterOld).toString()).contains("backups new and old", "--id");
    assertThat(restore(2, oldTime).toString()).contains("backups new and old", "--id");
    assertThat(restore(0, "--revision=4", "--id=old").get("contentHash").getAsLong())
        .isEqualTo(oldHash);
    assertThat(restore(0, "--revision=4", "--id=new").get("contentHash").getAsLong())
        .isEqualTo(newHash);
    restore(0, "--revision=2");
    restore(0, "--revision=9");
  }

  @Test
  void theBackupsAfterARollbackAreTheNewestAlthoughTheirLogIsShorter() throws Exception {
    cloneDisk();
    try (var member = address.start(temp.resolve("a"))) {
      put(member, "old", 30);
      backup(0, "old", "full");
    }
    try (var member = address.start(temp.resolve("b"))) {
      put(member, "new", 1);
      // The proxy forwards no linearizable read, so this member might only lag.
      try (BackupProxy lagging = new BackupProxy(member.channel(), _ -> {})) {
        world.run(0, "backup", "--endpoints=" + lagging.url());
      }
      assertThat(restore(0, "--latest").get("id").getAsString()).isEqualTo("old");
      assertThat(backup(0, "new", "full").get("version").getAsString()).doesNotContain("timeline");
      backup(0, "newer", "full");
      assertThat(backup(0, "delta", "delta").get("previous").getAsString()).isEqualTo("newer");
    }
    assertThat(restore(0, "--latest").get("id").getAsString()).isEqualTo("delta");
  }

  @Test
  void overlappingChainsOfOneDiskNeedNoChoice() throws Exception {
    try (var member = address.start(temp.resolve("a"))) {
      put(member, "a", 3);
      String time = backup(0, "first", "full").get("toTime").getAsString();
      put(member, "b", 3);
      backup(0, "second", "full");
      restore(0, "--revision=3");
      restore(0, "--time=" + time);
    }
  }

  @Test
  void aBackupWithoutLogEntriesIsContinuedOnlyByItsOwnDisk() throws Exception {
    cloneDisk();
    try (var member = address.start(temp.resolve("a"))) {
      put(member, "old", 3);
      // A new leader logs entries of its own for a while.
      Await.until(
          "a backup ends at the checkpoint",
          () -> {
            world = new BackupWorld(Files.createTempDirectory(temp, "repository"));
            checkpoint(member);
            backup(0, "old", "full");
            return world.files("log").isEmpty();
          });
    }
    try (var member = address.start(temp.resolve("b"))) {
      put(member, "new", 9);
      backup(3, "gap", "delta");
    }
    try (var _ = address.start(temp.resolve("a"))) {
      backup(0, "delta", "delta");
    }
  }

  @Test
  void aMemberKeepsTheEntriesThatTheNextDeltaCompares() throws Exception {
    try (var member = address.start(temp.resolve("a"), "--snapshot-catchup-entries=1")) {
      put(member, "a", 3);
      backup(0, "full", "full");
      put(member, "b", 9);
      checkpoint(member);
      backup(0, "delta", "delta");
    }
  }

  private static void checkpoint(FixedAddressMembers.Running member) {
    long revision = BackupWorld.put(member.channel(), "shared0", 10);
    KVGrpc.newBlockingStub(member.channel())
        .compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    MaintenanceGrpc.newBlockingStub(member.channel())
        .defragment(DefragmentRequest.getDefaultInstance());
  }

  @Test
  void aChainThatWasMixedUnderOneHistoryIdIsRefusedFromTheMixedDeltaOn() throws Exception {
    world = new BackupWorld(BackupWorld.copyOfMixed("rolled-back", temp));
    for (int revision = 2; revision <= 10; revision++) {
      restore(revision <= 4 ? 0 : 4, "--revision=" + revision);
    }
    JsonObject mixed =
        world.run(0, "backup", "list").getAsJsonArray("backups").get(1).getAsJsonObject();
    restore(4, "--time=" + mixed.get("toTime").getAsString());
    assertThat(world.run(4, "verify", "--latest").toString()).contains("two histories");
    world.run(0, "verify", "--id=full");
  }
}
