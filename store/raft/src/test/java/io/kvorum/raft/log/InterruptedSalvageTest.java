package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.entries;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.HardState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Only the state copy's mark shows that the damaged last record was durable. */
class InterruptedSalvageTest {
  private static final Path WAL = Path.of("/member/log");
  private static final Path COPY = Path.of("/member/copy");
  private static final int LAST_INDEX = 3;
  private static final int POWER_CUTS = 20;

  @Test
  void aPowerCutDuringTheSalvageDoesNotTurnTheDamageIntoATornWrite() throws IOException {
    boolean interrupted = true;
    for (int changes = 0; interrupted; changes++) {
      for (int seed = 0; seed < POWER_CUTS; seed++) {
        FaultDisk disk = withADamagedLastRecord();
        disk.stopAfter(changes);
        try {
          open(disk, 1).close();
        } catch (IOException | UncheckedIOException e) {
          assertThat(disk.isStopped()).as(e.toString()).isTrue();
        }
        interrupted = disk.isStopped();

        try (SegmentedLog log = open(disk.crash(new Random(seed * 7919L)).singleThreaded(), 2)) {
          assertThat(log.lastIndex() == LAST_INDEX || log.lostTerm() != 0)
              .as("after %d changes with seed %d, the log knows of its last entry", changes, seed)
              .isTrue();
        }
      }
    }
  }

  private static FaultDisk withADamagedLastRecord() throws IOException {
    FaultDisk disk = new FaultDisk().singleThreaded();
    SegmentedLog log = open(disk, 1);
    for (long index = 1; index <= LAST_INDEX; index++) {
      log.append(new HardState(1, 1, 0), entries(1, index, index, 100));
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
        LogOptions.defaults().withSegmentBytes(4096, 4096).withDisk(disk),
        new LogVolume(Long.MAX_VALUE, () -> false, () -> 0, () -> 0),
        new StateCopyOptions(COPY, bootId));
  }
}
