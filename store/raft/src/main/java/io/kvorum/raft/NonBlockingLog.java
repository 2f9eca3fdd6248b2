package io.kvorum.raft;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * A view of the log that never waits for the disk. If entries are not in memory, {@link #entries}
 * returns an empty list and has another thread read them. {@link #deliver} announces the result,
 * which stays available until its next call.
 *
 * <p>The log may change during a read. An index and a term identify one entry, so a result counts
 * as far as the log still has its terms. One thread at a time may use this class.
 */
public final class NonBlockingLog implements LogView {
  /** Further reads are not started. Their callers ask again after the next delivery or tick. */
  private static final int READS_MAX = 16;

  /** The outcome of a read. It returns the entries, or throws what the read has thrown. */
  private record Read(long from, long term, Supplier<List<Entry>> outcome) {}

  private final LogView stored;
  private final Executor reader;
  private final Runnable finishedRead;
  private final Set<Long> started = new HashSet<>();
  private final Queue<Read> finished = new ConcurrentLinkedQueue<>();
  private final Map<Long, Read> delivered = new HashMap<>();
  private boolean waits = true;

  /**
   * Creates a view that still waits for the disk until {@link #stopWaiting}, as a start must.
   *
   * @param finishedRead tells the owner, on the reader's thread, that it should call {@link
   *     #deliver}
   */
  public NonBlockingLog(LogView stored, Executor reader, Runnable finishedRead) {
    this.stored = stored;
    this.reader = reader;
    this.finishedRead = finishedRead;
  }

  public void stopWaiting() {
    waits = false;
  }

  public boolean hasFinishedRead() {
    return !finished.isEmpty();
  }

  /** Frees the earlier results, and announces the first index of each read that has finished. */
  public void deliver(LongConsumer listener) {
    delivered.clear();
    for (Read read = finished.poll(); read != null; read = finished.poll()) {
      started.remove(read.from());
      delivered.put(read.from(), read);
      listener.accept(read.from());
    }
  }

  @Override
  public List<Entry> entries(long from, long to, long maxBytes) {
    if (waits) {
      return stored.entries(from, to, maxBytes);
    }
    List<Entry> inMemory = stored.entriesInMemory(from, to, maxBytes);
    if (!inMemory.isEmpty()) {
      return inMemory;
    }
    long term = stored.term(from);
    Read read = delivered.get(from);
    List<Entry> current =
        read != null && read.term() == term
            ? current(read.outcome().get(), to, maxBytes)
            : List.of();
    if (current.isEmpty() && started.size() < READS_MAX && started.add(from)) {
      reader.execute(() -> {
        finished.add(new Read(from, term, read(from, to, maxBytes)));
        finishedRead.run();
      });
    }
    return current;
  }

  private Supplier<List<Entry>> read(long from, long to, long maxBytes) {
    try {
      List<Entry> entries = stored.entries(from, to, maxBytes);
      return () -> entries;
    } catch (CompactedException | IndexOutOfBoundsException logHasChanged) {
      return List::of;
    } catch (RuntimeException | Error failure) {
      return () -> {
        throw failure;
      };
    }
  }

  private List<Entry> current(List<Entry> read, long to, long maxBytes) {
    List<Entry> entries = new ArrayList<>();
    long bytes = 0;
    for (Entry entry : read) {
      bytes += entry.sizeBytes();
      if (entry.index() >= to
          || stored.term(entry.index()) != entry.term()
          || (bytes > maxBytes && !entries.isEmpty())) {
        break;
      }
      entries.add(entry);
    }
    return entries;
  }

  @Override
  public List<Entry> entriesInMemory(long from, long to, long maxBytes) {
    return stored.entriesInMemory(from, to, maxBytes);
  }

  @Override
  public long firstIndex() {
    return stored.firstIndex();
  }

  @Override
  public long lastIndex() {
    return stored.lastIndex();
  }

  @Override
  public long term(long index) {
    return stored.term(index);
  }

  @Override
  public long lostTerm() {
    return stored.lostTerm();
  }

  @Override
  public EntryId lostCommit() {
    return stored.lostCommit();
  }
}
