package io.kvorum.raft.log;

import io.kvorum.raft.log.DiskIndex.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Verifies the durable records of an open log in steps. What it finds shows in {@link
 * SegmentedLog#damage}. One thread at a time may use it.
 */
public final class LogScrubber {
  private final SegmentedLog log;
  private final Disk disk;
  private final Path directory;
  private long sequence;
  private long offset;

  LogScrubber(SegmentedLog log, Disk disk, Path directory) {
    this.log = log;
    this.disk = disk;
    this.directory = directory;
  }

  /** Looks for deleted files, which is so cheap that it need not wait for a pass. */
  public void findMissingFiles() {
    List<Path> expected = log.files();
    List<String> present;
    try {
      present = disk.list(directory);
    } catch (IOException unlisted) {
      // The next pass opens each file.
      return;
    }
    for (Path file : expected) {
      if (!present.contains(file.getFileName().toString())) {
        try (var _ = disk.open(file, false)) {
          // The listing was incomplete.
        } catch (IOException failure) {
          report(file, failure);
        }
      }
    }
  }

  private void report(Path file, IOException failure) {
    try {
      log.damaged(LogCorruptException.of(file, failure));
    } catch (LogContradictionException replaced) {
      log.contradicted(file, replaced);
    } catch (IOException noDamage) {
      SegmentedLog.warnOfFailedCheck(file, noDamage);
    }
  }

  /**
   * Verifies about this many bytes of one file, and returns how many it has verified. It returns -1
   * at the end of a pass, and the next step begins another one.
   */
  public long step(long maxBytes) {
    Optional<SegmentedLog.Extent> next = log.extentFrom(sequence);
    if (next.isEmpty()) {
      sequence = 0;
      log.verifyCopy();
      return -1;
    }
    Segment segment = next.get().segment();
    long from =
        segment.sequence() == sequence
            ? Math.max(offset, SegmentHeader.BYTES)
            : SegmentHeader.BYTES;
    long end = next.get().end();
    long at = from;
    try (SegmentReader reader = SegmentReader.open(disk, segment.path())) {
      boolean expected = reader.header().equals(segment.header());
      if (!expected && reader.header().sequence() == segment.sequence()) {
        throw new LogContradictionException(
            segment.path()
                + " was replaced by a file of another WAL while this member was running; put the"
                + " right file back, or replace this member");
      }
      for (; at < Math.min(end, from + maxBytes); at = reader.next()) {
        if (!expected || !reader.read(at)) {
          throw new LogCorruptException(segment.path(), at, "a record can no longer be read");
        }
      }
    } catch (IOException failure) {
      report(segment.path(), failure);
      end = 0;
    }
    sequence = at < end ? segment.sequence() : segment.sequence() + 1;
    offset = at < end ? at : 0;
    return at - from;
  }
}
