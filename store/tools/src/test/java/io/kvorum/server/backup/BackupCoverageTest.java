package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.grpc.Status;
import io.kvorum.protocol.v1.BackupBeginResponse;
import io.kvorum.protocol.v1.BackupLogChunk;
import io.kvorum.server.backup.repository.BackupFailPoints;
import io.kvorum.server.base.Await;
import io.kvorum.server.duty.FastClock;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Chains join each other, and the log decides which one is the newest. */
@Tag("integration")
class BackupCoverageTest {
  @TempDir Path temp;
  private BackupWorld world;
  private LoneMember member;
  private Instant now = Instant.parse("2020-01-01T12:00:00Z");
  private int restores;

  @BeforeEach
  void start() throws Exception {
    world = new BackupWorld(temp.resolve("repository"));
    member = new LoneMember(temp.resolve("data"), "--snapshot-catchup-entries=1");
    put();
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  private long put() {
    return BackupWorld.put(member.channel, "k", 10);
  }

  @Test
  void aSecondBackupWithinOneSecondHasTheWriteBetweenThem() {
    world.clock = InstantSource.fixed(Instant.now());
    world.run(0, "backup", "--endpoints=" + member.url);
    long written = put();

    JsonObject second = world.run(0, "backup", "--endpoints=" + member.url);

    assertThat(second.get("toRevision").getAsLong()).isEqualTo(written);
  }

  @Test
  void aRepeatedRestoreOfTheLatestBackupFailsOnceThereIsANewerOne() {
    String[] restore = {"restore", "--latest", "--data-dir=" + temp.resolve("restored")};
    world.run(0, "backup", "--endpoints=" + member.url, "--id=monday");
    world.run(0, restore);
    world.run(0, restore);
    put();
    world.run(0, "backup", "--endpoints=" + member.url, "--id=tuesday", "--type=delta");

    world.run(1, restore);
    assertThat(world.err()).contains("from backup monday, but the latest is now tuesday");

    world.environment = Map.of("KVORUM_RESTORE_ONCE", "true");
    assertThat(world.run(0, restore).get("id").getAsString()).isEqualTo("monday");
  }

  /** Returns a revision that lies before the checkpoint that a restart makes. */
  private long checkpoint() throws Exception {
    long revision = put();
    put();
    member.close();
    member = new LoneMember(temp.resolve("data"), "--snapshot-catchup-entries=1");
    return revision;
  }

  private JsonObject backup(String id, String type) {
    return world.run(0, "backup", "--endpoints=" + member.url, "--id=" + id, "--type=" + type);
  }

  private JsonObject runAfter(int days) {
    now = now.plus(Duration.ofDays(days)).plusSeconds(1);
    world.clock = () -> now;
    return world.run(
        0, "backup", "run", "--endpoints=" + member.url, "--keep-last=3", "--verify-every=0");
  }

  private JsonObject restore(String target) {
    return world.run(0, "restore", target, "--data-dir=" + temp.resolve("restored" + restores++));
  }

  private List<JsonElement> listed(String field) {
    return listed(0, field);
  }

  private List<JsonElement> listed(int code, String field) {
    return world.run(code, "backup", "list").getAsJsonArray("backups").asList().stream()
        .map(entry -> entry.getAsJsonObject().get(field))
        .toList();
  }

  @Test
  void theTimerClosesAChainAndPrunesItWithItsClosingDelta() throws Exception {
    runAfter(0);
    long between = checkpoint();
    JsonObject full = runAfter(1);
    assertThat(restore("--revision=" + between).get("id")).isEqualTo(full.get("closingDelta"));
    assertThat(restore("--latest").get("id")).isEqualTo(full.get("id"));
    assertThat(runAfter(0).get("previous")).isEqualTo(full.get("id"));
    assertThat(listed("hole")).containsOnlyNulls();
    runAfter(1);
    runAfter(1);
    assertThat(listed("id")).startsWith(full.get("id"));
  }

  @Test
  void aFullBackupByHandClosesAChainOnlyIfDeltasAreInUse() throws Exception {
    backup("a", "full");
    checkpoint();
    assertThat(backup("b", "full").keySet()).doesNotContain("closingDelta", "hole");
    backup("c", "delta");
    checkpoint();
    Instant between = Instant.now();
    checkpoint();
    JsonElement closing = backup("d", "full").get("closingDelta");
    assertThat(restore("--time=" + between).get("id")).isEqualTo(closing);
    assertThat(backup("d", "full").get("closingDelta")).isEqualTo(closing);
    // An older operator knows no closing deltas, and deletes without --cascade.
    world.run(1, "backup", "delete", "--id=b");
    assertThat(world.run(0, "backup", "delete", "--id=c").getAsJsonArray("deleted"))
        .hasSize(2)
        .contains(closing);
  }

  @Test
  void aFullBackupThatIsInterruptedAfterClosingLeavesNoHole() throws Exception {
    world.environment = Map.of("KVORUM_BACKUP_CLOSE_CHAIN", "true");
    backup("a", "full");
    long first = checkpoint();
    world.failPoint =
        point -> {
          if (point.equals(BackupFailPoints.AFTER_PUBLISH)) {
            throw new IllegalStateException("killed");
          }
        };
    world.run(1, "backup", "--endpoints=" + member.url, "--id=b");
    world.failPoint = _ -> {};
    long second = checkpoint();
    assertThat(backup("b", "full").has("hole")).isFalse();
    restore("--revision=" + first);
    restore("--revision=" + second);
  }

  @Test
  void withoutTheLogTheBackupSucceedsAndShowsTheHole() throws Exception {
    backup("a", "full");
    JsonObject last = backup("b", "delta");
    checkpoint();
    JsonObject full = fullWithoutOldLog(3, "");
    assertThat(world.err()).contains("no backup covers");
    assertThat(full.get("holeFromRevision")).isEqualTo(last.get("toRevision"));
    assertThat(full.get("holeToRevision")).isEqualTo(full.get("fromRevision"));
    assertThat(full.get("ok").getAsBoolean()).isTrue();
    assertThat(listed(3, "hole")).containsExactly(null, null, full.get("hole"));
    world.environment = Map.of("KVORUM_BACKUP_WARN_ONLY", "true");
    assertThat(listed(0, "hole")).containsExactly(null, null, full.get("hole"));
  }

  @Test
  void anotherMemberClosesTheChainIfTheFirstLacksTheLog() throws Exception {
    backup("a", "full");
    backup("b", "delta");
    long between = checkpoint();
    JsonObject full = fullWithoutOldLog(0, "," + member.url);
    assertThat(restore("--revision=" + between).get("id")).isEqualTo(full.get("closingDelta"));
    assertThat(backup("d", "delta").get("previous")).isEqualTo(full.get("id"));
  }

  /** The first endpoint has no log before its checkpoint. */
  private JsonObject fullWithoutOldLog(int code, String otherEndpoints) throws IOException {
    AtomicLong checkpoint = new AtomicLong();
    try (BackupProxy proxy =
        new BackupProxy(
            member.channel,
            response -> {
              if (response instanceof BackupBeginResponse begun) {
                checkpoint.compareAndSet(0, begun.getCheckpointIndex());
              } else if (response instanceof BackupLogChunk log
                  && log.getEntries(0).getIndex() < checkpoint.get()) {
                throw Status.OUT_OF_RANGE.withDescription("compacted").asRuntimeException();
              }
            })) {
      return world.run(code, "backup", "--endpoints=" + proxy.url() + otherEndpoints);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {365, -365})
  void oneRunUnderAWrongClockIsNeitherTheNewestNorKeptForEver(int days) throws Exception {
    JsonObject first = runAfter(0);
    checkpoint();
    JsonObject wrong = runAfter(days);
    assertThat(restore("--latest").get("id")).isEqualTo(wrong.get("id"));
    checkpoint();
    JsonObject corrected = runAfter(-days);
    put();
    JsonObject delta = runAfter(0);
    assertThat(delta.get("previous")).isEqualTo(corrected.get("id"));
    assertThat(restore("--latest").get("id")).isEqualTo(delta.get("id"));
    assertThat(listed("id")).containsSubsequence(first.get("id"), wrong.get("id"), delta.get("id"));
    for (int day = 0; day < 3; day++) {
      put();
      runAfter(1);
    }
    assertThat(listed("id")).doesNotContain(wrong.get("id"));
  }

  @Test
  void anIdleClusterTakesOnlyOneFullBackupAfterAWrongClock() {
    runAfter(365);
    JsonObject corrected = runAfter(-365);
    assertThat(runAfter(0).get("previous")).isEqualTo(corrected.get("id"));
  }

  @Test
  void theListOfChainsOmitsTheOlderDeltas() {
    for (String chain : List.of("a", "b")) {
      backup(chain, "full");
      for (int i = 0; i < (chain.equals("a") ? 3 : 33); i++) {
        backup(chain + i, "delta");
      }
    }
    world.environment = Map.of("KVORUM_BACKUP_LIST_CHAINS", "true");
    assertThat(listed("id"))
        .map(JsonElement::getAsString)
        .hasSize(35)
        .startsWith("a", "a2", "b", "b1");
    assertThat(listed("full").getLast().getAsString()).isEqualTo("b");
    world.environment =
        Map.of("KVORUM_BACKUP_LIST_CHAINS", "true", "KVORUM_BACKUP_LIST_INCLUDE", "x,a0");
    assertThat(listed("id")).map(JsonElement::getAsString).startsWith("a", "a0", "a2");
  }

  @Test
  void aCascadeWithAPrefixSparesAChainWithAnotherDelta() throws Exception {
    backup("a", "full");
    backup("own-1", "delta");
    backup("users", "delta");
    world.environment = Map.of("KVORUM_BACKUP_CASCADE_PREFIX", "other-,own-");
    assertThat(world.run(1, "backup", "delete", "--id=a", "--cascade").toString())
        .contains("InUse", "users")
        .doesNotContain("own-1");
    world.run(0, "backup", "delete", "--id=users");
    checkpoint();
    backup("b", "full");
    assertThat(world.run(0, "backup", "delete", "--id=a", "--cascade").getAsJsonArray("deleted"))
        .hasSize(3);
  }

  @Test
  void aCheckpointFromAClockThatWasBehindClaimsNoEarlierTimes() throws Exception {
    FastClock clock = new FastClock();
    world.clock = clock;
    try (AgeingCluster cluster = new AgeingCluster(temp, clock, 1)) {
      cluster.start();
      var node = cluster.nodes.getFirst();
      world.run(0, "backup", "--endpoints=" + node.url, "--id=a");
      Instant beforeWrite = clock.instant().plus(Duration.ofHours(1));
      clock.jump(Duration.ofDays(-365));
      Await.accepted(60, () -> BackupWorld.put(node.channel, "k", 10));
      node.stop();
      clock.jump(Duration.ofDays(366));
      cluster.startStopped();
      Await.accepted(60, () -> BackupWorld.put(node.channel, "k", 10));
      world.run(0, "backup", "--endpoints=" + node.url, "--id=b");

      JsonObject refused =
          world.run(
              1, "restore", "--time=" + beforeWrite, "--data-dir=" + temp.resolve("restored"));
      assertThat(refused.get("reason").getAsString()).isEqualTo("NotFound");
      assertThat(restore("--latest").get("id").getAsString()).isEqualTo("b");
    }
  }
}
