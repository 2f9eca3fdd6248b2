package io.kvorum.raft.core;

import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.LogView;
import io.kvorum.raft.SnapshotMeta;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The log as the protocol sees it: stored entries through {@link LogView}, entries that are not durable yet in {@link EntryTail}, and the marks
 *
 * <pre>  applied &lt;= emitted &lt;= min(commit, persisted),   persisted &lt;= handed &lt;= last</pre>
 *
 * <ul>
 *   <li>{@code handed}: given out in {@link Ready#append()};
 *   <li>{@code persisted}: known to be durable. Each hand-out is remembered until the driver reports it. An overwritten suffix lowers what
 *       the earlier hand-outs count for, so that a late report of overwritten entries never makes their successors look durable, even when
 *       index and term recur;
 *   <li>{@code emitted}: given out in {@link Ready#committed()}.
 * </ul>
 */
final class RaftLog {
  /** Durable entries kept in memory for apply. */
  private static final long KEEP_BYTES = 16 << 20;

  /** A hand-out: identified by its last entry, counting for {@code upTo} only. */
  private static final class HandOut {
    final long index;
    final long term;
    long upTo;

    HandOut(long index, long term) {
      this.index = index;
      this.term = term;
      this.upTo = index;
    }
  }

  /** How an entry of another log relates to this log. */
  enum Comparison {
    SAME,
    DIFFERENT,
    /** This log ends before the entry. */
    ABSENT,
    /** The entry was cut from this log, or its term is not given. */
    UNKNOWN
  }

  private final LogView stored;
  private final EntryTail tail;
  private final ArrayDeque<HandOut> handOuts = new ArrayDeque<>();
  private final FetchedEntries fetched = new FetchedEntries();
  private SnapshotMeta installing;

  /** The lowest entry beyond {@code emitted} that is known to be unreadable, or 0. */
  private long missing;

  /** The next entry to apply, while it is being read from the disk. */
  private long awaited;

  private long lostTerm;
  private EntryId lostCommit;
  private long installedIndex;
  private long installedTerm;
  private long lastTerm;
  private long handed;
  private long persisted;
  private long commit;
  private long emitted;
  private long emittedBytes;
  private long applied;

  RaftLog(LogView stored, long commit, long applied) {
    long last = stored.lastIndex();
    if (applied > last || applied < stored.firstIndex() - 1) {
      throw new IllegalArgumentException("applied index " + applied + " lies outside the log " + stored.firstIndex() + ".." + last);
    }
    this.stored = stored;
    this.tail = new EntryTail(last + 1);
    this.handed = last;
    this.persisted = last;
    this.lastTerm = stored.term(last);
    this.lostTerm = lastTerm > stored.lostTerm() ? 0 : stored.lostTerm();
    this.lostCommit = stored.lostCommit().ifAfter(last());
    this.commit = Math.max(applied, Math.min(commit, last));
    this.applied = applied;
    this.emitted = applied;
  }

  long firstIndex() {
    return Math.max(stored.firstIndex(), installedIndex + 1);
  }

  long lastIndex() {
    return tail.lastIndex();
  }

  long lastTerm() {
    return lastTerm;
  }

  EntryId last() {
    return new EntryId(lastIndex(), lastTerm);
  }

  long commit() {
    return commit;
  }

  long applied() {
    return applied;
  }

  long persisted() {
    return persisted;
  }

  long missing() {
    return missing;
  }

  /** See {@link LogView#lostTerm}. An entry of a later term ends the doubt, because its leader had all committed entries. */
  long lostTerm() {
    return lostTerm;
  }

  /** See {@link LogView#lostCommit}. */
  EntryId lostCommit() {
    return lostCommit;
  }

  /** The log is about to end in this entry. The member stops if that entry and the lost commit cannot be in one log. */
  private void endsIn(long index, long term) {
    if (lostCommit.index() != 0) {
      if ((index <= lostCommit.index() && term > lostCommit.term()) || (index >= lostCommit.index() && term < lostCommit.term())) {
        throw new DivergedLogException(
            lostCommit.index(), "its WAL has lost the committed entry " + lostCommit.index() + " of term " + lostCommit.term() + ", and the leader has entry " + index + " of term " + term);
      }
      lostCommit = lostCommit.ifAfter(new EntryId(index, term));
    }
    lastTerm = term;
    lostTerm = lastTerm > lostTerm ? 0 : lostTerm;
  }

  /** Notes that an entry cannot be read. That holds nothing up if it was already handed out to be applied. */
  void misses(long index) {
    if (index > emitted && (missing == 0 || index < missing)) {
      missing = index;
    }
  }

  /** The missing entry can be read again. */
  void found() {
    missing = 0;
  }

  /** A read from the disk has finished. */
  void readFinished() {
    awaited = 0;
  }

  /** Takes a peer's copies of entries of this log. */
  void fetched(List<Entry> entries) {
    fetched.add(entries, applied);
  }

  /** Uncommitted entries cannot be applied to make room. The leader has bounded their size. */
  boolean hasRoomForFetched() {
    return fetched.hasRoom(applied) || applied >= lastToApply();
  }

  /** Frees the copies of entries that have been cut from the log. */
  void forgetFetched() {
    fetched.removeBefore(firstIndex());
  }

  long fetchedBytes() {
    return fetched.totalBytes();
  }

  boolean isInstalling() {
    return installing != null;
  }

  /** Term of an entry in {@code [firstIndex - 1, lastIndex]}. */
  long term(long index) {
    if (index >= tail.offset()) {
      return tail.get(index).term();
    }
    return index == installedIndex && index > 0 ? installedTerm : stored.term(index);
  }

  boolean matches(long index, long term) {
    return index >= firstIndex() - 1 && index <= lastIndex() && term(index) == term;
  }

  /** The term of an entry up to {@code lastIndex}, or 0 if it was cut. */
  long termIfKnown(long index) {
    return index < firstIndex() - 1 ? 0 : term(index);
  }

  /** Terms never fall along a log, and one leader wrote all entries of a term. The last entry that was cut therefore decides for some earlier ones too. */
  Comparison compare(long index, long term) {
    if (index > lastIndex()) {
      return Comparison.ABSENT;
    }
    long known = Math.max(index, firstIndex() - 1);
    long own = term(known);
    if (index == 0 || own == term) {
      return Comparison.SAME;
    }
    return term == 0 || (index < known && term < own) ? Comparison.UNKNOWN : Comparison.DIFFERENT;
  }

  /** Whether a log with this entry cannot have all entries that are committed here. A term of 0 is unknown. */
  boolean contradictsCommitted(long index, long term) {
    return index <= commit ? compare(index, term) == Comparison.DIFFERENT : term != 0 && term < term(commit);
  }

  /** Whether this log certainly lacks the entry. */
  boolean lacks(long index, long term) {
    Comparison comparison = compare(index, term);
    return comparison == Comparison.ABSENT || comparison == Comparison.DIFFERENT;
  }

  /**
   * Stops this member if an entry of the leader contradicts a committed one. Every leader has all committed entries, unless a majority has lost some, for example
   * to volume snapshots that were taken at different times. This member has then applied writes that the others will never have.
   */
  void requireSameHistory(long index, long term) {
    if (contradictsCommitted(index, term)) {
      long own = Math.clamp(index, firstIndex() - 1, commit);
      throw diverged("it has committed entry " + own + " of term " + term(own) + ", but the leader has entry " + index + " of term " + term);
    }
  }

  DivergedLogException diverged(String evidence) {
    return new DivergedLogException(Math.min(commit, persisted), evidence);
  }

  /** Whether this log has the entry, and does not know that it is committed. */
  boolean hasUncommitted(long index, long term) {
    return index > commit && matches(index, term);
  }

  /** Another member knows that this entry is committed. That holds in any term, and says nothing if this log lacks the entry. */
  void learnCommit(long index, long term) {
    if (hasUncommitted(index, term)) {
      commit = index;
    }
  }

  /** Whether a log that ends so is at least as up to date as this one. */
  boolean isUpToDate(long otherLastIndex, long otherLastTerm) {
    return otherLastTerm > lastTerm || (otherLastTerm == lastTerm && otherLastIndex >= lastIndex());
  }

  /**
   * The highest index {@code <= index} whose term is {@code <= term}: no entry above it can match a log whose entry at {@code index} has
   * that term. Terms never fall along the log, so this halves the range. {@code firstIndex - 2} when even the entry before the first is of
   * a later term.
   */
  long lastAtOrBelowTerm(long index, long term) {
    long low = firstIndex() - 2;
    long high = Math.min(index, lastIndex());
    while (low < high) {
      long middle = low + (high - low + 1) / 2;
      if (term(middle) <= term) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return Math.max(low, 0);
  }

  void append(Entry entry) {
    endsIn(entry.index(), entry.term());
    tail.add(entry);
  }

  /**
   * Overwrites what conflicts and appends the rest of {@code entries}, which follow a matching entry; returns the first index that changed,
   * 0 when nothing did.
   */
  long merge(List<Entry> entries) {
    int known = 0;
    while (known < entries.size() && matches(entries.get(known).index(), entries.get(known).term())) {
      known++;
    }
    if (known == entries.size()) {
      return 0;
    }
    long from = entries.get(known).index();
    if (from <= commit) {
      throw new IllegalStateException("entry " + from + " conflicts with a committed one (commit " + commit + ")");
    }
    if (from <= lastIndex()) {
      tail.cutFrom(from);
      fetched.removeFrom(from);
      missing = from <= missing ? 0 : missing;
      handed = Math.min(handed, from - 1);
      persisted = Math.min(persisted, from - 1);
      handOuts.forEach(h -> h.upTo = Math.min(h.upTo, from - 1));
    }
    for (int i = known; i < entries.size(); i++) {
      append(entries.get(i));
    }
    return from;
  }

  boolean commitTo(long index) {
    if (index <= commit) {
      return false;
    }
    if (index > lastIndex()) {
      throw new IllegalStateException("commit " + index + " lies beyond the last index " + lastIndex());
    }
    commit = index;
    return true;
  }

  /** Entries {@code [from, to)} cut at {@code maxBytes}. The list is empty while the first one is being read from the disk. */
  List<Entry> entries(long from, long to, long maxBytes) {
    long offset = tail.offset();
    if (from >= offset) {
      return tail.slice(from, to, maxBytes);
    }
    if (fetched.contains(from)) {
      return fetched.slice(from, to, maxBytes);
    }
    List<Entry> old = stored.entries(from, Math.min(to, offset), maxBytes);
    if (to <= offset || from + old.size() < offset) {
      return old;
    }
    long bytes = 0;
    for (Entry entry : old) {
      bytes += entry.sizeBytes();
    }
    if (bytes + tail.get(offset).sizeBytes() > maxBytes) {
      return old;
    }
    List<Entry> all = new ArrayList<>(old);
    all.addAll(tail.slice(offset, to, maxBytes - bytes));
    return all;
  }

  boolean hasAppend() {
    return handed < lastIndex();
  }

  /** Entries that were not handed out yet. */
  List<Entry> takeAppend() {
    if (!hasAppend()) {
      return List.of();
    }
    List<Entry> entries = tail.slice(handed + 1, lastIndex() + 1, Long.MAX_VALUE);
    handed = lastIndex();
    handOuts.add(new HandOut(handed, lastTerm));
    return entries;
  }

  /** Returns whether more is durable than before. */
  boolean persisted(long index, long term) {
    long upTo = 0;
    boolean known = false;
    for (HandOut h : handOuts) {
      upTo = h.upTo;
      if (h.index == index && h.term == term) {
        known = true;
        break;
      }
    }
    if (!known) {
      return false;
    }
    HandOut done;
    do {
      done = handOuts.remove();
    } while (done.index != index || done.term != term);
    if (upTo <= persisted) {
      return false;
    }
    persisted = upTo;
    tail.dropTo(persisted, emitted, KEEP_BYTES);
    return true;
  }

  boolean hasCommitted(long maxBytes) {
    return installing == null && emitted < lastToApply() && awaited != emitted + 1 && (emittedBytes < maxBytes || emitted == applied);
  }

  private long lastToApply() {
    return Math.min(Math.min(commit, persisted), missing == 0 ? Long.MAX_VALUE : missing - 1);
  }

  /** Next committed and durable entries; nothing while {@code maxBytes} of earlier ones wait to be applied. */
  List<Entry> takeCommitted(long maxBytes) {
    if (!hasCommitted(maxBytes)) {
      return List.of();
    }
    List<Entry> entries;
    try {
      entries = entries(emitted + 1, lastToApply() + 1, maxBytes);
    } catch (LogView.DamagedException damaged) {
      misses(emitted + 1);
      return List.of();
    }
    awaited = entries.isEmpty() ? emitted + 1 : 0;
    emitted += entries.size();
    for (Entry entry : entries) {
      emittedBytes += entry.sizeBytes();
    }
    tail.dropTo(persisted, emitted, KEEP_BYTES);
    return entries;
  }

  void applied(long index) {
    if (index > emitted) {
      throw new IllegalArgumentException("applied " + index + ", but only " + emitted + " was handed out");
    }
    applied = Math.max(applied, index);
    if (applied == emitted) {
      emittedBytes = 0;
    }
  }

  /** The log is to be replaced by a snapshot; what is in flight to the disk counts for nothing any more. */
  void install(SnapshotMeta meta) {
    endsIn(meta.index(), meta.term());
    installedIndex = meta.index();
    installedTerm = meta.term();
    fetched.removeFrom(0);
    tail.clear(meta.index() + 1);
    handOuts.forEach(h -> h.upTo = 0);
    handed = meta.index();
    persisted = meta.index();
    commit = meta.index();
    installBelow(meta);
  }

  /** The state machine is to be replaced by a snapshot whose last entry is durable in this log. The log stays. */
  void installBelow(SnapshotMeta meta) {
    installing = meta;
    missing = 0;
    commit = Math.max(commit, meta.index());
    emitted = meta.index();
    emittedBytes = 0;
    applied = meta.index();
  }

  boolean installKeepsLog() {
    return installing != null && installing.index() != installedIndex;
  }

  /** Returns whether {@code meta} is what was being installed. */
  boolean installed(SnapshotMeta meta) {
    if (installing == null || installing.index() != meta.index()) {
      return false;
    }
    installing = null;
    return true;
  }
}
