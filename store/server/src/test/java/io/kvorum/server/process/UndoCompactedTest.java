package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.base.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads revisions that the cluster has compacted. */
@Tag("integration")
class UndoCompactedTest {
  @TempDir Path temp;
  private UndoWorld world;
  private String fromBackup;

  @BeforeEach
  void start() throws Exception {
    world = new UndoWorld(temp.resolve("member"));
    fromBackup = " --from-backup=" + temp.resolve("backups");
  }

  @AfterEach
  void stop() throws Exception {
    world.close();
  }

  private void backUp(String type) throws Exception {
    world.run("backup --type=" + type + " --destination=" + temp.resolve("backups")).output();
  }

  /** Leaves a new history with a checkpoint of all revisions, and without their WAL. */
  private void reimport() throws Exception {
    stop();
    Path old = Files.move(temp.resolve("member"), temp.resolve("old"));
    world.run("export " + old + " " + temp.resolve("db")).output();
    world
        .run(
            "import "
                + temp.resolve("db")
                + " --bump-revision=0 --data-dir="
                + temp.resolve("member"))
        .output();
    start();
  }

  private long putAndDelete(String value) {
    long revision = world.put("k", value);
    world.delete("k");
    return revision;
  }

  private void assertRestores(String flags, String value) throws Exception {
    world.runPrinted(world.run("undo k" + flags).output()).output();
    assertThat(world.values("k", 0)).containsEntry("k", value);
  }

  private List<Long> listed(String arguments) throws Exception {
    return world
        .run("history " + arguments)
        .output()
        .lines()
        .skip(1)
        .map(line -> Long.valueOf(line.substring(0, 8).strip()))
        .toList();
  }

  @Test
  void everyRevisionFromInsideTheOldestBackupToNowCanBeRead() throws Exception {
    long inside = putAndDelete("checkpoint");
    reimport();
    backUp("full");
    long delta = putAndDelete("delta");
    world.compact();
    backUp("delta");
    backUp("full");
    long wal = putAndDelete("wal");
    world.compact();
    long live = putAndDelete("live");

    assertRestores(fromBackup + " --rev=" + inside, "checkpoint");
    assertRestores(fromBackup + " --rev=" + delta, "delta");
    assertRestores(fromBackup + " --rev=" + wal, "wal");
    assertRestores(fromBackup + " --rev=" + live, "live");
    assertThat(listed(" --prefix" + fromBackup))
        .isEqualTo(LongStream.rangeClosed(2, live + 5).boxed().toList());
  }

