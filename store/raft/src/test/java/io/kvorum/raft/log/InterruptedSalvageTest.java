package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.entries;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.HardState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the state copy's mark shows that the damaged last record was durable. */
@Tag("exhaustive")
class InterruptedSalvageTest {
  private static final Path WAL = Path.of("/member/log");
  private static final Path COPY = Path.of("/member/copy");
  private static final int POWER_CUTS = 40;

  /** With 40 terms, the state takes two sectors. */
  @ParameterizedTest
  @ValueSource(ints = {1, 40})
  void aPowerCutDuringTheSalvageDoesNotTurnTheDamageIntoATornWrite(int terms) throws IOException {
    boolean interrupted = true;
    for (int changes = 0; interrupted; changes++) {
      FaultDisk disk = withADamagedLastRecord(terms);
      interrupted = isInterrupted(disk, changes);
      Random random = new Random(changes);
      for (int cut = 0; cut < POWER_CUTS; cut++) {
        try (SegmentedLog log = open(disk.crash(random).singleThreaded(), 2)) {
          assertThat(log.lastIndex() == terms + 1 || log.lostTerm() != 0)
              .as("after %d changes, the log knows of its last entry", changes)
              .isTrue();
        }
      }
    }
  }

  @Test
  void aPowerCutOnAFullDiskDoesNotTurnTheDamageIntoATornWrite() throws IOException {
    boolean interrupted = true;
    for (int changes = 0; interrupted; changes++) {
      Random random = new Random(changes);
      for (int cut = 0; cut < POWER_CUTS; cut++) {
        FaultDisk disk = withADamagedLastRecord(1);
        disk.refuseFilesIn(COPY.getParent());
        interrupted = isInterrupted(disk, changes);
        try (SegmentedLog log = open(disk.crash(random).singleThreaded(), 2)) {
          assertThat(log.lastIndex() == 2 || log.lostTerm() != 0)
              .as("after %d changes, the log knows of its last entry", changes)
              .isTrue();
        }
      }
    }
  }

  @Test
  void aKillDuringTheSalvageLeavesNoDoubt() throws IOException {
    boolean interrupted = true;
    for (int changes = 0; interrupted; changes++) {
      FaultDisk disk = withADamagedLastRecord(1);
      interrupted = isInterrupted(disk, changes);
      disk.resume();
      try (SegmentedLog log = open(disk, 1)) {
        assertThat(log.lastIndex()).isEqualTo(2);
        assertThat(log.lostTerm()).as("after %d changes", changes).isZero();
      }
    }
  }

  /** Lets a start make this many changes, and returns whether it needed more. */
  private static boolean isInterrupted(FaultDisk disk, int changes) {
    disk.stopAfter(changes);
    try {
      open(disk, 1).close();
    } catch (IOException | UncheckedIOException e) {
      assertThat(disk.isStopped()).as(e.toString()).isTrue();
    }
    return disk.isStopped();
  }

  /** Writes an entry in each term, and another one that changes only the mark. */
  private static FaultDisk withADamagedLastRecord(int terms) throws IOException {
    FaultDisk disk = new FaultDisk().singleThreaded();
    SegmentedLog log = open(disk, 1);
    for (long index = 1; index <= terms + 1; index++) {
      long term = Math.min(index, terms);
      log.append(new HardState(term, 1, 0), entries(term, index, index, 100));
      log.sync();
    }
    int offset = (int) log.extentFrom(1).orElseThrow().end() - 50;
    disk.open(COPY, true).force();
    disk.damage(
        log.files().getLast(),
        bytes -> {
          bytes[offset] ^= 1;
          return bytes;
        });
    return disk;
  }

  private static SegmentedLog open(FaultDisk disk, long bootId) throws IOException {
    return SegmentedLog.open(
        WAL,
        LogOptions.defaults().withSegmentBytes(16_384, 16_384).withDisk(disk),
        new LogVolume(Long.MAX_VALUE, () -> false, () -> 0, () -> 0),
        new StateCopyOptions(COPY, bootId));
  }
}
