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
 * What the logs of several members of one cluster prove to be committed, whether a member noted it
 * or not. Pure.
 *
 * <ol>
 *   <li>What a member noted as committed is.
 *   <li>Behind that, an entry is when a majority of the voters hold it and no log has an entry of a
 *       later term without it. The majority alone is not enough: a leader may spread an entry of an
 *       earlier term and die, and one that has an entry of a term in between is elected and
 *       replaces it (figure 8 of the Raft paper). With both, nobody can be elected without the
 *       entry, for each majority has a member that holds it and is ahead of all that do not.
 *   <li>A voter's log that was not given may have such an entry of a later term. Then a majority of
 *       the voters must also prove that they elected nobody who lacked the entry. A voter does so
 *       up to its own term: it votes for nobody who is behind it.
 *   <li>The voters are those as of the last entry that is known to be committed, or those before
 *       the last change up to there: they decide about the change and what follows it, which is as
 *       good, for the majorities before and after one change overlap. The next change but one is
 *       not theirs: it waits until the one between is known to be committed.
 * </ol>
 */
final class CommittedEntries {
  private final List<LogSummary> logs;
  private final boolean complete;
  private LogSummary holder;
  private long committed;

  /**
   * Judges.
   *
   * @param logs of different members, at least one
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

  /** Index of the last entry that is known to be committed. */
  long committed() {
    return committed;
  }

  /** A log that has it, or was cut right behind it. */
  LogSummary holder() {
    return holder;
  }

  /** How many entries there are behind it. */
  long undecided() {
    return logs.stream().mapToLong(LogSummary::last).max().orElseThrow() - committed;
  }

  /** Voters whose logs were not given. */
  SortedSet<Long> absent() {
    SortedSet<Long> absent = new TreeSet<>(Long::compareUnsigned);
    absent.addAll(holder.membership(committed).voters());
    logs.forEach(log -> absent.remove(log.id()));
    return absent;
  }

  /** As far as the voters as of one committed entry can tell. */
  private void advance(long from, long term) {
    for (LogSummary log : logs) {
      if (!log.holds(from, term)) {
        continue;
      }
      for (long change : log.deciding(from)) {
        // Who holds an entry changes only behind the last one that two logs share.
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
    // The first term whose leader may have lacked the entry: no log shows what it had.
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

  /** Entries {@code from} to {@code to} of one log. */
  record Piece(LogSummary log, long from, long to) {}

  /**
   * Where all committed entries are that the logs still hold, in order. Logs are cut at different
   * places: what one lacks is taken from another that has the entry before, or, behind a gap, from
   * one that noted it as committed.
   */
  List<Piece> pieces() {
    LinkedList<Piece> pieces = new LinkedList<>();
    LogSummary log = holder;
    long to = committed;
    while (log != null) {
      LogSummary longest = longest(to, log.term(to));
      if (longest.base() < to) {
        pieces.addFirst(new Piece(longest, longest.base() + 1, to));
        log = longest;
        to = log.base();
      } else {
        log = before(to);
        to = log == null ? 0 : log.known();
      }
    }
    return pieces;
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
