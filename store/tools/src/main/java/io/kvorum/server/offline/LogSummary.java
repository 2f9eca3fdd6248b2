package io.kvorum.server.offline;

import io.kvorum.raft.Membership;
import java.util.List;
import java.util.NavigableMap;

/**
 * What one member's log says of terms and voters, without the content of its entries.
 *
 * @param id the member
 * @param term the newest term that it took part in
 * @param known last entry of which it noted that it is committed
 * @param terms the term from an index on; the first index is that of the entry before the log
 * @param last index of the last entry
 * @param memberships who takes part from an entry on. The first one is not behind {@code known}
 */
record LogSummary(
    long id,
    long term,
    long known,
    NavigableMap<Long, Long> terms,
    long last,
    NavigableMap<Long, Membership> memberships) {

  /** Index of the entry before the log's first one. */
  long base() {
    return terms.firstKey();
  }

  long term(long index) {
    return terms.floorEntry(index).getValue();
  }

  long lastTerm() {
    return terms.lastEntry().getValue();
  }

  /** Whether the log has this very entry, and so all before it that belong to it. */
  boolean holds(long index, long termOfEntry) {
    return index >= base() && index <= last && term(index) == termOfEntry;
  }

  /** The last entry that both logs have, as far as it is behind {@code from}; else that. */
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
   * The changes of the membership whose members may have decided about what follows an entry: the
   * last one up to there, and the one before, whose members decided about that and maybe more.
   */
  List<Long> deciding(long index) {
    Long last = memberships.floorKey(index);
    Long before = memberships.lowerKey(last);
    return before == null ? List.of(last) : List.of(last, before);
  }

  /**
   * The last entry that the members since a change decide about: the second next change ends it.
   */
  long end(long change) {
    return memberships.tailMap(change, false).keySet().stream()
        .skip(1)
        .findFirst()
        .map(second -> Math.min(second - 1, last))
        .orElse(last);
  }

  /** Whether the two call different entries committed, as members of one cluster never do. */
  boolean contradicts(LogSummary other) {
    long at = Math.min(known, other.known);
    return at >= base() && at >= other.base() && term(at) != other.term(at);
  }
}
