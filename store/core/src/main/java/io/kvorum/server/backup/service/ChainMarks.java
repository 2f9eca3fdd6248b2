package io.kvorum.server.backup.service;

import io.kvorum.client.LimitedInput;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FileErrors;
import io.kvorum.files.PrivateFiles;
import io.kvorum.files.WriteGuard;
import io.kvorum.raft.log.LogHolds;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * How far the chains of backups are, so that the log behind their ends is kept for their next deltas, also across a restart. Three bounds: four chains (the one that was heard of longest ago
 * goes), two days without news of a chain, and {@link io.kvorum.raft.log.LogVolume#heldBytesMax} bytes of log. Beyond them the next delta finds a gap.
 *
 * <p>The file has a line for each chain: name, index, milliseconds since 1970. It is no part of the replicated state: without it, or with another one, only the next delta may find a gap.
 */
public final class ChainMarks {
  private static final Log LOG = Log.of(ChainMarks.class);
  /** The most entries at the end of a chain that the next delta compares with the member's log. They are kept too. */
  public static final int COMPARED_ENTRIES = 64;

  static final int CHAINS_MAX = 4;
  static final long SILENCE_MILLIS = TimeUnit.DAYS.toMillis(2);
  private static final Pattern NAME = Pattern.compile("[0-9A-Za-z._-]{1,64}");

  private final Path file;
  private final WriteGuard guard;
  private final LogHolds holds;
  private final LongSupplier clockMillis;
  private final Executor writer;
  private final List<Mark> marks = new ArrayList<>();

  private record Mark(String chain, long index, long heardMillis, LogHolds.Hold hold) {}

  /**
   * Takes up what the file says; one that is damaged counts as empty.
   *
   * @param file may not exist
   * @param writer where the file is written; what it refuses is written with the next news
   */
  public ChainMarks(Path file, WriteGuard guard, LogHolds holds, LongSupplier clockMillis, Executor writer) throws IOException {
    this.guard = guard;
    this.file = file;
    this.holds = holds;
    this.clockMillis = clockMillis;
    this.writer = writer;
    try {
      for (String line : CheckedFiles.exists(file) ? new String(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX), StandardCharsets.UTF_8).lines().toList() : List.<String>of()) {
        String[] parts = line.split(" ");
        // A damaged time must not keep the WAL for years.
        put(parts[0], Long.parseLong(parts[1]), Math.min(Long.parseLong(parts[2]), clockMillis.getAsLong()));
      }
    } catch (IOException | RuntimeException damaged) {
      if (damaged instanceof IOException failure && !(failure instanceof LimitedInput.TooLargeException)) {
        FileErrors.requireDamage(failure);
      }
      LOG.warn("cannot read the progress of earlier backups; the next delta backup may fail with DeltaGap", "file", file, "error", String.valueOf(damaged.getMessage()));
    }
    expire();
  }

  /** The name of the chains that end at a place: there is one at a time that goes on. */
  public static String nameOf(String place) {
    return UUID.nameUUIDFromBytes(place.getBytes(StandardCharsets.UTF_8)).toString();
  }

  /** Returns the first entry that a delta needs after a backup that ends at this index. */
  static long firstKept(long index) {
    return Math.max(1, index + 1 - COMPARED_ENTRIES);
  }

  /** Whether it can be the name of a chain. */
  static boolean isName(String chain) {
    return NAME.matcher(chain).matches();
  }

  /** A chain ends at this entry now. What is no name of a chain is ignored. Never blocks on the disk. */
  public synchronized void set(String chain, long index) {
    if (!isName(chain)) {
      return;
    }
    long now = clockMillis.getAsLong();
    // A clock that is behind must not age the chain, and one that was ahead must not keep the WAL for years.
    long before = marks.stream().filter(mark -> mark.chain.equals(chain)).mapToLong(Mark::heardMillis).max().orElse(now);
    put(chain, index, Math.clamp(before, now, now + SILENCE_MILLIS));
    expire();
    try {
      writer.execute(this::write);
    } catch (RejectedExecutionException busy) {
      LOG.warn("too busy to save the progress of backups; it is saved with the next backup", "file", file);
    }
  }

  private void put(String chain, long index, long heard) {
    drop(marks.stream().filter(mark -> mark.chain.equals(chain)).toList());
    marks.add(new Mark(chain, index, heard, holds.hold(firstKept(index))));
    marks.sort(Comparator.comparingLong(Mark::heardMillis).reversed());
    drop(List.copyOf(marks.subList(Math.min(CHAINS_MAX, marks.size()), marks.size())));
  }

  /** Lets go of chains that nobody has spoken of for long; to be called now and then. */
  synchronized void expire() {
    long oldest = clockMillis.getAsLong() - SILENCE_MILLIS;
    drop(marks.stream().filter(mark -> mark.heardMillis < oldest).toList());
  }

  private void drop(List<Mark> gone) {
    gone.forEach(mark -> mark.hold.close());
    marks.removeAll(gone);
  }

  private void write() {
    try {
      guard.check();
      PrivateFiles.replace(file, text().getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      LOG.warn("cannot save the progress of backups; after a restart the next delta backup may fail with DeltaGap", "file", file, "error", String.valueOf(e.getMessage()));
    }
  }

  private synchronized String text() {
    StringBuilder text = new StringBuilder();
    marks.forEach(mark -> text.append(mark.chain).append(' ').append(mark.index).append(' ').append(mark.heardMillis).append('\n'));
    return text.toString();
  }
}
