package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.WriteGuard;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Neither intact files that disagree nor a passing error is damage. */
final class LogAgreementTest {
  private static final long NOW = 1_800_000_000_000L;

  @TempDir Path home;
  private volatile boolean outOfDescriptors;

  private SegmentedLog open(String name) throws IOException {
    WriteGuard failing =
        () -> {
          if (outOfDescriptors) {
            throw new FileSystemException(name, null, "Too many open files");
          }
        };
    LogOptions options =
        LogOptions.defaults()
            .withSegmentBytes(4096, 4096)
            .withCacheBytes(0)
            .withDisk(new FileDisk((_, _) -> false, failing));
    return SegmentedLog.open(
        home.resolve(name),
        options,
        LogVolume.UNLIMITED,
        new StateCopyOptions(home.resolve(name + ".state"), 1));
  }

  /** Three entries fill a file. */
  private void write(String name, long term, int count) throws IOException {
    try (SegmentedLog log = open(name)) {
      for (int i = 0; i < count; i++) {
        long index = log.lastIndex() + 1;
        log.append(new HardState(term, term, index), entries(term, index, index, 1_000));
        log.sync();
        log.committed(index, term);
      }
    }
  }

  private void copy(String from, String to) throws IOException {
    Files.copy(home.resolve(from), home.resolve(to), StandardCopyOption.REPLACE_EXISTING);
  }

  private static String file(String log, int number) {
    return log + "/" + SegmentHeader.fileName(number);
  }

