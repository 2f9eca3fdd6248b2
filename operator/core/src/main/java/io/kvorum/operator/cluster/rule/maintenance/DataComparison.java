package io.kvorum.operator.cluster.rule.maintenance;

import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.HashComparison;
import io.kvorum.operator.shared.store.HashComparison.Verdict;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Compares the voters' data: their content hashes at one revision that all of them have applied.
 *
 * <p>Bounds: nothing while a voter is not well or anything else is under way; once an hour, and less often the larger the database is, so that hashing reads
 * no more than {@link #BYTES_PER_SECOND} of each member over time; every five minutes after a difference, until it is gone.
 * What differs is reported and not touched: which of the members is right is for people to say when no alarm of the store's own does.
 */
public final class DataComparison implements Rung {
  /** The shortest time between two comparisons that found nothing. */
  public static final Duration EVERY = Duration.ofHours(1);

  /** After one that found a difference. */
  public static final Duration AFTER_DIFFERENCE = Duration.ofMinutes(5);

  /** What hashing may read of a member on average. */
  public static final long BYTES_PER_SECOND = 1 << 20;

  /** Takes over what the last comparison has found. */
  public static void found(Situation situation, Draft draft) {
    if (situation.listed() && situation.voterCount() < 2) {
      draft.memory().hashMismatch("");
      return;
    }
    Optional<HashComparison> comparison = situation.observation().store().comparison();
    String before = draft.memory().hashMismatch();
    switch (comparison.map(one -> one.verdict(situation.voterCount())).orElse(new Verdict.Undecided())) {
      case Verdict.Undecided undecided -> { }
      case Verdict.Same same -> {
        draft.memory().hashMismatch("");
        if (!before.isEmpty()) {
          draft.event(EventReason.HASHES_AGREE, "", "the members hold the same data at revision " + comparison.orElseThrow().revision());
        }
      }
      case Verdict.Different different -> {
        draft.memory().hashMismatch(different.text());
        if (before.isEmpty()) {
          draft.event(EventReason.HASH_MISMATCH, "", different.text());
        }
      }
    }
  }

  /** Says that the last comparison has proved nothing, or returns the empty string. One that is running has no hashes. */
  public static String undecided(Situation situation) {
    return situation.observation().store().comparison()
        .filter(last -> situation.voterCount() > 1 && !last.hashes().isEmpty() && last.verdict(situation.voterCount()) instanceof Verdict.Undecided)
        .map(last -> "the comparison of the members' data at " + Api.time(last.at()) + " was undecided; the operator's log has each member's response")
        .orElse("");
  }

  @Override
  public boolean decide(Situation situation, Draft draft) {
    List<MemberView> voters = situation.voters();
    boolean well = voters.size() > 1 && voters.stream().allMatch(voter -> situation.healthy(voter) && situation.caughtUp(voter));
    if (!well || StandbyFacts.seeding(situation) || situation.at().isBefore(due(situation, draft))) {
      return false;
    }
    long revision = voters.stream().flatMap(voter -> voter.answer().stream()).mapToLong(MemberAnswer::revision).min().orElse(0);
    // The status bounds how often a restarting operator compares. A running one remembers by itself, and so writes nothing at rest.
    if (situation.observation().store().comparison().isEmpty() || !draft.memory().hashMismatch().isEmpty()) {
      draft.memory().lastComparison(Api.time(situation.at()));
    }
    draft.act(new Action.CompareData(voters.stream().map(MemberView::name).toList(), revision));
    return true;
  }

  private static Instant due(Situation situation, Draft draft) {
    Instant created = Instant.parse(situation.cluster().getMetadata().getCreationTimestamp());
    // A time from a clock that was ahead postpones nothing.
    Instant future = situation.at().plus(Provenance.CLOCK_SKEW);
    Instant recorded = Api.time(draft.memory().lastComparison()).filter(future::isAfter).orElse(created);
    Instant last = situation.observation().store().comparison().map(HashComparison::at).filter(future::isAfter).filter(recorded::isBefore).orElse(recorded);
    long largest = situation.voters().stream().flatMap(voter -> voter.answer().stream()).mapToLong(MemberAnswer::databaseBytes).max().orElse(0);
    Duration bySize = Duration.ofSeconds(largest / BYTES_PER_SECOND);
    Duration quiet = bySize.compareTo(EVERY) > 0 ? bySize : EVERY;
    return last.plus(draft.memory().hashMismatch().isEmpty() ? quiet : AFTER_DIFFERENCE);
  }
}
