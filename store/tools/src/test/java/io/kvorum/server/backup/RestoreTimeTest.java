package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.files.FailPoint;
import io.kvorum.protocol.v1.BackupLogChunk;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.BackupManifest.Previous;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.FolderStore;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.PrunePlan;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Settings;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.base.Directories;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Restores to a time from backups of clusters with wrong clocks. An empty full backup and three
 * deltas hold six puts, the revisions 2 to 7. All times are seconds after noon.
 */
@Tag("integration")
class RestoreTimeTest {
  private static final Instant NOON = Instant.parse("2020-01-01T12:00:00Z");

  @TempDir static Path original;
  @TempDir Path temp;
  private BackupWorld world;

  @BeforeAll
  static void takeBackups() throws Exception {
    BackupWorld world = new BackupWorld(original.resolve("repository"));
    try (LoneMember member = new LoneMember(original.resolve("data"))) {
      member.awaitFeatureLevel();
      world.run(0, "backup", "--endpoints=" + member.url, "--id=b0");
      takeDelta(world, member, "b1");
    }
    // After the restart, b2 begins with a leader's first entry, which has no time.
    try (LoneMember member = new LoneMember(original.resolve("data"))) {
      takeDelta(world, member, "b2");
      takeDelta(world, member, "b3");
    }
  }

  private static void takeDelta(BackupWorld world, LoneMember member, String id) {
    BackupWorld.put(member.channel, "stamped", 1);
    BackupWorld.put(member.channel, "stamped", 1);
    world.run(0, "backup", "--endpoints=" + member.url, "--id=" + id, "--type=delta");
  }

  private static Instant at(double seconds) {
    return NOON.plusMillis(Math.round(seconds * 1_000));
  }

  private Repository open() throws IOException {
    return Repository.open(
        new FolderStore(world.repository, FailPoint.NONE),
        Optional.empty(),
        Settings.of(RateLimit.NONE));
  }

  /**
   * Copies the backups as if they were taken at 0, 100, 200 and 300, and the puts had these times.
   */
  private void stamp(String times) throws IOException {
    world = new BackupWorld(temp.resolve("repository"));
    Directories.copy(original.resolve("repository"), world.repository);
    var stamps = Stream.of(times.split(" ")).map(time -> at(Double.parseDouble(time))).iterator();
    Repository repository = open();
    List<PublishedBackup> backups = repository.backups().backups();
    repository.delete("b0", true);
    Optional<Previous> previous = Optional.empty();
    String previousHex = "";
    Instant from = NOON;
    for (PublishedBackup backup : backups) {
      BackupManifest old = backup.manifest();
      Span span = old.span();
      BackupLogChunk.Builder entries = BackupLogChunk.newBuilder();
      for (Entry entry :
          new ChainLog(repository, new Chain(backups))
              .entries(span.fromIndex() + 1, span.toIndex())) {
        ByteString data = ByteString.copyFrom(entry.data());
        entries
            .addEntriesBuilder()
            .setTerm(entry.term())
            .setIndex(entry.index())
            .setType(List.of(EntryType.values()).indexOf(entry.type()))
            .setData(data)
            .setTimeMillis(
                data.toStringUtf8().contains("stamped") ? stamps.next().toEpochMilli() : 0);
      }
      var settings =
          new BackupRun.Settings(
              old.type(),
              Optional.empty(),
              old.id(),
              false,
              false,
              HistoryBackups::isContinuous,
              temp,
              new PrintStream(OutputStream.nullOutputStream()),
              FailPoint.NONE);
      LogShipping log =
          new LogShipping(
              repository,
              entries.getEntriesCount(),
              span.fromRevision(),
              span.toRevision(),
              false,
              previousHex,
              settings);
      log.take(entries.build());
      log.end();
      Instant taken = at(100 * backups.indexOf(backup));
      Instant to =
          Collections.max(
              List.of(from, taken.minusSeconds(5), Instant.ofEpochMilli(log.lastMillis() - 1)));
      Span stamped =
          new Span(
              span.fromIndex(),
              span.toIndex(),
              span.term(),
              span.fromRevision(),
              span.toRevision(),
              from,
              to,
              0);
      PublishedBackup published =
          repository.publish(
              new BackupManifest(
                  old.id(),
                  old.type(),
                  old.source(),
                  taken,
                  taken,
                  stamped,
                  old.contentHash(),
                  previous,
                  old.segments(),
                  log.chunks(),
                  old.state(),
                  1,
                  1));
      previous = Optional.of(new Previous(published.id(), published.sha256()));
      previousHex = new Chain(List.of(published)).lastHex();
      from = to;
    }
  }

  /** Adds the manifest of a full backup that was taken at 400, with a checkpoint at revision 7. */
  private void addFull(double checkpointTime) throws IOException {
    BackupManifest last = open().backup("b3").manifest();
    long index = last.span().toIndex();
    Span span = new Span(index, index, last.span().term(), 7, 7, at(checkpointTime), at(395), 0);
    open()
        .publish(
            new BackupManifest(
                "later",
                BackupManifest.Type.FULL,
                last.source(),
                at(400),
                at(400),
                span,
                last.contentHash(),
                Optional.empty(),
                List.of(),
                List.of(),
                open().backup("b0").manifest().state(),
                1,
                1));
  }