  private void assertRefused(String name, String reason) {
    assertThatThrownBy(() -> open(name))
        .isInstanceOf(LogContradictionException.class)
        .hasMessageContaining(reason);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 9})
  void aRepairDoesNotTakeTheVoteFromAnOlderStateCopy(int later) throws IOException {
    write("a", 1, 4);
    copy("a.state", "older");
    write("a", 2, later);
    copy("older", "a.state");
    Files.delete(home.resolve(file("a", 1)));
    assertRefused("a", "a.state is older than the WAL file");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 9})
  void anOlderWalKeepsTheVoteAndNamesOnlyItsOwnEntries(int later) throws IOException {
    write("a", 1, 1);
    Files.createDirectory(home.resolve("b"));
    copy(file("a", 1), file("b", 1));
    copy("a/committed", "b/committed");
    write("a", 2, later);
    copy("a.state", "b.state");
    for (int start = 0; start < 2; start++) {
      try (SegmentedLog log = open("b")) {
        assertThat(log.hardState()).isEqualTo(new HardState(3, 0, 1));
        assertThat(log.lostTerm()).isEqualTo(2);
        assertThat(log.lostCommit()).isEqualTo(new EntryId(1 + later, 2));
        assertThat(log.last()).isEqualTo(new SegmentedLog.Position(1, 1));
        assertThat(LogFixture.all(log)).hasSize(1);
      }
    }

    // The newer files are put back.
    copy("b.state", "a.state");
    try (SegmentedLog log = open("a")) {
      assertThat(log.hardState().term()).isEqualTo(4);
      assertThat(LogFixture.all(log)).hasSize(1 + later);
      assertThat(log.lostCommit()).isEqualTo(EntryId.NONE);
    }
  }

  /** Each start is in the same boot, on a directory with this inode. */
  private StateCopyOptions copyAt(long inode, long nowMillis) {
    var place = new StateCopyOptions.Place(1, inode);
    return new StateCopyOptions(home.resolve("a.state"), inode, false, place, nowMillis);
  }

  private SegmentedLog open(StateCopyOptions copy) throws IOException {
    return SegmentedLog.open(home.resolve("a"), LogOptions.defaults(), LogVolume.UNLIMITED, copy);
  }

  /** Leaves a state copy that is one applied entry older than the WAL. */
  private void rollBackTheStateCopy() throws IOException {
    try (SegmentedLog log = open(copyAt(1, 0))) {
      for (long index = 1; index <= 2; index++) {
        copy("a.state", "older");
        log.append(new HardState(7, 1, index - 1), entries(7, index, index, 10));
        log.sync();
        log.committed(index, 7);
      }
    }
    copy("older", "a.state");
  }

  @Test
  void aLaggingMarkProvesARestoreInACopyButNotAfterAPowerCut() throws IOException {
    rollBackTheStateCopy();
    var rebooted = new StateCopyOptions.Place(2, 1);
    var afterPowerCut = new StateCopyOptions(home.resolve("a.state"), 2, false, rebooted, 0);
    assertThat(new LogAgreement(home.resolve("a"), afterPowerCut).olderCopy()).isEmpty();
    assertThat(new LogAgreement(home.resolve("a"), copyAt(2, 0)).olderCopy()).isPresent();
  }

  /** A kill can leave the mark one batch behind. The commit mark has been copied first. */
  @ParameterizedTest
  @CsvSource({"1,false", "2,true"})
  void aMarkThatLagsByTwoBatchesProvesARestore(int batches, boolean restored) throws IOException {
    try (SegmentedLog log = open(copyAt(1, 0))) {
      for (long index = 1; index <= 1 + batches; index++) {
        log.append(new HardState(7, 1, 0), entries(7, index, index, 10));
        log.sync();
        if (index == 1) {
          copy("a.state", "older");
        }
      }
    }
    copy("older", "a.state");
    assertThat(new LogAgreement(home.resolve("a"), copyAt(2, 0)).olderCopy().isPresent())
        .isEqualTo(restored);
    var rebooted = new StateCopyOptions.Place(2, 1);
    var afterPowerCut = new StateCopyOptions(home.resolve("a.state"), 2, false, rebooted, 0);
    assertThat(new LogAgreement(home.resolve("a"), afterPowerCut).olderCopy()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"5000,5000", "-60000,1048583"})
  void aRestoreIsRememberedInATermAboveAllThatMayBeForgotten(long nowMillis, long lostTerm)
      throws IOException {
    rollBackTheStateCopy();
    assertThat(new LogAgreement(home.resolve("a"), copyAt(2, nowMillis)).distrust()).isTrue();
    for (int start = 0; start < 3; start++) {
      try (SegmentedLog log = open(copyAt(2, 9_000_000))) {
        assertThat(log.lostTerm()).isEqualTo(lostTerm);
        assertThat(log.hardState()).isEqualTo(new HardState(lostTerm + 1, 0, 2));
      }
    }
  }

  /** The next member that is restored could not get above a term that is ahead of the clocks. */
  @ParameterizedTest
  @CsvSource({"0,0", "1,0", "60000,0", "60001,1048576", "86400000,1048576"})
  void aRestoreRaisesTheTermBeyondTheClockOnlyIfThatIsFarBehind(long behindMillis, long raised)
      throws IOException {
    rollBackTheStateCopy();
    assertThat(new LogAgreement(home.resolve("a"), copyAt(2, NOW - 1)).distrust()).isTrue();
    open(copyAt(2, NOW - 1)).close();
    StateCopyOptions again = copyAt(2, NOW - behindMillis);
    for (int interruptedStart = 0; interruptedStart < 3; interruptedStart++) {
      assertThat(new LogAgreement(home.resolve("a"), again).distrust()).isTrue();
    }
    try (SegmentedLog log = open(again)) {
      assertThat(log.lostTerm()).isEqualTo(NOW + raised);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {0, NOW})
  void aWholeLogThatLacksAnAppliedEntryKnowsThatItsEndIsLost(long nowMillis) throws IOException {
    write("a", 1, 1);
    copy(file("a", 1), "older");
    copy("a.state", "older.state");
    write("a", 1, 1);
    copy("older", file("a", 1));
    copy("older.state", "a.state");
    try (SegmentedLog log = open(copyAt(1, nowMillis))) {
      assertThat(log.lostCommit()).isEqualTo(new EntryId(2, 1));
      assertThat(log.lostTerm()).isEqualTo(Math.max(1, nowMillis));
    }
  }

  @Test
  void aLostCommitOfALaterTermRenewsAnEarlierDoubt() throws IOException {
    rollBackTheStateCopy();
    assertThat(new LogAgreement(home.resolve("a"), copyAt(2, 5000)).distrust()).isTrue();
    try (SegmentedLog log = open(copyAt(2, 5000))) {
      copy(file("a", 1), "older");
      copy("a.state", "older.state");
      log.append(new HardState(5002, 1, 2), entries(5002, 3, 3, 10));
      log.sync();
      log.committed(3, 5002);
    }
    copy("older", file("a", 1));
    copy("older.state", "a.state");
    for (long nowMillis : new long[] {NOW, NOW + 1000}) {
      try (SegmentedLog log = open(copyAt(2, nowMillis))) {
        assertThat(log.lostTerm()).isEqualTo(NOW);
      }
    }
  }

  @Test
  void anOlderWalDropsTheEntriesThatALaterLeaderHasReplaced() throws IOException {
    try (SegmentedLog log = open("a")) {
      log.append(new HardState(1, 1, 1), entries(1, 1, 4, 10));
      log.sync();
      Files.createDirectory(home.resolve("b"));
      copy(file("a", 1), file("b", 1));
      log.append(new HardState(2, 2, 5), entries(2, 3, 5, 10));
    }
    copy("a.state", "b.state");
    try (SegmentedLog log = open("b")) {
      assertThat(log.damage().orElseThrow()).hasMessageContaining("ends at entry 4, is older than");
      assertThat(log.last()).isEqualTo(new SegmentedLog.Position(1, 2));
      assertThat(log.hardState()).isEqualTo(new HardState(3, 0, 1));
    }
  }

  @Test
  void aWalThatLacksOnlyAVoteIsInNoDoubt() throws IOException {
    write("a", 1, 1);
    Files.createDirectory(home.resolve("b"));
    copy(file("a", 1), file("b", 1));
    try (SegmentedLog log = open("a")) {
      log.append(new HardState(2, 7, 1), List.of());
    }
    copy("a.state", "b.state");
    try (SegmentedLog log = open("b")) {
      assertThat(log.hardState()).isEqualTo(new HardState(2, 7, 1));
      assertThat(log.lostTerm()).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 9})
  void anOlderWalOfAnyLengthIsRecognizedAfterAReboot(int later) throws IOException {
    Path first = Path.of("/" + file("a", 1));
    Path state = Path.of("/state");
    for (int bytes = 0; bytes < 512; bytes += 8) {
      FaultDisk disk = new FaultDisk().singleThreaded();
      LogOptions options = LogOptions.defaults().withSegmentBytes(4096, 4096).withDisk(disk);
      SegmentedLog log =
          SegmentedLog.open(
              first.getParent(), options, LogVolume.UNLIMITED, new StateCopyOptions(state, 1));
      log.append(new HardState(1, 1, 0), List.of(LogFixture.entry(1, 1, "\0".repeat(bytes))));
      log.sync();
      ByteBuffer older = ByteBuffer.allocate(4096);
      disk.open(first, false).read(older, 0);
      disk.create(Path.of("/" + file("b", 1))).write(older.flip(), 0);
      log.append(null, entries(1, 2, 1 + later, 1_000));
      log.sync();
      var rebooted = new StateCopyOptions(state, 2);
      var opened = SegmentedLog.open(Path.of("/b"), options, LogVolume.UNLIMITED, rebooted);
      assertThat(opened.damage().orElseThrow()).hasMessageContaining("is older than");
      assertThat(opened.lastIndex()).isEqualTo(1);
      assertThat(opened.lostTerm()).isEqualTo(1);
    }
  }

  @Test
  void aLostFileAndACrashInTheNextRollAreNoOlderDataDirectory() throws IOException {
    write("a", 1, 3);
    copy("a.state", "b.state");
    Files.createDirectory(home.resolve("b"));
    try (SegmentedLog log = open("a")) {
      log.append(null, entries(1, 4, 4, 1_000));
      log.sync();
      copy(file("a", 2), file("b", 2));
    }
    var agreement =
        new LogAgreement(home.resolve("b"), new StateCopyOptions(home.resolve("b.state"), 1));
    assertThat(agreement.reach(1)).isEqualTo(new LogAgreement.Reach(false, 0));
  }

  @Test
  void aForcedStartKeepsAllEntriesOfACopyThatMissedTheNewestFile() throws IOException {
    write("a", 1, 1);
    copy("a.state", "older");
    write("a", 1, 7);
    Files.delete(home.resolve(file("a", 3)));
    var forced = new StateCopyOptions(home.resolve("older"), 1, true);
    try (var log =
        SegmentedLog.open(home.resolve("a"), LogOptions.defaults(), LogVolume.UNLIMITED, forced)) {
      assertThat(LogFixture.all(log)).hasSize(6);
      assertThat(log.lostTerm()).isEqualTo(1);
    }
  }

  @Test
  void aForeignFileWithEqualIndexesAndTermsSuppliesNoEntry() throws IOException {
    write("a", 1, 9);
    write("b", 1, 9);
    try (SegmentedLog log = open("a")) {
      copy(file("b", 2), file("a", 2));
      scrub(log);
      assertThat(log.damage()).isEmpty();
      assertThatThrownBy(log::sync).hasMessageContaining("replaced by a file of another WAL");
    }
    assertRefused("a", "does not continue");
  }

  @Test
  void aLogThatCannotOpenFilesForAWhileFindsNoDamageAndGoesOn() throws IOException {
    write("a", 1, 4);
    try (SegmentedLog log = open("a")) {
      outOfDescriptors = true;
      scrub(log);
      assertThatThrownBy(() -> log.entries(1, 2, 1)).hasMessageContaining("Too many open files");
      log.append(null, entries(1, 5, 5, 10));
      assertThat(log.sync()).isEqualTo(5);
      outOfDescriptors = false;
      assertThat(log.damage()).isEmpty();
      assertThat(log.copyRepairs()).isZero();
      assertThat(LogFixture.all(log)).hasSize(5);
    }
  }

  private static void scrub(SegmentedLog log) {
    LogScrubber scrubber = log.newScrubber();
    scrubber.findMissingFiles();
    while (scrubber.step(3_000) >= 0) {}
  }
}
