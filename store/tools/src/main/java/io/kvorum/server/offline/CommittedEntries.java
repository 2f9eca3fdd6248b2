package io.kvorum.server.offline;

import io.kvorum.raft.Membership;
import java.util.Comparator;
import java.util.LinkedList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Determines which entries the Raft logs of several members of one cluster prove to be committed,
 * even if no member recorded that. Pure.
 *
 * <ol>
 *   <li>An entry is committed if any member recorded it as committed.
 *   <li>A later entry is committed if a majority of the voters hold it, and no log lacks it while
 *       having an entry of a later term. A majority is not enough by itself: a leader may replicate
 *       an entry of an earlier term and crash, and a member with an entry of a term in between may
 *       then be elected and overwrite it (figure 8 of the Raft paper). With both conditions, no
 *       member can be elected without the entry, because every majority includes a member that
 *       holds it and whose log is more up to date than all logs that lack it.
 *   <li>If the log of a voter is not given, it may have such an entry of a later term. A majority
 *       of the voters must then also prove that they elected no leader that lacked the entry. A
 *       voter proves this up to its own term, because it never votes for a member whose log is less
 *       up to date.
 *   <li>The voters are those at the last entry that is known to be committed, or those before the
 *       last membership change up to there. The earlier voters commit that change and the entries
 *       after it, which is safe because the majorities before and after a single change overlap.
 *       They cannot commit the change after that, because it waits until the previous change is
 *       known to be committed.
 * </ol>
 */
final class CommittedEntries {
  private final List<LogSummary> logs;
  private final boolean complete;
  private LogSummary holder;
  private long committed;

  /**
   * Computes the commit index.
   *
   * @param logs the logs of distinct members; at least one
   */
  CommittedEntries(List<LogSummary> logs) {
    this.logs = List.copyOf(logs);
    Set<Long> given = logs.stream().map(LogSummary::id).collect(Collectors.toSet());
    complete =
        logs.stream()
            .flatMap(log -> log.memberships().values().stream())
            .allMatch(membership -> given.containsAll(membership.voters()));
    holder = logs.stream().max(Comparator.comparingLong(LogSummary::known)).orElseThrow();
    committed = holder.known();
    long before;
    do {
      before = committed;
      advance(before, holder.term(before));
    } while (committed > before);
  }

  /** Returns the index of the last entry that is proven to be committed. */
  long committed() {
    return committed;
  }

  /** Returns a log that contains the last committed entry, or that begins directly after it. */
  LogSummary holder() {
    return holder;
  }

  /** Returns the number of entries after the last committed one. */
  long undecided() {
    return logs.stream().mapToLong(LogSummary::last).max().orElseThrow() - committed;
  }

  /** Returns the voters whose logs were not given. */
  SortedSet<Long> absent() {
    SortedSet<Long> absent = new TreeSet<>(Long::compareUnsigned);
    absent.addAll(holder.membership(committed).voters());
    logs.forEach(log -> absent.remove(log.id()));
    return absent;
  }

  /** Advances the commit index as far as the voters at one committed entry can prove. */
  private void advance(long from, long term) {
    for (LogSummary log : logs) {
      if (!log.holds(from, term)) {
        continue;
      }
      for (long change : log.deciding(from)) {
        // The set of logs that hold an entry changes only where two logs diverge.
        for (LogSummary other : logs) {
          long at = Math.min(log.end(change), log.common(other, from));
          if (at > committed && isCommitted(log, at, log.membership(change))) {
            committed = at;
            holder = log;
          }
        }
      }
    }
  }

  private boolean isCommitted(LogSummary log, long index, Membership members) {
    long term = log.term(index);
    Predicate<LogSummary> holds = member -> member.holds(index, term);
    if (voters(members, holds) < members.quorum()
        || logs.stream().anyMatch(member -> !holds.test(member) && member.lastTerm() > term)) {
      return false;
    }
    if (complete) {
      return true;
    }
    // Find the first term whose leader may have lacked the entry, because no log shows otherwise.
    long open = term + 1;
    while (hasLeader(open, holds)) {
      open++;
    }
    long doubtful = open;
    Predicate<LogSummary> electedNobodyElse =
        member -> member.term() < doubtful || member.term() == doubtful && holds.test(member);
    return voters(members, electedNobodyElse) >= members.quorum();
  }

  private boolean hasLeader(long term, Predicate<LogSummary> among) {
    return logs.stream().anyMatch(log -> among.test(log) && log.terms().containsValue(term));
  }

  private long voters(Membership members, Predicate<LogSummary> which) {
    return logs.stream().filter(log -> members.isVoter(log.id()) && which.test(log)).count();
  }

  /** The entries from {@code from} to {@code to}, inclusive, in one log. */
  record Range(LogSummary log, long from, long to) {}

  /**
   * Returns the ranges, in order, of all committed entries that the logs still hold. The logs begin
   * at different indexes. Entries that one log no longer has come from a log that shares the entry
   * just before its start or, across a gap, from a log that recorded them as committed.
   */
  List<Range> ranges() {
    LinkedList<Range> ranges = new LinkedList<>();
    LogSummary log = holder;
    long to = committed;
    while (log != null) {
      LogSummary longest = longest(to, log.term(to));
      if (longest.base() < to) {
        ranges.addFirst(new Range(longest, longest.base() + 1, to));
        log = longest;
        to = log.base();
      } else {
        log = before(to);
        to = log == null ? 0 : log.known();
      }
    }
    return ranges;
  }

  private LogSummary longest(long index, long term) {
    return logs.stream()
        .filter(log -> log.holds(index, term))
        .min(Comparator.comparingLong(LogSummary::base))
        .orElseThrow();
  }

  private LogSummary before(long index) {
    return logs.stream()
        .filter(log -> log.base() < log.known() && log.known() < index)
        .max(Comparator.comparingLong(LogSummary::known))
        .orElse(null);
  }
}