  private JsonObject restore(int code, double time) {
    return world.run(
        code, "restore", "--time=" + at(time), "--data-dir=" + temp.resolve("restored"));
  }

  @ParameterizedTest
  @CsvSource({
    "a clock was ahead, 3610 20 110 120 210 220, 150, 1 to 5",
    "the next delta shows it, 10 3620 110 120 210 220, 115, 2 to 4",
    "no later write is before the time, 10 20 140 120 210 220, 115, 3 to 4",
    "only the backup's own time shows it, 10 20 110 120 210 3820, 250, 6 to 7",
    "the time is after the last backup, 10 20 110 120 210 3820, 900, 6 to 7",
    "a misdated write can be on either side, 10 20 110 -9e6 210 220, 150, 4 to 5",
    "so can one from the future, 10 20 9e6 120 210 220, 115, 3 to 4",
    "the clocks showed the time twice, 10 20 -9e6 12 18 220, 15, 2 to 5",
    "a clock was behind, 10 20 110 -3480 210 220, 115, 4 to 5"
  })
  void anAmbiguousTimeIsRefusedWithTheRevisions(
      String why, String times, double time, String revisions) throws IOException {
    stamp(times);
    // The operator shows the last 512 characters.
    assertThat(restore(2, time).get("message").getAsString())
        .as(why)
        .contains("--revision", revisions)
        .hasSizeLessThan(480);
    assertThat(temp.toFile().list()).containsExactly("repository");
  }

  @ParameterizedTest
  @CsvSource({
    "10 20 110 120 210 220, 150, 5, false",
    "10 20 110 3720 210 220, 15, 2, false",
    "10 20 110 -9e6 210 220, 15, 2, true",
    "10 20 -9e6 120 210 220, 50, 3, true",
    "10 20 110 -9e6 210 220, 205, 5, true",
    "9e6 20 110 120 210 220, 115, 4, true",
    "10 9e6 110 -9e6 210 220, 105, 3, true",
    "60 20 110 120 210 220, 115, 4, false",
    "10 20 110.004 110 210 220, 110.002, 3, true"
  })
  void distantOrSmallDisorderPreventsNoRestore(
      String times, double time, long revision, boolean warns) throws IOException {
    stamp(times);
    JsonObject result = restore(0, time);
    assertThat(result.get("restoredRevision").getAsLong()).isEqualTo(revision);
    assertThat(result.has("timeWarning")).isEqualTo(warns);
  }

  @ParameterizedTest
  @CsvSource({
    "10 20 110 120 210 220, ''",
    "10 20 -9e6 120 210 220, b2",
    "10 20 110 9e6 210 220, b2 b3"
  })
  void theListMarksBackupsWithWrongTimes(String times, String marked) throws IOException {
    stamp(times);
    assertThat(String.join(" ", world.misdated())).isEqualTo(marked);
  }

  @Test
  void aLostLaterDeltaOnlyCausesAWarning() throws IOException {
    stamp("10 20 110 120 210 220");
    Files.delete(
        world
            .repository
            .resolve("log")
            .resolve(open().backup("b3").manifest().log().getFirst().hex()));
    assertThat(restore(0, 15).get("timeWarning").getAsString()).contains("b3");
  }

  @Test
  void aFullBackupWhoseCheckpointSeemsOlderThanItIsIsRefused() throws IOException {
    stamp("10 20 110 120 210 50");
    addFull(50);
    assertThat(restore(2, 150).get("message").getAsString()).contains("5 to 7");
  }

  @Test
  void theCheckpointOfALaterBackupShowsThatAClockWasAhead() throws IOException {
    stamp("10 20 110 190 210 220");
    addFull(160);
    assertThat(restore(2, 150).get("message").getAsString()).contains("4 to 7");
  }

  @Test
  void aChainThatEndsInTheFutureDoesNotHideANewerOne() throws IOException {
    stamp("3610 20 110 120 210 220");
    addFull(220);
    open().delete("b3", false);
    assertThat(Chain.reaching(open().backups().backups(), new Target.Latest()).last().id())
        .isEqualTo("later");
  }

  @Test
  void aBackupFromAClockThatIsAheadOfTheClusterStopsPruningByAge() throws IOException {
    stamp("10 20 110 120 210 220");
    BackupManifest right = open().backup("b3").manifest();
    BackupManifest ahead =
        new BackupManifest(
            "ahead",
            right.type(),
            right.source(),
            at(9_000),
            at(9_000),
            right.span(),
            right.contentHash(),
            right.previous(),
            List.of(),
            right.log(),
            right.state(),
            1,
            1);
    PrunePlan plan =
        new PrunePlan(new RetentionPolicy(0, Optional.of(Duration.ofDays(1))), time -> time, true);
    plan.requireClockOfCluster(right);
    assertThatThrownBy(() -> plan.requireClockOfCluster(ahead))
        .hasMessageContaining("nothing was pruned");
  }
}
