package io.kvorum.raft.core;

import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.HardState;
import io.kvorum.raft.LostEntriesException;
import io.kvorum.raft.SnapshotMeta;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * An administrator's mistake: any set of members goes back to snapshots of their disks, each from
 * another moment. A supervisor starts every member again that stops. The mistake is undone at the
 * end if it can be, and all writes from before it must then be there.
 */
final class SimRollback {
  enum Event {
    DIVERGED,
    DIVERGED_AGAIN,
    LOST_ENTRIES,
    UNDONE,
    READMITTED,
    /**
     * Two leaders have used one term, so no term reveals which of their entries differ, and the
     * checks end. {@link DivergedMemberTest} has the cases that a commit index still reveals.
     */
    UNDETECTABLE_REUSED_TERM,
    /** Only the records in the snapshot, which this model lacks, could reveal the rollback. */
    UNDETECTABLE_SNAPSHOT,
    /** The candidate has cut the entry at which its history differs from that of its voter. */
    UNDETECTABLE_VOTE,
    /** A member has cut the entry that would prove the undo, or too many are excluded. */
    UNPROVABLE_UNDO
  }

  private record Disk(MemoryLog log, HardState hardState, SnapshotMeta checkpoint) {
    static Disk of(SimMember member) {
      return new Disk(member.durable.copy(), member.hardState, member.checkpoint);
    }

    void restore(SimMember member) {
      member.durable = log;
      member.hardState = hardState;
      member.checkpoint = checkpoint;
      member.divergence = null;
      member.lostData = false;
    }
  }

  private static final int SNAPSHOTS_WITHIN = 300_000;

  final Set<Event> events = EnumSet.noneOf(Event.class);
  private final Simulation simulation;
  private final SplittableRandom random;
  private final List<SimMember> members;
  private final Map<SimMember, Disk> newest = new LinkedHashMap<>();

  /** The exceptions with which members have stopped. */
  final List<RuntimeException> stops = new ArrayList<>();

  private boolean stoppedAll;
  boolean remembers = true;

  /**
   * Whether the members that were left alone get no entries, so that other messages must reveal the
   * rollback.
   */
  boolean cutsBulk;

  SimRollback(Simulation simulation, SplittableRandom random, List<SimMember> members) {
    this.simulation = simulation;
    this.random = random;
    this.members = members;
  }

  /** Takes the snapshots, and restores them a little later. */
  void begin() {
    Map<SimMember, Disk> snapshots = new LinkedHashMap<>();
    // The histories diverge most often if all members but one go back.
    SimMember spared = random.nextBoolean() ? members.get(random.nextInt(members.size())) : null;
    for (SimMember member : members) {
      if (!member.retired && (spared == null ? random.nextBoolean() : !member.equals(spared))) {
        simulation.after(
            random.nextInt(SNAPSHOTS_WITHIN), () -> snapshots.put(member, Disk.of(member)));
      }
    }
    simulation.after(SNAPSHOTS_WITHIN + random.nextInt(200_000), () -> restore(snapshots));
  }

  private void restore(Map<SimMember, Disk> snapshots) {
    if (simulation.isHealing() || snapshots.isEmpty()) {
      return;
    }
    stoppedAll = random.nextInt(4) > 0;
    long term = members.stream().mapToLong(m -> m.seenLeadingTerm).max().orElseThrow();
    simulation.checker.fork();
    for (SimMember member : members) {
      Disk snapshot = snapshots.get(member);
      if (snapshot != null || stoppedAll) {
        simulation.crash(member);
        // The members that were left alone often come late, when the others have a leader.
        supervise(member, snapshot == null ? 1_000_000 : 100_000);
      }
      if (snapshot == null && cutsBulk) {
        simulation.network.cutBulk(member.id);
      }
      if (snapshot != null) {
        newest.put(member, Disk.of(member));
        snapshot.restore(member);
        member.rolledBackInTerm = stoppedAll ? 0 : term;
      }
    }
  }

  private void supervise(SimMember member, int within) {
    int delay = random.nextInt(within);
    member.downUntil = simulation.now() + delay;
    simulation.after(
        delay,
        () -> {
          if (!member.isUp() && !member.retired && simulation.supervises()) {
            simulation.restart(member);
          }
        });
  }

  /** Does what a real member does when its core has thrown this. Any other exception is a bug. */
  void stopped(SimMember member, RuntimeException cause) {
    stops.add(cause);
    if (cause instanceof DivergedLogException diverged
        && (simulation.checker.isForked() || cause.equals(member.divergence))) {
      events.add(member.divergence == null ? Event.DIVERGED : Event.DIVERGED_AGAIN);
      simulation.crash(member);
      member.divergence = remembers ? diverged : null;
      supervise(member, 300_000);
    } else if (cause instanceof LostEntriesException && newest.containsKey(member)) {
      events.add(Event.LOST_ENTRIES);
      simulation.crash(member);
      member.lostData = true;
    } else if (simulation.checker.isTermReused()) {
      simulation.crash(member);
    } else {
      throw cause;
    }
  }

  /** Whether the members that were not rolled back have taken nothing from the new history. */
  boolean canUndo() {
    return stoppedAll
        && members.stream()
            .allMatch(m -> newest.containsKey(m) || simulation.checker.precedesFork(m));
  }

  /** Puts the newest disks back. All members must be down. */
  void undo() {
    newest.forEach((member, disk) -> disk.restore(member));
    newest.clear();
    simulation.checker.undoFork();
    events.add(Event.UNDONE);
    for (SimMember member : members) {
      if (member.divergence != null && !peersShowItsEntry(member)) {
        events.add(Event.UNPROVABLE_UNDO);
        member.divergence = null;
      } else if (member.divergence != null) {
        // The run converges only if this happens.
        events.add(Event.READMITTED);
      }
    }
  }

  private boolean peersShowItsEntry(SimMember member) {
    long known = Math.max(member.divergence.committedIndex(), member.checkpoint.index());
    MemoryLog own = member.durable;
    long first = own.firstIndex();
    long write = Math.min(Math.max(known, member.hardState.commit()), own.lastIndex());
    while (write >= first && own.entries(write, write + 1, 1).getFirst().data().length == 0) {
      write--;
    }
    long needed = Math.min(known, write);
    long excluded = members.stream().filter(m -> m.divergence != null).count();
    return 2 * excluded < members.size()
        && members.stream().allMatch(m -> m.durable.firstIndex() <= needed);
  }
}
