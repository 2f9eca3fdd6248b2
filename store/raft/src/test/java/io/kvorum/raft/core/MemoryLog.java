package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.LogView;
import io.kvorum.raft.SnapshotMeta;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/** A log in memory. A test member keeps two: what was handed to the log, and what of it is durable. */
public final class MemoryLog implements LogView {
  private List<Entry> entries = new ArrayList<>();
  private long baseIndex;
  private long baseTerm;

  /** The entries whose content cannot be read. */
  final TreeSet<Long> damaged = new TreeSet<>();

  private long lostTerm;
  private EntryId lostCommit = EntryId.NONE;

  /** So many of the newest entries need no read from the disk. */
  int inMemory = Integer.MAX_VALUE;

  MemoryLog copy() {
    MemoryLog copy = new MemoryLog();
    copy.entries = new ArrayList<>(entries);
    copy.baseIndex = baseIndex;
    copy.baseTerm = baseTerm;
    copy.damaged.addAll(damaged);
    copy.lostTerm = lostTerm;
    copy.lostCommit = lostCommit;
    return copy;
  }

  void append(List<Entry> more) {
    if (more.isEmpty()) {
      return;
    }
    long from = more.getFirst().index();
    if (from <= baseIndex || from > lastIndex() + 1) {
      throw new IllegalStateException("append at " + from + " to log " + firstIndex() + ".." + lastIndex());
    }
    int keep = (int) (from - firstIndex());
    if (keep < entries.size()) {
      entries.subList(keep, entries.size()).clear();
    }
    entries.addAll(more);
    damaged.tailSet(from).clear();
    lostTerm = more.getLast().term() > lostTerm ? 0 : lostTerm;
  }

  /** Loses the entries after this index, which are all of its term, without a trace of their number. */
  void loseAfter(long index) {
    entries.subList((int) (index - baseIndex), entries.size()).clear();
    damaged.tailSet(index + 1).clear();
    lostTerm = Math.max(lostTerm, term(index));
  }

  /** Notes what the files say after a loss. */
  void distrust(long newLostTerm, EntryId commit) {
    lostTerm = newLostTerm;
    lostCommit = commit;
  }

  EntryId last() {
    return new EntryId(lastIndex(), term(lastIndex()));
  }

  @Override
  public long lostTerm() {
    return lostTerm;
  }

  @Override
  public EntryId lostCommit() {
    return lostCommit.ifAfter(last());
  }

  void cutTo(long index) {
    if (index <= baseIndex) {
      return;
    }
    long term = term(index);
    entries = new ArrayList<>(entries.subList((int) (index - baseIndex), entries.size()));
    baseIndex = index;
    baseTerm = term;
    damaged.headSet(index + 1).clear();
  }

  void reset(SnapshotMeta meta) {
    entries = new ArrayList<>();
    baseIndex = meta.index();
    baseTerm = meta.term();
    damaged.clear();
    lostTerm = baseTerm > lostTerm ? 0 : lostTerm;
  }

  @Override
  public long firstIndex() {
    return baseIndex + 1;
  }

  @Override
  public long lastIndex() {
    return baseIndex + entries.size();
  }

  @Override
  public long term(long index) {
    if (index == baseIndex) {
      return baseTerm;
    }
    return get(index).term();
  }

  Entry get(long index) {
    if (index < firstIndex()) {
      throw new CompactedException(index, firstIndex());
    }
    return entries.get((int) (index - firstIndex()));
  }

  @Override
  public List<Entry> entriesInMemory(long from, long to, long maxBytes) {
    return from < firstIndex() || lastIndex() - from < inMemory ? entries(from, to, maxBytes) : List.of();
  }

  @Override
  public List<Entry> entries(long from, long to, long maxBytes) {
    if (from < firstIndex()) {
      throw new CompactedException(from, firstIndex());
    }
    if (to > lastIndex() + 1) {
      throw new IndexOutOfBoundsException("to " + to + " beyond " + lastIndex());
    }
    List<Entry> result = new ArrayList<>();
    long bytes = 0;
    for (long i = from; i < to; i++) {
      if (damaged.contains(i)) {
        if (result.isEmpty()) {
          throw new DamagedException(new IOException("entry " + i + " is damaged"));
        }
        break;
      }
      Entry entry = get(i);
      bytes += entry.sizeBytes();
      if (bytes > maxBytes && !result.isEmpty()) {
        break;
      }
      result.add(entry);
    }
    return result;
  }
}
