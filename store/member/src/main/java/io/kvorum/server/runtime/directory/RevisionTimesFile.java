package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.files.WriteGuard;
import io.kvorum.server.apply.RevisionTimes;
import io.kvorum.server.apply.RevisionTimes.Span;
import io.kvorum.server.logging.Log;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Keeps the {@link RevisionTimes} in a file, without fsync. A record has a span's last revision,
 * its second, and a checksum that also covers the span's start and the history id. Reading ends at
 * the first record that does not match, so a torn or foreign file only makes times unknown. A
 * thinned span has an inverted checksum, so that release 0.6.0 does not take its time for exact.
 */
public final class RevisionTimesFile {
  private static final Log LOG = Log.of(RevisionTimesFile.class);
  private static final int RECORD_BYTES = 20;
  private static final int RECORDS_PER_WRITE = 4_096;

  private final Path file;
  private final RevisionTimes times;
  private long history;
  private boolean failing;

  /** Loads the times up to the checkpoint's revision. The replay of the WAL adds the rest. */
  public RevisionTimesFile(Path file, RevisionTimes times, long history, long revision) {
    this.file = file;
    this.times = times;
    this.history = history;
    times.reset(0);
    try {
      if (CheckedFiles.exists(file)) {
        load();
      }
    } catch (IOException e) {
      LOG.warn("cannot read the times of earlier revisions", "path", file, "error", e.toString());
    }
    times.moveTo(revision);
  }

  private void load() throws IOException {
    try (var in = new BufferedInputStream(Files.newInputStream(file))) {
      ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
      for (long after = 0; in.readNBytes(record.array(), 0, RECORD_BYTES) == RECORD_BYTES; ) {
        long last = record.rewind().getLong();
        long second = record.getLong();
        boolean thinned = !Arrays.equals(record.array(), encode(after, last, second, false));
        if (thinned && !Arrays.equals(record.array(), encode(after, last, second, true))) {
          return;
        }
        times.extend(last, second);
        if (thinned) {
          times.markThinned();
        }
        after = last;
      }
    }
  }

  /** Writes what has changed, once the history has an id. The next call repeats a failed write. */
  public synchronized void save(long historyNow, WriteGuard guard) throws IOException {
    if (failing || historyNow != history) {
      times.markUnsaved();
    }
    history = historyNow;
    List<Span> spans = times.takeUnsaved(RECORDS_PER_WRITE);
    if (spans.isEmpty() || history == 0) {
      return;
    }
    failing = true;
    guard.check();
    write(spans);
    failing = false;
  }

  private void write(List<Span> spans) throws IOException {
    try (var channel = PrivateFiles.open(file)) {
      while (!spans.isEmpty()) {
        ByteBuffer bytes = ByteBuffer.allocate(spans.size() * RECORD_BYTES);
        spans.forEach(
            span -> bytes.put(encode(span.after(), span.last(), span.second(), span.thinned())));
        channel.position((long) spans.getFirst().position() * RECORD_BYTES);
        Channels.newOutputStream(channel).write(bytes.array());
        spans = spans.size() < RECORDS_PER_WRITE ? List.of() : times.takeUnsaved(spans.size());
      }
      channel.truncate(channel.position());
    }
  }

  private byte[] encode(long after, long last, long second, boolean thinned) {
    ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES).putLong(last).putLong(second);
    CRC32C checksum = new CRC32C();
    checksum.update(ByteBuffer.allocate(2 * Long.BYTES).putLong(history).putLong(after).array());
    checksum.update(record.array());
    return record.putInt((int) checksum.getValue() ^ (thinned ? -1 : 0)).array();
  }
}