  /** Backs up a write of k and some others as "abandoned", and then rolls the disk back. */
  private long abandon(int others) throws Exception {
    world.put("k", "first");
    stop();
    try (var files = Files.walk(temp.resolve("member"))) {
      for (Path file : files.toList()) {
        Path copy = temp.resolve("copy").resolve(temp.resolve("member").relativize(file));
        Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
    start();
    long revision = world.put("k", "abandoned");
    IntStream.range(0, others).forEach(_ -> world.put("other", ""));
    world.run("backup --id=abandoned --destination=" + temp.resolve("backups")).output();
    stop();
    Files.move(temp.resolve("member"), temp.resolve("discarded"));
    Files.move(temp.resolve("copy"), temp.resolve("member"));
    start();
    return revision;
  }

  @Test
  void aRevisionThatOnlyAnAbandonedChainHasComesFromTheWal() throws Exception {
    long reused = abandon(20);
    backUp("full");
    assertThat(putAndDelete("live")).isEqualTo(reused);
    world.compact();

    assertThat(world.run("history k" + fromBackup).output())
        .contains("first", "live")
        .doesNotContain("abandoned");
    assertRestores(fromBackup + " --rev=" + reused, "live");
    assertRestores(fromBackup + " --id=abandoned --rev=" + reused, "abandoned");
  }

  @Test
  void anAbandonedChainIsLeftOutAlthoughTheNewOneHasOvertakenIt() throws Exception {
    long reused = abandon(0);
    long later = System.currentTimeMillis() + 2_100;
    Await.until("a clearly later second", 30, () -> System.currentTimeMillis() > later);
    putAndDelete("live");
    world.compact();
    // A backup begins at the last checkpoint, and a stop writes one after the compaction.
    stop();
    start();
    backUp("full");

    CommandRun history = world.run("history k" + fromBackup);
    assertThat(history.output()).doesNotContain("abandoned");
    assertThat(history.error(0)).contains("rollback", "--id");
    assertThat(world.run("undo k --apply --rev=" + reused + fromBackup).error(1))
        .contains("rollback");
    assertThat(world.values("k", 0)).isEmpty();
  }

  @Test
  void theTimesOfARolledBackClusterAreNotLookedUpInItsOldBackup() throws Exception {
    abandon(20);
    world.put("k", "live");
    long second = System.currentTimeMillis() / 1_000 + 1;
    Await.until("the next second", 30, () -> System.currentTimeMillis() / 1_000 >= second);
    world.delete("k");
    world.compact();

    assertThat(world.run("undo k --apply --time=" + second + fromBackup).error(1))
        .contains("rollback");
    assertThat(world.values("k", 0)).isEmpty();
    assertThat(world.run("undo k" + fromBackup).error(1)).contains("abandoned", "--id");
    assertRestores(fromBackup + " --id=abandoned", "abandoned");
  }

  @Test
  void aTimeAfterTheLastBackupNeedsNoNewBackup() throws Exception {
    backUp("full");
    world.put("k", "good");
    long second = System.currentTimeMillis() / 1_000 + 1;
    Await.until("the next second", 30, () -> System.currentTimeMillis() / 1_000 >= second);
    world.delete("k");
    world.compact();
    assertRestores(fromBackup + " --time=" + second, "good");
  }

  @Test
  void theWalServesWithoutAnyBackup() throws Exception {
    long good = putAndDelete("good");
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < 128; i++) {
      txn.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8("many/" + i));
    }
    world.kv.txn(txn.build());
    world.compact();
    assertThat(world.run("undo k --rev=" + good).error(1)).contains("--rev=6 (2", "--from-wal");
    assertThat(listed("many/ --prefix --from-wal")).hasSize(128).containsOnly(4L);
    assertRestores(" --from-wal --rev=" + good, "good");
  }

  @Test
  void aRevisionThatNothingHasIsRefusedWithTheNearestOne() throws Exception {
    long lost = putAndDelete("lost");
    world.compact();
    putAndDelete("kept");
    reimport();
    backUp("full");
    for (String source : List.of(fromBackup, " --from-wal")) {
      assertThat(world.run("undo k --rev=" + lost + source).error(1)).contains("read: --rev=5");
      assertThat(world.run("history k" + source).error(0)).contains("revisions 1 to 4");
      assertThat(listed("k" + source)).containsExactly(6L, 7L);
    }
  }

  @Test
  void theBackupsOfAnotherHistoryAreNotJoinedWithThisOne() throws Exception {
    world.put("k", "old");
    backUp("full");
    reimport();
    long later = putAndDelete("new");
    CommandRun preview = world.run("undo k" + fromBackup);
    assertThat(preview.error(0)).contains("another cluster or history");
    assertThat(preview.out()).doesNotContain("time unknown");
    assertThat(world.run("undo k --rev=" + later + fromBackup).error(1)).contains("read: --rev=2");
    assertThat(listed("k" + fromBackup)).containsExactly(2L);
  }

  @Test
  void anInterruptedRunFromABackupFindsItsSavedChanges() throws Exception {
    world.put("p/a", "1");
    world.put("p/b", "2");
    backUp("full");
    world.delete("p/");
    world.interveneOnce(txn -> {
      world.kv.txn(txn);
      throw Status.ABORTED.asRuntimeException();
    });
    String undo = "undo p/ --prefix --apply --max-txn-ops=1" + fromBackup;
    world.run(undo).error(1);
    world.compact();
    assertThat(world.run(undo).error(0)).contains("continuing");
    assertThat(world.values("p/", 0)).hasToString("{p/a=1, p/b=2}");
    assertThat(temp.toFile().list()).containsOnly("member", "backups");
  }

  @Test
  void aClusterWhoseIdBeginsWithZeroRecognizesItsBackups() throws Exception {
    stop();
    // The id depends on this URL, which a single member never dials.
    String peer = "http://127.0.0.1:24731";
    world =
        new UndoWorld(
            temp.resolve("zero"),
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=m0=" + peer);
    assertThat(world.delete("none").getHeader().getClusterId() >>> 60).isZero();
    backUp("full");
    long good = putAndDelete("good");
    world.compact();
    assertRestores(fromBackup + " --rev=" + good, "good");
  }
}
