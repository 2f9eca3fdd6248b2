package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.Entry;
import io.kvorum.raft.HardState;
import io.kvorum.raft.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A log with a second copy of its state opens in spite of damage, and forgets nothing. */
@Tag("randomized")
class LogSalvageTest {
  private static final Path WAL = Path.of("/member/log");
  private static final Path COPY = Path.of("/member/copy");
  private static final int SEEDS = Boolean.getBoolean("kvorum.quick") ? 150 : 3_000;

  private DamagingDisk disk = new DamagingDisk();
  private long bootId = 1;
  private long checkpoint;
  private final List<Entry> written = new ArrayList<>();
  private HardState state = HardState.EMPTY;

  @Test
  void aKilledLogKeepsItsVoteAndTheTermOfEachEntryWhateverIsDamaged() throws IOException {
    forEachSeed(random -> {
      for (int round = 0; round < 3; round++) {
        writeAndKill(random);
        disk.damageAny(WAL, random);
        try (SegmentedLog log = open()) {
          assertThat(log.lostTerm()).isZero();
          assertVote(log);
          assertThat(log.lastIndex()).isEqualTo(written.size());
          assertNothingWrong(log);
        }
      }
    });
  }

  @Test
  void afterAPowerFailureTheLogIsWholeOrKnowsThatItsEndIsLost() throws IOException {
    int[] lostEnds = {0};
    forEachSeed(random -> {
      writeAndKill(random);
      disk.loseUnforcedWrites(COPY);
      bootId++;
      // A damaged record at the very end cannot be told from a torn write.
      disk.damageFileAsAWhole(WAL, random);
      try (SegmentedLog log = open()) {
        assertNothingWrong(log);
        if (log.lostTerm() == 0) {
          assertVote(log);
          assertThat(log.lastIndex()).isEqualTo(written.size());
          return;
        }
        lostEnds[0]++;
        assertThat(log.lostTerm()).isEqualTo(written.getLast().term());
        assertThat(log.hardState().term()).isGreaterThan(state.term());
        if (random.nextBoolean()) {
          checkpoint = log.lastIndex();
          log.reset(checkpoint, log.term(checkpoint));
        }
        assertThat(log.damage()).isPresent();
      }
      try (SegmentedLog log = open()) {
        assertThat(log.damage()).isPresent();
        assertThat(log.lostTerm()).isEqualTo(written.getLast().term());
        long next = log.lastIndex() + 1;
        log.append(null, entries(log.hardState().term(), next, next, 10));
        log.sync();
        assertThat(log.lostTerm()).isZero();
        log.dropDamaged(next);
        assertThat(log.damage()).isEmpty();
      }
    });
    assertThat(lostEnds[0]).isPositive();
  }

  @Test
  void withoutTheCopyTheLogIsRefusedUnlessItsIntactRecordsSayEnough() throws IOException {
    int[] opened = {0};
    forEachSeed(random -> {
      try (SegmentedLog log = open()) {
        write(log, random);
      }
      disk.delete(COPY);
      checkpoint = random.nextBoolean() ? state.commit() : 0;
      disk.flipUsedBit(WAL, random);
      try (SegmentedLog log = open()) {
        opened[0]++;
        assertThat(log.firstIndex()).isLessThanOrEqualTo(checkpoint + 1);
        if (log.lostTerm() == 0) {
          assertVote(log);
          assertThat(log.lastIndex()).isEqualTo(written.size());
          assertNothingWrong(log);
        } else {
          assertThat(log.lostTerm()).isEqualTo(state.term());
          assertThat(log.hardState().term()).isGreaterThan(state.term());
        }
      } catch (LogCorruptException refused) {
        assertThat(disk.list(COPY.getParent())).doesNotContain("copy");
      }
    });
    assertThat(opened[0]).isGreaterThan(SEEDS / 2);
  }

  @Test
  void withoutTheCopyADamagedVoteIsRefusedUnlessALaterOneFollows() throws IOException {
    damageTheFirstVote(false);
    assertThatThrownBy(this::open).isInstanceOf(LogCorruptException.class);

    damageTheFirstVote(true);
    try (SegmentedLog log = open()) {
      assertThat(log.hardState().vote()).isEqualTo(9);
    }
  }

  private void damageTheFirstVote(boolean votesAgain) throws IOException {
    disk = new DamagingDisk();
    checkpoint = 0;
    try (SegmentedLog log = open()) {
      log.append(new HardState(1, 7, 0), List.of());
      log.sync();
      log.append(votesAgain ? new HardState(2, 9, 0) : null, entries(1, 1, 3, 10));
      log.sync();
      disk = disk.afterKill();
      disk.flip(log.files().getFirst(), SegmentHeader.BYTES + RecordFormat.HEADER_BYTES);
    }
    disk.delete(COPY);
    checkpoint = 1;
  }

