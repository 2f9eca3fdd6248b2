package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.all;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.texts;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.HardState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commit that begins a new WAL file. */
class WalRollTest {
  private static final Path DIRECTORY = Path.of("/log");

  private static SegmentedLog open(FaultDisk disk, long boot) throws IOException {
    LogOptions options =
        LogOptions.defaults().withSegmentBytes(4096, 4096).withDisk(disk.singleThreaded());
    return SegmentedLog.open(
        DIRECTORY, options, LogVolume.UNLIMITED, new StateCopyOptions(Path.of("/state"), boot));
  }

  /** Three entries fill a file. */
  private static SegmentedLog filled(FaultDisk disk, int count) throws IOException {
    SegmentedLog log = open(disk, 1);
    log.append(new HardState(1, 1, 0), entries(1, 1, count, 1_000));
    log.sync();
    return log;
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 8})
  void aPowerCutAtAnyStepLeavesAnIntactLogThatNoticesALostLastFile(int last) throws IOException {
    long acknowledged = 2;
    for (int steps = 0; acknowledged < last; steps++) {
      FaultDisk disk = new FaultDisk();
      SegmentedLog log = filled(disk, 2);
      log.append(null, entries(1, 3, last, 1_000));
      disk.stopAfter(steps);
      try {
        acknowledged = log.sync();
      } catch (IOException e) {
        assertThat(disk.isStopped()).isTrue();
      }
      Random random = new Random(steps);
      for (int cut = 0; cut < 20; cut++) {
        FaultDisk after = disk.crash(random);
        SegmentedLog opened = open(after, 2);
        assertThat(opened.damage()).isEmpty();
        assertThat(opened.copyRepairs()).isZero();
        assertThat(opened.lastIndex()).isGreaterThanOrEqualTo(acknowledged);
        assertThat(texts(all(opened))).isEqualTo(texts(entries(1, 1, opened.lastIndex(), 1_000)));
        after.delete(opened.files().getLast());
        assertThat(open(after, 2).damage()).isPresent();
      }
    }
  }

  @Test
  void aLogThatAlsoLosesTheNewFileInThatPowerCutOpensAndKnowsWhatItMayLack() throws IOException {
    Path second = DIRECTORY.resolve(SegmentHeader.fileName(2));
    int withoutEndMark = 0;
    for (int steps = 0; steps < 20; steps++) {
      FaultDisk disk = new FaultDisk();
      SegmentedLog log = filled(disk, 3);
      log.append(null, entries(1, 4, 4, 1_000));
      disk.stopAfter(steps);
      long acknowledged = 3;
      try {
        acknowledged = log.sync();
      } catch (IOException e) {
        assertThat(disk.isStopped()).isTrue();
      }
      Random random = new Random(steps);
      for (int cut = 0; cut < 20; cut++) {
        FaultDisk after = disk.crash(random);
        after.delete(second);
        SegmentedLog opened = open(after, 2);
        assertThat(texts(all(opened))).isEqualTo(texts(entries(1, 1, 3, 1_000)));
        assertThat(acknowledged == 3 || opened.lostTerm() == 1).isTrue();
        withoutEndMark += opened.damage().toString().contains("is older than") ? 1 : 0;
      }
    }
    assertThat(withoutEndMark).isPositive();
  }

  @Test
  void aCheckpointDropsNoFileBeforeItsSuccessorIsDurable() throws IOException {
    FaultDisk disk = new FaultDisk().singleThreaded();
    LogOptions options = LogOptions.defaults().withSegmentBytes(4096, 4096).withDisk(disk);
    try (var log =
        SegmentedLog.open(DIRECTORY, options, new LogVolume(1, () -> false, () -> 3, () -> 0))) {
      log.append(null, entries(1, 1, 3, 1_000));
      log.sync();
      log.append(null, entries(1, 4, 4, 1_000));
      log.sync(() -> log.releaseCovered(3).join());
      assertThat(log.files()).hasSize(2);
      log.releaseCovered(3).join();
      assertThat(log.files()).hasSize(1);
    }
  }

  @Test
  void aVoteReportsProgressBetweenItsTwoFsyncs() throws IOException {
    FaultDisk disk = new FaultDisk();
    try (SegmentedLog log = filled(disk, 1)) {
      int before = disk.forces();
      List<Integer> reported = new ArrayList<>();
      log.append(new HardState(2, 2, 0), List.of());
      log.sync(() -> reported.add(disk.forces() - before));
      assertThat(reported).containsExactly(1);
      assertThat(disk.forces() - before).isEqualTo(2);
    }
  }

  @Test
  void fsyncsOverlapAndTheFailureOfTheOtherThreadIsThrown() {
    CompletableFuture<Void> began = new CompletableFuture<Void>().orTimeout(30, SECONDS);
    IOException failure = new IOException("Input/output error");
    Disk.Sync failing =
        () -> {
          began.complete(null);
          throw failure;
        };
    assertThatThrownBy(() -> new FileDisk().overlap(began::join, failing)).isSameAs(failure);
  }
}
