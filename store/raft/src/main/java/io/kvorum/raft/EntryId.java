package io.kvorum.raft;

/** The index and the term that identify an entry. */
public record EntryId(long index, long term) {
  public static final EntryId NONE = new EntryId(0, 0);

  /** Whether a log that ends in this entry is more up to date than one that ends in the other. */
  public boolean isAfter(EntryId other) {
    return term > other.term || (term == other.term && index > other.index);
  }

  /** Returns the later of the two entries. */
  public EntryId max(EntryId other) {
    return other.isAfter(this) ? other : this;
  }

  /** Returns this entry if a log with that last entry ends before it, and otherwise NONE. */
  public EntryId ifAfter(EntryId last) {
    return isAfter(last) ? this : NONE;
  }
}
