package io.kvorum.server.agent.saved;

import com.google.protobuf.ByteString;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps a file equal to a set of key-value pairs. The owner of the pairs makes all calls, one at a
 * time. Another thread writes, so a slow or full disk does not hold up the owner.
 *
 * <ol>
 *   <li>The owner reports each change, and calls {@link #save} once a second. That appends the
 *       changes. Without changes, it appends the position every {@value #IDLE_SECONDS} seconds.
 *   <li>A snapshot replaces the file at first, and when the appended bytes exceed half of the last
 *       snapshot. It also does when more than {@value #BUFFER_BYTES_MAX} bytes of changes wait.
 *   <li>Snapshots are written at an average of at most {@value #SNAPSHOT_BYTES_PER_SECOND} bytes
 *       per second. While one is due, the file keeps its older state.
 *   <li>After a failed write the file is deleted if the pairs have changed since it was written.
 *       The next attempt follows after {@value #RETRY_SECONDS} seconds.
 * </ol>
 */
public final class SavedState {
  static final int BUFFER_BYTES_MAX = 2 << 20;
  static final long JOURNAL_BYTES_MIN = 1 << 20;
  static final long SNAPSHOT_BYTES_PER_SECOND = 1 << 20;
  static final long IDLE_SECONDS = 10;
  static final long RETRY_SECONDS = 30;

  private static final long CLOSE_SECONDS = 3;
  private static final Log LOG = Log.of(SavedState.class);

  /** All pairs at one moment. Another thread reads and closes it. */
  public interface Snapshot extends AutoCloseable {
    void writeTo(PairSink sink) throws IOException;

    @Override
    default void close() {}
  }

  private interface Write {
    void run() throws IOException;
  }

  private final SavedFile file;
  private final ByteString identity;
  private final LongSupplier nanoTime;
  private final InstantSource wallClock;
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("agent-save").factory());
  private final ByteString.Output changes = ByteString.newOutput();
  private final LongAdder writtenBytes = new LongAdder();
  private final LongAdder failures = new LongAdder();

  /** The latest write, and whether it succeeded. */
  private CompletableFuture<Boolean> writing = CompletableFuture.completedFuture(true);

  private boolean needsSnapshot = true;
  private long journalBytes;
  private long savedNanos;
  private volatile long snapshotBytes;
  private volatile long nextSnapshotNanos;

  /** The position that the file is known to have. */
  private volatile Optional<Position> stored = Optional.empty();

  /**
   * Creates the state of a file.
   *
   * @param identity says whose pairs these are; a file with another identity is never used
   */
  public SavedState(
      SavedFile file, ByteString identity, LongSupplier nanoTime, InstantSource wallClock) {
    this.file = file;
    this.identity = identity;
    this.nanoTime = nanoTime;
    this.wallClock = wallClock;
    this.nextSnapshotNanos = nanoTime.getAsLong();
  }

  /**
   * Replays the saved pairs, before anything has been saved. An undamaged file that cannot be used
   * stays until the cluster responds, because the next start may be able to use it.
   *
   * @return nothing if there is no usable file; the caller must then ignore what it has received
   */
  public Optional<Position> load(int pairBytesMax, PairSink sink) {
    try {
      stored =
          file.recover()
              ? Optional.of(
                  SavedFormat.read(file.path(), identity, pairBytesMax, wallClock.millis(), sink))
              : Optional.empty();
      return stored;
    } catch (SavedFormat.DamagedException damaged) {
      LOG.warn(
          "the saved state is incomplete or damaged, deleting it", "file", file.path().toString());
      discard();
      return Optional.empty();
    } catch (IOException e) {
      LOG.warn("cannot use the saved state", "file", file.path().toString(), "reason", reason(e));
      return Optional.empty();
    }
  }

  /** Returns the time by the clock that the times in the file refer to. */
  public Instant now() {
    return wallClock.instant();
  }

  private static String reason(Exception e) {
    return e.getClass() == IOException.class ? e.getMessage() : e.toString();
  }

  /** Reports a change. An empty value deletes the key. */
  public void changed(ByteString key, ByteString value) {
    if ((long) changes.size() + key.size() + value.size() > BUFFER_BYTES_MAX) {
      replaced();
    }
    if (!needsSnapshot) {
      try {
        SavedFormat.writePair(changes, key, value);
      } catch (IOException impossible) {
        throw new UncheckedIOException(impossible);
      }
    }
  }

  /** Reports that all pairs have been replaced. */
  public void replaced() {
    needsSnapshot = true;
    changes.reset();
  }

  /** Deletes the file before it returns, because its pairs must never be served again. */
  public void discard() {
    replaced();
    file.delete();
    start(Optional.empty(), file::syncDirectory);
  }

  /** Starts to write what is due, unless the previous write is still running. */
  public void save(Position position, Supplier<Snapshot> pairs) {
    if (writing.isDone()) {
      save(position, pairs, false);
    }
  }

  private void save(Position position, Supplier<Snapshot> pairs, boolean last) {
    long now = nanoTime.getAsLong();
    boolean journalFull = journalBytes > Math.max(JOURNAL_BYTES_MIN, snapshotBytes / 2);
    if (!writing.join() || (journalFull && !last)) {
      replaced();
    }
    if (needsSnapshot) {
      if (last || now - nextSnapshotNanos >= 0) {
        startSnapshot(position, pairs.get());
        savedNanos = now;
      }
    } else if (last
        || changes.size() > 0
        || stored.filter(known -> known.term() != position.term()).isPresent()
        || now - savedNanos >= TimeUnit.SECONDS.toNanos(IDLE_SECONDS)) {
      startAppend(position);
      savedNanos = now;
    }
  }

  private void startSnapshot(Position position, Snapshot snapshot) {
    needsSnapshot = false;
    journalBytes = 0;
    long generation = file.generation();
    long wallMillis = wallClock.millis();
    SavedFile.Content content =
        out -> {
          SavedFormat.writeHeader(out, identity);
          snapshot.writeTo((key, value) -> SavedFormat.writePair(out, key, value));
          SavedFormat.writeCommit(out, position, wallMillis);
        };
    start(
        Optional.of(position),
        () -> {
          try (snapshot) {
            snapshotBytes = file.replace(generation, content);
          }
          writtenBytes.add(snapshotBytes);
          long pauseNanos =
              snapshotBytes * (TimeUnit.SECONDS.toNanos(1) / SNAPSHOT_BYTES_PER_SECOND);
          nextSnapshotNanos = nanoTime.getAsLong() + pauseNanos;
        });
  }

  private void startAppend(Position position) {
    try {
      SavedFormat.writeCommit(changes, position, wallClock.millis());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    ByteString batch = changes.toByteString();
    changes.reset();
    journalBytes += batch.size();
    start(
        Optional.of(position),
        () -> {
          file.append(batch);
          writtenBytes.add(batch.size());
        });
  }

  private void start(Optional<Position> target, Write write) {
    long generation = file.generation();
    writing =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                write.run();
                stored = target;
                return true;
              } catch (IOException | RuntimeException e) {
                // A write fails harmlessly if the file was discarded meanwhile.
                if (generation == file.generation()) {
                  failed(e, target.filter(this::isStored).isEmpty());
                }
                return false;
              }
            },
            writer);
  }

  private boolean isStored(Position position) {
    return stored
        .filter(known ->
            known.revision() == position.revision()
                && known.clusterId() == position.clusterId()
                && known.historyId().equals(position.historyId()))
        .isPresent();
  }

  private void failed(Exception reason, boolean outdated) {
    failures.increment();
    nextSnapshotNanos = nanoTime.getAsLong() + TimeUnit.SECONDS.toNanos(RETRY_SECONDS);
    if (outdated) {
      file.delete();
    }
    LOG.warn(
        "cannot save the agent's state, so a restart during an outage may lose it; check the"
            + " space and the permissions of --data-dir",
        "file",
        file.path().toString(),
        "reason",
        reason(reason),
        "retry-seconds",
        RETRY_SECONDS);
  }

  /** Saves for the last time, within {@value #CLOSE_SECONDS} seconds for each of two writes. */
  public void saveAndClose(Position position, Supplier<Snapshot> pairs) {
    if (awaitWrite()) {
      save(position, pairs, true);
    }
    close();
  }

  /** Waits for the running write. The file stays. */
  public void close() {
    awaitWrite();
    writer.shutdownNow();
  }

  /** Returns whether the running write has ended in time. */
  boolean awaitWrite() {
    try {
      writing.get(CLOSE_SECONDS, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException | TimeoutException late) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Writes the metrics of this file. Any thread may call this. */
  public void collect(MetricsText out, String prefix) {
    out.counter(
            prefix + "_saved_bytes_total",
            "Bytes written to --data-dir for a restart during an outage.",
            writtenBytes.sum())
        .counter(
            prefix + "_save_failures_total",
            "Failed writes of the state that is kept for a restart during an outage.",
            failures.sum());
  }
}
