package io.kvorum.server.offline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Membership;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests which entries several logs prove to be committed although no member recorded that. */
class CommittedEntriesTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int TRIES = Integer.getInteger("kvorum.tries", 1_500);
  private static final int STEPS_MAX = 120;
  private static final int FUTURES = 3;

  private static Membership voters(long... ids) {
    TreeSet<Long> voters = new TreeSet<>();
    Arrays.stream(ids).forEach(voters::add);
    return new Membership(voters, new TreeSet<>());
  }

  /**
   * Returns a log that begins at index 1. Its member recorded no commit index and has seen no later
   * term.
   */
  private static LogSummary log(long id, Membership founders, long... terms) {
    NavigableMap<Long, Long> starts = new TreeMap<>();
    starts.put(0L, 0L);
    for (int at = 0; at < terms.length; at++) {
      if (starts.lastEntry().getValue() != terms[at]) {
        starts.put(at + 1L, terms[at]);
      }
    }
    long last = terms.length;
    NavigableMap<Long, Membership> memberships = new TreeMap<>(Map.of(0L, founders));
    return new LogSummary(id, starts.lastEntry().getValue(), 0, starts, last, memberships);
  }

  private static LogSummary after(LogSummary log, long term) {
    return new LogSummary(log.id(), term, log.known(), log.terms(), log.last(), log.memberships());
  }

  private static LogSummary noted(LogSummary log, long known) {
    return new LogSummary(log.id(), log.term(), known, log.terms(), log.last(), log.memberships());
  }

  private static LogSummary cut(LogSummary log, long base, long known) {
    NavigableMap<Long, Long> terms = new TreeMap<>(log.terms().tailMap(base, false));
    terms.put(base, log.term(base));
    return new LogSummary(log.id(), log.term(), known, terms, log.last(), log.memberships());
  }

  private static LogSummary with(LogSummary log, long index, Membership membership) {
    NavigableMap<Long, Membership> memberships = new TreeMap<>(log.memberships());
    memberships.put(index, membership);
    return new LogSummary(log.id(), log.term(), log.known(), log.terms(), log.last(), memberships);
  }

  private static long committed(LogSummary... logs) {
    return new CommittedEntries(List.of(logs)).committed();
  }

  @Test
  void what_a_majority_holds_is_committed_though_nobody_noted_it() {
    Membership three = voters(1, 2, 3);
    assertThat(committed(log(1, three, 1, 1, 1, 1), log(2, three, 1, 1, 1), log(3, three, 1, 1)))
        .isEqualTo(3);
  }

  @Test
  void learners_do_not_count() {
    Membership members = new Membership(voters(1, 2, 3).voters(), new TreeSet<>(List.of(4L)));
    LogSummary learner = log(4, members, 1, 1);
    assertThat(committed(log(1, members, 1, 1), log(2, members, 1), log(3, members), learner))
        .isEqualTo(1);
  }

  /** The members of the Raft paper's figure 8 at its moment (c), and at (e). */
  @Test
  void an_earlier_terms_entry_is_not_committed_by_a_majority_alone() {
    Membership five = voters(1, 2, 3, 4, 5);
    LogSummary fourth = log(4, five, 1);
    LogSummary rival = log(5, five, 1, 3);
    LogSummary leader = log(1, five, 1, 2, 4);
    assertThat(committed(leader, log(2, five, 1, 2), log(3, five, 1, 2), fourth, rival))
        .isEqualTo(1);
    assertThat(committed(leader, log(2, five, 1, 2, 4), log(3, five, 1, 2, 4), fourth, rival))
        .isEqualTo(3);
  }

  @Test
  void a_rival_whose_log_is_not_there_is_reckoned_with() {
    Membership five = voters(1, 2, 3, 4, 5);
    LogSummary leader = log(1, five, 1, 2, 4);
    LogSummary second = after(log(2, five, 1, 2), 4);
    LogSummary third = after(log(3, five, 1, 2), 4);
    CommittedEntries shared = new CommittedEntries(List.of(leader, second, third));
    assertThat(shared.committed()).isZero();
    assertThat(shared.undecided()).isEqualTo(3);
    assertThat(shared.absent()).containsExactly(4L, 5L);
  }

  @Test
  void two_of_three_logs_are_enough_when_their_members_elected_nobody_since() {
    Membership three = voters(1, 2, 3);
    assertThat(committed(log(1, three, 1, 2, 2, 2), log(2, three, 1, 2, 2))).isEqualTo(3);
    // Members 1 and 3 may have elected member 3 before member 1 had the entry.
    assertThat(committed(after(log(1, three, 1, 2, 2), 7), log(2, three, 1, 2, 2))).isZero();
  }

  @Test
  void the_log_of_a_later_leader_shows_what_it_had() {
    Membership three = voters(1, 2, 3);
    assertThat(committed(log(1, three, 1, 1, 2), after(log(2, three, 1, 1), 2))).isEqualTo(2);
  }

  @Test
  void a_new_voter_counts_from_its_committed_entry_on() {
    Membership two = voters(1, 2);
    Membership three = voters(1, 2, 3);
    LogSummary first = with(log(1, two, 1, 1, 1, 1, 1), 3, three);
    LogSummary second = with(log(2, two, 1, 1, 1), 3, three);
    LogSummary third = with(log(3, two, 1, 1, 1, 1), 3, three);
    // The two old voters commit the entry that adds the third. The third and the first commit the
    // next one.
    assertThat(committed(first, second, third)).isEqualTo(4);
    assertThat(committed(first, log(2, two, 1, 1), third)).isEqualTo(2);
  }

  @Test
  void logs_that_are_cut_at_different_places_complete_each_other() {
    Membership three = voters(1, 2, 3);
    LogSummary whole = log(1, three, 1, 1, 1, 2, 2, 2);
    LogSummary cut = cut(log(2, three, 1, 1, 1, 2, 2, 2, 2, 2), 5, 7);
    CommittedEntries shared = new CommittedEntries(List.of(cut, whole));
    assertThat(shared.ranges())
        .containsExactly(
            new CommittedEntries.Range(whole, 1, 5), new CommittedEntries.Range(cut, 6, 7));
  }

  @Test
  void behind_a_gap_counts_what_was_noted() {
    Membership three = voters(1, 2, 3);
    LogSummary behind = noted(log(1, three, 1, 1, 1, 1), 2);
    LogSummary cut = cut(log(2, three, 1, 1, 2, 2, 2, 2, 2, 2), 6, 8);
    assertThat(new CommittedEntries(List.of(behind, cut)).ranges())
        .containsExactly(
            new CommittedEntries.Range(behind, 1, 2), new CommittedEntries.Range(cut, 7, 8));
  }

  @Test
  void logs_that_call_different_entries_committed_contradict_each_other() {
    LogSummary one = noted(log(1, voters(1, 2), 1, 1, 2), 3);
    assertThat(one.contradicts(noted(log(2, voters(1, 2), 1, 3, 3), 2))).isTrue();
    assertThat(one.contradicts(noted(log(2, voters(1, 2), 1, 3, 3), 1))).isFalse();
  }

  /**
   * Members crash at any moment. Given all logs, the output must contain every acknowledged entry.
   * Given any subset, every entry in the output must survive however the members continue.
   */
  @Test
  void nothing_acknowledged_is_missing_and_nothing_told_is_lost() {
    for (long seed = SEED; seed < SEED + TRIES; seed++) {
      Random random = new Random(seed);
      RaftModel model = new RaftModel(random);
      for (int step = random.nextInt(STEPS_MAX); step > 0; step--) {
        model.step();
      }
      List<Long> given = new ArrayList<>(model.ids());
      Collections.shuffle(given, random);
      boolean all = random.nextBoolean();
      given = all ? given : given.subList(0, 1 + random.nextInt(given.size()));
      List<LogSummary> logs = given.stream().map(model::summary).toList();
      CommittedEntries shared = new CommittedEntries(logs);
      List<RaftModel.Item> told =
          List.copyOf(model.log(shared.holder().id()).subList(0, (int) shared.committed()));
      if (all) {
        assertThat(RaftModel.beginning(told, model.acknowledged()))
            .as("seed %d, committed up to %d of%n%s", seed, shared.committed(), model)
            .isEqualTo(model.acknowledged());
      }
      for (int i = 0; i < FUTURES; i++) {
        goOn(new RaftModel(model, random), told, seed);
      }
    }
  }

  private static void goOn(RaftModel model, List<RaftModel.Item> told, long seed) {
    model.promise(told);
    try {
      for (int step = 0; step < STEPS_MAX / 2; step++) {
        model.step();
      }
    } catch (AssertionError lost) {
      throw new AssertionError("seed " + seed + ": " + lost.getMessage(), lost);
    }
  }
}