  @Test
  void oneDamagedRecordHidesNoOtherEntry() throws IOException {
    for (String fault : List.of("bit", "read error", "header")) {
      for (boolean restart : new boolean[] {false, true}) {
        disk = new DamagingDisk();
        SegmentedLog log = openWithOneEntryPerRecord();
        Path file = log.files().get(1);
        switch (fault) {
          case "bit" -> disk.flip(file, 1_000);
          case "read error" -> disk.failReads(file, 4_096);
          default -> disk.flip(file, 20);
        }
        if (restart) {
          log.close();
          log = open();
        } else {
          scrub(log);
        }
        assertThat(log.damage().orElseThrow().file()).isEqualTo(file);
        // Each record takes 1,064 bytes, so a block of 4 KiB touches five.
        int lost = fault.equals("bit") ? 1 : fault.equals("header") ? 0 : 5;
        assertThat(unreadable(log)).as("%s, restart %s", fault, restart).hasSize(lost);
        log.close();
      }
    }
  }

  @Test
  void aCheckpointEndsTheDamageAndLeavesALogThatNeedsNoCopy() throws IOException {
    forEachSeed(random -> {
      try (SegmentedLog log = open()) {
        write(log, random);
        disk.damageAny(WAL, random);
        scrub(log);
        write(log, random);
        log.mark();
        log.dropDamaged(written.size());
        assertThat(log.damage()).isEmpty();
        assertThat(unreadable(log)).isEmpty();
      }
      try (SegmentedLog log = SegmentedLog.open(WAL, options())) {
        assertVote(log);
        assertThat(log.lastIndex()).isEqualTo(written.size());
      }
    });
  }

  @Test
  void damagedFilesStayUntilTheCheckpointCoversThem() throws IOException {
    try (SegmentedLog log = openWithOneEntryPerRecord()) {
      disk.flip(log.files().get(1), 1_000);
      scrub(log);
      log.dropDamaged(log.lastDamagedIndex() - 1);
      assertThat(log.firstIndex()).isEqualTo(1);
      assertThat(log.damage()).isPresent();
    }
  }

  @Test
  void aDeletedFileIsFoundWithoutAPass() throws IOException {
    try (SegmentedLog log = openWithOneEntryPerRecord()) {
      log.newScrubber().findMissingFiles();
      assertThat(log.damage()).isEmpty();
      disk.delete(log.files().get(1));
      log.newScrubber().findMissingFiles();
      assertThat(log.damage().orElseThrow().file()).isEqualTo(log.files().get(1));
    }
  }

  @Test
  void theScrubberRewritesADamagedOrMissingCopy() throws IOException {
    try (SegmentedLog log = openWithOneEntryPerRecord()) {
      disk.flip(COPY, 4_120);
      scrub(log);
      disk.delete(COPY);
      scrub(log);
      scrub(log);
      assertThat(log.copyRepairs()).isEqualTo(2);
    }
    disk.deleteAll(WAL);
    try (SegmentedLog log = open()) {
      assertThat(log.lastIndex()).isEqualTo(40);
    }
  }

  @Test
  void aLogThatHasLostAllItsFilesAndItsCopyIsRefused() throws IOException {
    openWithOneEntryPerRecord().close();
    disk.deleteAll(WAL);
    disk.flip(COPY, 4_120);
    assertThatThrownBy(this::open).hasMessageContaining("all WAL files are missing");
  }

  @Test
  void losingTheFirstFileAndThenTheFileOfItsRepairIsNoRollback() throws IOException {
    try (SegmentedLog log = openWithOneEntryPerRecord()) {
      disk = disk.afterKill();
      disk.delete(log.files().getFirst());
    }
    try (SegmentedLog log = open()) {
      log.append(null, entries(1, 41, 41, 10));
      log.sync();
      disk = disk.afterKill();
      disk.delete(log.files().getLast());
    }
    try (SegmentedLog log = open()) {
      assertThat(unreadable(log)).contains(1L, 41L);
    }
  }

  @Test
  void aZeroedBlockThatBeginsInAValueOfZerosIsNoRollback() throws IOException {
    try (SegmentedLog log = open()) {
      log.append(new HardState(1, 7, 0), List.of(LogFixture.entry(1, 1, "\0".repeat(5_000))));
      log.sync();
      log.append(null, entries(1, 2, 2, 10));
      log.sync();
      disk = disk.afterKill();
      disk.open(log.files().getLast(), true).write(ByteBuffer.allocate(4096), 4096);
    }
    try (SegmentedLog log = open()) {
      assertThat(unreadable(log)).containsExactly(2L);
    }
  }

  @Test
  void repeatedStartsWithoutARepairAddNoFiles() throws IOException {
    openWithOneEntryPerRecord().close();
    disk.deleteAll(WAL);
    for (int start = 0; start < 3; start++) {
      try (SegmentedLog log = open()) {
        assertThat(log.files()).hasSize(1);
        assertThat(unreadable(log)).hasSize(40);
      }
    }
  }

