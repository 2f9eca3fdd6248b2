package io.kvorum.raft.core;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.log.SimulatedWal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Lets any set of members lose the ends of their logs, across terms and during changes of the
 * membership. Each comes back on a data directory and a WAL of different moments, and both may be
 * old. Unlike after a {@link SimRollback}, the files show that, so every guarantee must hold.
 */
final class SimRestores {
  /** How a run has ended. */
  enum Result {
    RECOVERED,
    /** No voter has every committed entry, or a member that is no voter has later ones. */
    WAITS_FOR_A_PERSON,
    /** No voter has had a trace of the entries that are lost. */
    UNKNOWN_LOSS
  }

  /** A snapshot of both volumes. Only a {@link WalMember} has files. */
  record Moment(
      MemoryLog log,
      HardState hardState,
      SnapshotMeta checkpoint,
      EntryId knownCommit,
      SimulatedWal.Files files) {}

  /** Planted bugs in the start of a member with a log in memory. */
  enum Bug {
    NONE,
    TRUSTS_THE_NEWER_DIRECTORY,
    FORGETS_THE_COMMIT_INDEX
  }

  private static final int MOMENTS_MAX = 6;

  private final Simulation simulation;
  private final SplittableRandom random;
  private final List<SimMember> members;
  private final Map<SimMember, List<Moment>> moments = new HashMap<>();
  private long seenChange;
  private int roundsSinceChange;
  Bug bug = Bug.NONE;
  Result result = Result.RECOVERED;

  SimRestores(Simulation simulation, SplittableRandom random, List<SimMember> members) {
    this.simulation = simulation;
    this.random = random;
    this.members = members;
  }

  /** Takes snapshots now and then. It restores some of them, most often soon after a change. */
  void begin() {
    simulation.after(random.nextInt(30_000), this::begin);
    if (simulation.isHealing()) {
      return;
    }
    members.stream().filter(_ -> random.nextInt(3) == 0).forEach(this::snapshot);
    long changedAt = simulation.checker.changedAt();
    roundsSinceChange = changedAt == seenChange ? roundsSinceChange + 1 : 0;
    seenChange = changedAt;
    if (random.nextInt(changedAt > 0 && roundsSinceChange < 3 ? 5 : 60) == 0) {
      strike();
    }
  }

  private void strike() {
    long changed = simulation.checker.changedMember;
    boolean losesChange = changed > 0 && random.nextBoolean();
    SimMember spared = losesChange ? members.get((int) changed - 1) : anyMember();
    if (losesChange) {
      moments.values().forEach(own -> own.removeIf(it -> it.log().lastIndex() >= seenChange));
    }
    int percent = random.nextBoolean() ? 100 : 40;
    boolean sparesOne = random.nextInt(4) > 0;
    for (SimMember member : members) {
      if (!(sparesOne && member.equals(spared)) && random.nextInt(100) < percent) {
        restore(member, losesChange ? moments.getOrDefault(member, List.of()) : snapshot(member));
      }
    }
    // The member that has the writes is often the last to come back.
    if (sparesOne && random.nextBoolean()) {
      simulation.crash(spared);
      spared.downUntil = simulation.now() + random.nextInt(1_000_000);
    }
  }

  private SimMember anyMember() {
    return members.get(random.nextInt(members.size()));
  }

  private List<Moment> snapshot(SimMember member) {
    List<Moment> own = moments.computeIfAbsent(member, _ -> new ArrayList<>());
    member.snapshot().ifPresent(own::add);
    if (own.size() > MOMENTS_MAX) {
      own.remove(random.nextInt(MOMENTS_MAX));
    }
    return own;
  }

  private void restore(SimMember member, List<Moment> own) {
    if (own.size() < 2) {
      return;
    }
    int second = random.nextBoolean() ? own.size() - 1 : random.nextInt(1, own.size());
    Moment later = own.get(second);
    Moment earlier = own.get(random.nextInt(second));
    if (!member.notices(earlier, later)) {
      return;
    }
    // The earlier snapshots belong to files that are given up now.
    own.clear();
    simulation.crash(member);
    simulation.checker.allowUnknownLosses();
    member.restoredCommit = later.knownCommit().max(earlier.knownCommit());
    boolean olderWal = random.nextInt(4) > 0;
    member.restore(olderWal ? later : earlier, olderWal ? earlier : later, simulation.now());
    plantBug(member, later);
    simulation.restart(member);
  }

  private void plantBug(SimMember member, Moment later) {
    if (bug == Bug.TRUSTS_THE_NEWER_DIRECTORY) {
      member.durable.distrust(later.log().last().term(), member.restoredCommit);
      member.hardState = new HardState(later.hardState().term() + 1, 0, member.hardState.commit());
    } else if (bug == Bug.FORGETS_THE_COMMIT_INDEX) {
      member.durable.distrust(member.durable.lostTerm(), EntryId.NONE);
    }
  }

  /** Whether running members without a leader are right to wait. */
  boolean mustWait() {
    Checker checker = simulation.checker;
    List<SimMember> running = members.stream().filter(SimMember::isUp).toList();
    return running.stream()
        .filter(m -> checker.newestMembership().isVoter(m.id) && checker.hasAllCommitted(m))
        .noneMatch(m -> couldLead(m, running));
  }

  private static boolean couldLead(SimMember candidate, List<SimMember> running) {
    Memberships own = candidate.core.parts.memberships;
    Membership current = own.current();
    var asked = new VoteCount(current, own.next(), Rules.RAFT).members();
    EntryId last = candidate.view.last();
    long promotion = candidate.checker.changedAt();
    boolean knowsThatItVotes =
        current.isVoter(candidate.id)
            || running.stream()
                .filter(m -> m.core.status().membership().isVoter(m.id))
                .filter(m -> m.core.status().membership().contains(candidate.id))
                .anyMatch(m -> m.restoredCommit.index() >= promotion);
    return knowsThatItVotes
        && (asked.size() > 1 || candidate.core.parts.log.lostTerm() == 0)
        && running.stream().noneMatch(m -> asked.contains(m.id) && m.view.last().isAfter(last));
  }
}
