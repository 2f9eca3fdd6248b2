package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.all;
import static io.kvorum.raft.log.LogFixture.await;
import static io.kvorum.raft.log.LogFixture.entries;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.HardState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A WAL under steady load reuses its files, and does not fill a new one with zeros each time. */
class WalRecyclingTest {
  private static final int FILE_BYTES = 16 << 10;
  private static final LogOptions OPTIONS =
      LogOptions.defaults().withSegmentBytes(FILE_BYTES, FILE_BYTES).withRetention(2, 0);

  /** Entries of 2 KiB; seven of them fit into a file. */
  private static final int ENTRIES_PER_FILE = 7;

  @TempDir Path directory;
  private final AtomicBoolean nearlyFull = new AtomicBoolean();
  private final LogVolume volume =
      new LogVolume(Long.MAX_VALUE, nearlyFull::get, () -> 0, () -> Long.MAX_VALUE);
  private long last;

  @Test
  void aFileThatIsRetiredWhileASpareIsReadyIsUsedLater() throws Exception {
    try (SegmentedLog log = SegmentedLog.open(directory, OPTIONS, volume)) {
      warmUp(log);
      List<Path> spares = spares();
      // An open file keeps its inode number from being given to a new file.
      try (var _ = Files.newByteChannel(spares.getFirst());
          var _ = Files.newByteChannel(spares.getLast())) {
        List<Object> prepared = inodes(spares);
        write(log, 2 * ENTRIES_PER_FILE);
        assertThat(inodes(log.files())).containsAll(prepared);
      }
    }
    try (SegmentedLog log = SegmentedLog.open(directory, OPTIONS)) {
      assertThat(all(log)).last().extracting(Entry::index).isEqualTo(last);
    }
  }

  @Test
  void aNearlyFullVolumeGetsTheSecondSpareBack() throws Exception {
    try (SegmentedLog log = SegmentedLog.open(directory, OPTIONS, volume)) {
      warmUp(log);
      nearlyFull.set(true);
      log.yieldSpace(0);
      await(() -> spares().size() == 1);
    }
  }

  /** Leaves two spare files: a checkpoint comes late in a file, when the next one is ready. */
  private void warmUp(SegmentedLog log) throws Exception {
    write(log, 4 * ENTRIES_PER_FILE - 1);
    await(() -> spares().size() == 1);
    log.cut(last);
    await(() -> spares().size() == 2);
  }

  private void write(SegmentedLog log, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      last++;
      log.append(new HardState(1, 0, last), entries(1, last, last, 2 << 10));
      log.sync();
    }
  }

  private List<Path> spares() {
    return List.of(directory.toFile().list()).stream()
        .filter(name -> name.startsWith(SpareFiles.PREFIX))
        .map(directory::resolve)
        .toList();
  }

  private static List<Object> inodes(List<Path> files) throws IOException {
    List<Object> inodes = new ArrayList<>();
    for (Path file : files) {
      inodes.add(Files.getAttribute(file, "unix:ino"));
    }
    return inodes;
  }
}
