package io.kvorum.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** The stored log, as consensus reads it. Implementations answer from memory or from disk; they never block on a sync. */
public interface LogView {
  /** Lowest index whose entry can be read; {@code snapshotIndex + 1} when nothing was cut since. */
  long firstIndex();

  /** Highest index that has been handed to the log, {@code firstIndex - 1} when empty. */
  long lastIndex();

  /**
   * Term of the entry at {@code index}; also known for {@code firstIndex - 1} (0 for index 0).
   *
   * @throws CompactedException below {@code firstIndex - 1}
   * @throws IndexOutOfBoundsException above {@code lastIndex}
   */
  long term(long index);

  /**
   * Entries {@code [from, to)}, cut so that their sizes add up to at most {@code maxBytes}, but at least one. Only a {@link NonBlockingLog} may return none.
   *
   * @throws CompactedException if {@code from < firstIndex}
   * @throws DamagedException if the first one cannot be read back from the disk as it was written; the list ends before any later such entry
   * @throws IndexOutOfBoundsException if {@code to > lastIndex + 1}
   */
  List<Entry> entries(long from, long to, long maxBytes);

  /** As {@link #entries}, but returns an empty list if the first entry would have to be read from the disk. */
  List<Entry> entriesInMemory(long from, long to, long maxBytes);

  /** The highest term of which acknowledged entries beyond {@link #lastIndex} may have been lost without a trace, or 0. The member's own term is higher. */
  default long lostTerm() {
    return 0;
  }

  /** The newest entry that the member's files know to be committed, if the log has lost it. */
  default EntryId lostCommit() {
    return EntryId.NONE;
  }

  /** The content of a stored entry is lost. Its term is still known. */
  final class DamagedException extends UncheckedIOException {
    private static final long serialVersionUID = 1L;

    public DamagedException(IOException cause) {
      super(cause.getMessage(), cause);
    }
  }

  /** The asked entry has been cut; a follower that needs it gets a snapshot. */
  final class CompactedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public CompactedException(long index, long firstIndex) {
      super("index " + index + " has been cut from the log, which begins at " + firstIndex);
    }
  }
}
