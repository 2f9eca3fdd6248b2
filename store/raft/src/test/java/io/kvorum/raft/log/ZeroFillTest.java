package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.all;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.texts;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ZeroFillTest {
  private static final Path DIRECTORY = Path.of("/log");
  private static final LogOptions OPTIONS =
      LogOptions.defaults().withSegmentBytes(2 << 20, 2 << 20);

  /**
   * Commits entries one by one, checks that a power failure loses none, and returns the bytes that
   * were written beside them.
   */
  private static long extraBytes(int commits, int entryBytes) throws IOException {
    FaultDisk disk = new FaultDisk().allocating(true);
    try (SegmentedLog log = SegmentedLog.open(DIRECTORY, OPTIONS.withDisk(disk))) {
      for (int index = 1; index <= commits; index++) {
        log.append(null, entries(1, index, index, entryBytes));
        log.sync();
      }
    }
    try (SegmentedLog log =
        SegmentedLog.open(DIRECTORY, OPTIONS.withDisk(disk.crash(new Random(1))))) {
      assertThat(texts(all(log))).isEqualTo(texts(entries(1, 1, commits, entryBytes)));
    }
    return disk.writtenBytes() - (long) commits * entryBytes;
  }

  @Test
  void smallCommitsHaveZerosOnlyALittleAheadOfThem() throws IOException {
    assertThat(extraBytes(80, 8_000)).isBetween(640_000L, 640_000L + ZeroFill.AHEAD_BYTES);
  }

  @Test
  void largeCommitsAreNotWrittenTwice() throws IOException {
    assertThat(extraBytes(30, 200_000)).isLessThan(2L * ZeroFill.AHEAD_BYTES);
  }
}
