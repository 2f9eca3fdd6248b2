package io.kvorum.raft.core;

import io.kvorum.raft.Membership;
import java.util.Collection;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Counts the answers of an election. A candidate wins with the granted votes of a majority. A
 * conditional vote comes from a member that may have lost committed entries, so it counts only if
 * all members that could have those entries choose the same candidate:
 *
 * <ul>
 *   <li>All voters, before and after a pending change of the membership.
 *   <li>The learners too if a majority is in doubt, because it may have lost a promotion.
 *   <li>At least two members, because nobody could tell a lone one what it has lost.
 * </ul>
 *
 * @param next the membership after the candidate's pending change, if it has one
 */
record VoteCount(Membership current, Membership next, Rules rules) {
  /** In ascending order. */
  enum Answer {
    REFUSED,
    CONDITIONAL,
    GRANTED
  }

  enum Outcome {
    WON,
    LOST,
    OPEN
  }

  /** Returns all members whose answers can matter. */
  SortedSet<Long> members() {
    SortedSet<Long> all = new TreeSet<>(current.voters());
    all.addAll(next.voters());
    all.addAll(current.learners());
    return all;
  }

  Outcome of(Map<Long, Answer> answers) {
    long granted = number(answers, current.voters(), Answer.GRANTED);
    long conditional = number(answers, current.voters(), Answer.CONDITIONAL);
    long refused = number(answers, current.voters(), Answer.REFUSED);
    if (granted >= current.quorum()) {
      return Outcome.WON;
    }
    if (granted + conditional >= current.quorum()
        && (!rules.applies(Rule.CONDITIONAL_VOTE) || isUnanimous(answers))) {
      return Outcome.WON;
    }
    boolean majorityIsOutOfReach =
        current.voters().size() - refused - conditional < current.quorum();
    return refused > 0 && majorityIsOutOfReach ? Outcome.LOST : Outcome.OPEN;
  }

  private boolean isUnanimous(Map<Long, Answer> answers) {
    if (members().size() < 2 || !agree(answers, current.voters())) {
      return false;
    }
    if (!next.equals(current) && !rules.applies(Rule.UNANIMITY_DURING_CHANGE)) {
      return false;
    }
    if (!agree(answers, next.voters()) && rules.applies(Rule.PENDING_VOTER_AGREES)) {
      return false;
    }
    boolean majorityInDoubt = isInDoubt(answers, current) || isInDoubt(answers, next);
    if (majorityInDoubt
        && !agree(answers, current.learners())
        && rules.applies(Rule.LEARNERS_AGREE)) {
      return false;
    }
    return rules.applies(Rule.UNANIMITY);
  }

  private static boolean isInDoubt(Map<Long, Answer> answers, Membership membership) {
    return number(answers, membership.voters(), Answer.CONDITIONAL) >= membership.quorum();
  }

  private static boolean agree(Map<Long, Answer> answers, Collection<Long> members) {
    return members.stream()
        .allMatch(member -> answers.getOrDefault(member, Answer.REFUSED) != Answer.REFUSED);
  }

  private static long number(Map<Long, Answer> answers, Collection<Long> members, Answer wanted) {
    return members.stream().filter(member -> answers.get(member) == wanted).count();
  }
}
