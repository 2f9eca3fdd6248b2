package io.kvorum.server.offline;

import io.kvorum.raft.Membership;
import java.util.List;
import java.util.NavigableMap;

/**
 * The terms and memberships in one member's Raft log, without the content of its entries.
 *
 * @param id the member's id
 * @param term the member's current term
 * @param known the last index that the member recorded as committed
 * @param terms the term that begins at each index; the first index is that of the entry before the
 *     log
 * @param last the index of the last entry
 * @param memberships the membership that takes effect at each index; the first index is at most
 *     {@code known}
 */
record LogSummary(
    long id,
    long term,
    long known,
    NavigableMap<Long, Long> terms,
    long last,
    NavigableMap<Long, Membership> memberships) {

  /** Returns the index of the entry just before the log's first entry. */
  long base() {
    return terms.firstKey();
  }

  long term(long index) {
    return terms.floorEntry(index).getValue();
  }

  long lastTerm() {
    return terms.lastEntry().getValue();
  }

  /**
   * Whether the log has an entry with this index and term, which implies the same entries before
   * it.
   */
  boolean holds(long index, long termOfEntry) {
    return index >= base() && index <= last && term(index) == termOfEntry;
  }

  /**
   * Returns the index of the last entry that both logs share, or {@code from} if that is higher.
   */
  long common(LogSummary other, long from) {
    long at = Math.min(last, other.last);
    while (at > from && term(at) != other.term(at)) {
      at--;
    }
    return Math.max(at, from);
  }

  Membership membership(long index) {
    return memberships.floorEntry(index).getValue();
  }

  /**
   * Returns the indexes of the membership changes whose voters may have committed the entries after
   * {@code index}: the last change up to there, and the change before it. The earlier voters
   * committed the last change, and possibly entries after it.
   */
  List<Long> deciding(long index) {
    Long last = memberships.floorKey(index);
    Long before = memberships.lowerKey(last);
    return before == null ? List.of(last) : List.of(last, before);
  }

  /**
   * Returns the last index that the voters of a membership change can commit. It lies just before
   * the second change after theirs.
   */
  long end(long change) {
    return memberships.tailMap(change, false).keySet().stream()
        .skip(1)
        .findFirst()
        .map(second -> Math.min(second - 1, last))
        .orElse(last);
  }

  /**
   * Whether the two logs record different entries as committed, which members of one cluster never
   * do.
   */
  boolean contradicts(LogSummary other) {
    long at = Math.min(known, other.known);
    return at >= base() && at >= other.base() && term(at) != other.term(at);
  }
}