  @Test
  void aSteadyWriteDoesNotFsyncTheCopy() throws IOException {
    try (SegmentedLog log = openWithOneEntryPerRecord()) {
      int before = disk.forces(COPY);
      log.append(new HardState(1, 7, 40), entries(1, 41, 41, 10));
      log.sync();
      assertThat(disk.forces(COPY)).isEqualTo(before);
    }
  }

  private interface Scenario {
    void run(Random random) throws IOException;
  }

  private void forEachSeed(Scenario scenario) throws IOException {
    long first = Long.getLong("kvorum.seed", 0);
    for (long seed = first; seed < first + SEEDS; seed++) {
      disk = new DamagingDisk();
      written.clear();
      state = HardState.EMPTY;
      checkpoint = 0;
      try {
        scenario.run(new Random(seed * 0x9E3779B97F4A7C15L));
      } catch (AssertionError | IOException | RuntimeException e) {
        throw new AssertionError("-Dkvorum.seed=" + seed + ": " + e, e);
      }
    }
  }

  private LogOptions options() {
    return LogOptions.defaults().withSegmentBytes(4096, 16 << 10).withCacheBytes(0).withDisk(disk);
  }

  private SegmentedLog open() throws IOException {
    LogVolume volume = new LogVolume(Long.MAX_VALUE, () -> false, () -> checkpoint, () -> 0);
    return SegmentedLog.open(WAL, options(), volume, new StateCopyOptions(COPY, bootId));
  }

  private SegmentedLog openWithOneEntryPerRecord() throws IOException {
    SegmentedLog log = open();
    for (int index = 1; index <= 40; index++) {
      log.append(new HardState(1, 7, 0), entries(1, index, index, 1_000));
      log.sync();
    }
    return log;
  }

  private void writeAndKill(Random random) throws IOException {
    try (SegmentedLog log = open()) {
      write(log, random);
      disk = disk.afterKill();
    }
  }

  /** Appends, votes, commits and overwrites uncommitted entries. */
  private void write(SegmentedLog log, Random random) throws IOException {
    for (int step = random.nextInt(40); step >= 0; step--) {
      long term = state.term();
      long commit = state.commit();
      if (term == 0 || random.nextInt(6) == 0) {
        state = new HardState(++term, random.nextInt(4), commit);
        written.subList(random.nextInt((int) commit, written.size() + 1), written.size()).clear();
      } else if (random.nextInt(4) == 0) {
        state = new HardState(term, state.vote(), random.nextLong(commit, written.size() + 1));
      }
      long next = written.size() + 1L;
      List<Entry> more = entries(term, next, next + random.nextInt(3), random.nextInt(600));
      written.addAll(more);
      log.append(state, more);
      log.sync();
      log.committed(state.commit(), log.term(state.commit()));
    }
    if (random.nextBoolean()) {
      state = new HardState(state.term() + 1, 9, state.commit());
      log.append(state, List.of());
      log.sync();
    }
  }

  private static void scrub(SegmentedLog log) {
    LogScrubber scrubber = log.newScrubber();
    while (scrubber.step(3_000) >= 0) {}
  }

  private void assertVote(SegmentedLog log) {
    assertThat(log.hardState().term()).isEqualTo(state.term());
    assertThat(log.hardState().vote()).isEqualTo(state.vote());
  }

  /** Each term is right, each entry is right or unreadable, and unreadable ones are reported. */
  private void assertNothingWrong(SegmentedLog log) {
    boolean reported = log.damage().isPresent();
    assertThat(log.firstIndex()).isLessThanOrEqualTo(checkpoint + 1);
    assertThat(log.hardState().commit()).isLessThanOrEqualTo(state.commit());
    forEachIndex(
        log,
        index -> {
          Entry expected = written.get((int) index - 1);
          assertThat(log.term(index)).isEqualTo(expected.term());
          try {
            for (Entry read : log.entries(index, log.lastIndex() + 1, 1_500)) {
              assertThat(text(read)).isEqualTo(text(written.get((int) read.index() - 1)));
            }
          } catch (LogView.DamagedException lost) {
            assertThat(reported).isTrue();
          }
        });
  }

  private static List<Long> unreadable(SegmentedLog log) {
    List<Long> lost = new ArrayList<>();
    forEachIndex(
        log,
        index -> {
          try {
            assertThat(log.entries(index, index + 1, 1).getFirst().index()).isEqualTo(index);
          } catch (LogView.DamagedException damaged) {
            lost.add(index);
          }
        });
    return lost;
  }

  private static void forEachIndex(SegmentedLog log, LongConsumer action) {
    LongStream.rangeClosed(log.firstIndex(), log.lastIndex()).forEach(action);
  }
}
