package io.kvorum.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.server.backup.AgeingCluster.Node;
import io.kvorum.server.base.Await;
import io.kvorum.server.cli.ClientCommand;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.duty.FastClock;
import io.kvorum.server.undo.HistoryCommand;
import io.kvorum.server.undo.UndoCommand;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restores to a time after a backup whose member and command shared a wrong clock. */
@Tag("integration")
class WrongClockBackupTest {
  private static final Duration YEAR = Duration.ofDays(365);
  private final FastClock clock = new FastClock();
  @TempDir private Path temp;
  private BackupWorld world;
  private AgeingCluster cluster;
  private Node node;
  private int restores;

  /** A revision, and a time at which it was the newest. */
  private record Write(long revision, Instant time) {}

  @BeforeEach
  void start() throws Exception {
    world = new BackupWorld(temp.resolve("repository"));
    world.clock = clock;
    cluster = new AgeingCluster(temp, clock, 1);
    cluster.start();
    node = cluster.nodes.getFirst();
    write();
    backup("first", "full");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Write write() throws InterruptedException {
    clock.jump(Duration.ofHours(1));
    Await.accepted(60, () -> BackupWorld.put(node.channel, "k", 10));
    clock.jump(Duration.ofHours(1));
    return new Write(node.describe().getHeader().getRevision(), clock.instant().minusSeconds(600));
  }

  private void checkpoint() throws Exception {
    node.stop();
    cluster.startStopped();
  }

  private JsonObject backup(String id, String type) {
    return world.run(0, "backup", "--endpoints=" + node.url, "--id=" + id, "--type=" + type);
  }

  private JsonObject restore(int code, Instant time) {
    return world.run(
        code, "restore", "--time=" + time, "--data-dir=" + temp.resolve("r" + restores++));
  }

  private void assertRestores(Write write) {
    assertThat(restore(0, write.time).get("restoredRevision").getAsLong())
        .isEqualTo(write.revision);
  }

  @ParameterizedTest
  @CsvSource({"full, true", "delta, false"})
  void theBackupsAfterAClockThatWasAheadHaveTheRightTimes(String type, boolean checkpoint)
      throws Exception {
    Write before = write();
    write();
    backup("before", "delta");
    clock.jump(YEAR);
    Write misdated = write();
    if (checkpoint) {
      checkpoint();
    }
    backup("ahead", type);
    clock.jump(YEAR.negated());
    backup("corrected", "delta");
    Write after = write();
    write();
    JsonObject last = backup("last", "delta");

    assertThat(world.misdated()).contains("ahead").doesNotContain("first", "before", "last");
    assertRestores(after);
    assertRestores(before);
    restore(2, misdated.time.minus(YEAR));
    restore(2, write().time);
    assertThat(last.get("type").getAsString()).isEqualTo("delta");
    assertThat(Instant.parse(last.get("toTime").getAsString())).isBefore(clock.instant());
  }

  @Test
  void aDeltaUnderAClockThatIsBehindLosesNoTime() throws Exception {
    write();
    backup("second", "delta");
    Write before = write();
    clock.jump(YEAR.negated());
    backup("behind", "delta");
    clock.jump(YEAR);
    Write after = write();
    backup("last", "delta");
    assertRestores(before);
    assertRestores(after);
  }

  @Test
  void aFullBackupUnderAClockThatWasBehindClaimsNoEarlierTimes() throws Exception {
    Write covered = write();
    backup("second", "full");
    Write inHole = write();
    clock.jump(YEAR.negated());
    write();
    checkpoint();
    backup("behind", "full");
    clock.jump(YEAR);
    Write after = write();
    backup("last", "delta");

    assertThat(restore(2, inHole.time).get("message").getAsString())
        .contains("revisions 3 to 3 or 5 to 5 with");
    assertRestores(covered);
    assertRestores(after);
    world.run(0, "backup", "delete", "--id=first");
    world.run(0, "backup", "delete", "--id=second");
    restore(1, covered.time);
    restore(2, inHole.time);
  }

  @Test
  void aChainThatAWrongClockHasStretchedIsNoForkOfEarlierOnes() throws Exception {
    // These backups are too close together to show which clock is wrong.
    BackupWorld.put(node.channel, "k", 10);
    var covered =
        new Write(node.describe().getHeader().getRevision(), clock.instant().plusSeconds(60));
    clock.jump(Duration.ofMinutes(5));
    BackupWorld.put(node.channel, "k", 10);
    backup("second", "delta");
    checkpoint();
    Await.accepted(60, () -> BackupWorld.put(node.channel, "k", 10));
    backup("third", "full");
    clock.jump(YEAR.negated());
    write();
    checkpoint();
    write();
    backup("behind", "full");
    clock.jump(YEAR);
    write();
    backup("last", "delta");
    assertRestores(covered);
    assertThat(world.misdated()).contains("behind", "last").doesNotContain("first", "second");
  }

  @ParameterizedTest
  @CsvSource({"delta, false", "full, true"})
  void theTimesBeforeWritesFromAClockThatWasBehindAreRestored(String type, boolean checkpoint)
      throws Exception {
    write();
    backup("second", "delta");
    Write before = write();
    Write ambiguous = write();
    clock.jump(YEAR.negated());
    write();
    if (checkpoint) {
      checkpoint();
      write();
    }
    backup("behind", type);
    assertRestores(before);
    clock.jump(YEAR);
    write();
    backup("last", "delta");
    assertRestores(before);
    restore(2, ambiguous.time);
  }

  @Test
  void anIdleClusterTakesOnlyOneFullBackupAfterAClockThatWasAhead() throws Exception {
    clock.jump(YEAR);
    long revision = write().revision;
    checkpoint();
    backup("ahead", "full");
    clock.jump(YEAR.negated());
    assertThat(backup("corrected", "delta").get("type").getAsString()).isEqualTo("full");
    for (int i = 0; i < 2; i++) {
      clock.jump(Duration.ofHours(1));
      assertThat(backup("idle" + i, "delta").get("type").getAsString()).isEqualTo("delta");
    }
    var softly = new SoftAssertions();
    for (String pruned : List.of("first", "ahead")) {
      world.run(0, "backup", "delete", "--id=" + pruned, "--cascade");
      clock.jump(Duration.ofHours(1));
      JsonObject full = backup("full-without-" + pruned, "full");
      clock.jump(Duration.ofHours(1));
      JsonObject delta = backup("delta-without-" + pruned, "delta");
      softly.assertThat(full.get("hole")).isNull();
      softly.assertThat(delta.get("type").getAsString()).isEqualTo("delta");
    }
    softly.assertAll();
    assertRestores(new Write(revision, clock.instant().minusSeconds(600)));
  }

  /** Returns the output of a command that reads the key from the backups. */
  private String read(Function<CommandContext, ClientCommand> command, String when) {
    var text = new ByteArrayOutputStream();
    var out = new PrintStream(text, true, UTF_8);
    var shell =
        new CommandContext(InputStream.nullInputStream(), out, out, Map.of(), _ -> List.of());
    int code =
        command
            .apply(shell)
            .commandLine()
            .execute(
                "k",
                when,
                "--endpoints=" + node.url,
                "--scratch=" + temp,
                "--from-backup=" + temp.resolve("repository"));
    assertThat(code).as(text.toString(UTF_8)).isZero();
    return text.toString(UTF_8);
  }

  @Test
  void undoFindsATimeAfterTheLastBackupThatAMisdatedOneClaims() throws Exception {
    clock.jump(YEAR);
    write();
    backup("ahead", "delta");
    clock.jump(YEAR.negated());
    write();
    backup("corrected", "delta");
    Write wanted = write();
    write();

    assertThat(read(UndoCommand::new, "--time=" + wanted.time))
        .contains("Source: revision " + wanted.revision + " ");
  }

  @Test
  void historySinceATimeKeepsTheWritesAroundAClockThatWasBehind() throws Exception {
    Write since = write();
    write();
    write();
    backup("second", "delta");
    clock.jump(YEAR.negated());
    write();
    checkpoint();
    backup("behind", "full");
    write();
    clock.jump(YEAR);
    long last = write().revision;
    backup("last", "delta");
    KVGrpc.newBlockingStub(node.channel)
        .compact(CompactionRequest.newBuilder().setRevision(last).build());

    assertThat(read(HistoryCommand::new, "--since=" + since.time).lines())
        .filteredOn(line -> line.contains("PUT"))
        .hasSize(5);
  }
}
