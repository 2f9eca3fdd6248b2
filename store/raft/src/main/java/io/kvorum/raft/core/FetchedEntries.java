package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Copies from peers that stand in for damaged entries of the stored log. */
final class FetchedEntries {
  /** Beyond this size, applied entries are dropped, and no more are fetched ahead of the apply. */
  private static final long BYTES_MAX = 16 << 20;

  private final TreeMap<Long, Entry> entries = new TreeMap<>();
  private long bytes;
  private long totalBytes;

  void add(List<Entry> fetched, long applied) {
    dropApplied(applied);
    for (Entry entry : fetched) {
      totalBytes += entry.sizeBytes();
      if (entries.putIfAbsent(entry.index(), entry) == null) {
        bytes += entry.sizeBytes();
      }
    }
  }

  boolean hasRoom(long applied) {
    dropApplied(applied);
    return bytes <= BYTES_MAX;
  }

  private void dropApplied(long applied) {
    while (bytes > BYTES_MAX && entries.firstKey() <= applied) {
      bytes -= entries.pollFirstEntry().getValue().sizeBytes();
    }
  }

  void removeBefore(long index) {
    remove(entries.headMap(index));
  }

  void removeFrom(long index) {
    remove(entries.tailMap(index));
  }

  private void remove(Map<Long, Entry> range) {
    range.values().forEach(entry -> bytes -= entry.sizeBytes());
    range.clear();
  }

  boolean contains(long index) {
    return !entries.isEmpty() && entries.containsKey(index);
  }

  /** Returns consecutive entries of {@code [from, to)} up to {@code maxBytes}, and at least one. */
  List<Entry> slice(long from, long to, long maxBytes) {
    List<Entry> slice = new ArrayList<>();
    long taken = 0;
    for (Entry entry : entries.subMap(from, to).values()) {
      taken += entry.sizeBytes();
      if (entry.index() != from + slice.size() || (taken > maxBytes && !slice.isEmpty())) {
        break;
      }
      slice.add(entry);
    }
    return slice;
  }

  /** The size of all entries that were ever added. */
  long totalBytes() {
    return totalBytes;
  }
}
