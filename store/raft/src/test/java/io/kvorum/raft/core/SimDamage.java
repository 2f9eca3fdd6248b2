package io.kvorum.raft.core;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Damages stored entries on running and stopped members. Safety must hold whatever is lost.
 * Progress is required only while each entry has one intact copy, so {@link #restoreLastCopies}
 * gives back those that have none when the simulation heals.
 */
final class SimDamage {
  private final Simulation simulation;
  private final SplittableRandom random;
  private final List<SimMember> members;
  private long responses;
  private long snapshots;
  private long lostEnds;

  SimDamage(Simulation simulation, SplittableRandom random, List<SimMember> members) {
    this.simulation = simulation;
    this.random = random;
    this.members = members;
  }

  /** The responses with entries, the snapshots for repairs, and the lost ends of logs. */
  long[] coverage() {
    return new long[] {responses, snapshots, lostEnds};
  }

  void delivered(Message m, SimMember to) {
    if (m.type() == Message.Type.REPAIR_RESPONSE
        && !m.entries().isEmpty()
        && to.view.damaged.contains(m.index())) {
      responses++;
    } else if (m.type() == Message.Type.REPAIR_SNAPSHOT && to.core.parts.log.isInstalling()) {
      snapshots++;
    }
  }

  /**
   * Damages one member, or each member in its own place.
   *
   * @param hasSpareVoter whether there will always be a quorum without any one member
   */
  void strike(boolean hasSpareVoter) {
    SimMember member = members.get(random.nextInt(members.size()));
    switch (random.nextInt(4)) {
      case 0 -> members.forEach(this::damageEntries);
      case 1 -> {
        if (hasSpareVoter && members.stream().allMatch(m -> m.durable.lostTerm() == 0)) {
          loseEnd(member);
        }
      }
      default -> damageEntries(member);
    }
  }

  private void damageEntries(SimMember member) {
    MemoryLog log = member.durable;
    if (member.retired || log.lastIndex() < log.firstIndex()) {
      return;
    }
    // The newest entries are the interesting ones, because they may not be committed.
    long lowest = random.nextBoolean() ? log.firstIndex() : log.lastIndex() - 3;
    long from = random.nextLong(Math.max(lowest, log.firstIndex()), log.lastIndex() + 1);
    long to = random.nextBoolean() ? from : random.nextLong(from, log.lastIndex() + 1);
    for (long index = from; index <= to; index++) {
      log.damaged.add(index);
      if (member.isUp() && holds(member.view, index, log.term(index))) {
        member.view.damaged.add(index);
      }
    }
    if (member.isUp() && random.nextInt(3) == 0) {
      simulation.crash(member);
      simulation.restart(member);
    }
  }

  /** Does what the WAL does when it has lost its end together with the note of its last index. */
  private void loseEnd(SimMember member) {
    simulation.crash(member);
    MemoryLog log = member.durable;
    long kept = log.lastIndex();
    for (int lost = random.nextInt(30); lost > 0 && kept > member.checkpoint.index(); lost--) {
      kept -= log.term(kept - 1) == log.term(kept) ? 1 : 0;
    }
    HardState state = member.hardState;
    EntryId commit =
        new EntryId(
            state.commit(),
            log.term(Math.clamp(state.commit(), log.firstIndex() - 1, log.lastIndex())));
    log.loseAfter(kept);
    log.distrust(log.lostTerm(), commit);
    member.hardState = new HardState(state.term() + 1, 0, Math.min(state.commit(), kept));
    lostEnds++;
    simulation.restart(member);
  }

  /** Undoes the damage of each entry that no peer known to its member can supply. */
  void restoreLastCopies() {
    for (SimMember member : members) {
      if (!member.isUp()) {
        continue;
      }
      Membership known = member.core.status().membership();
      for (long index : List.copyOf(member.view.damaged)) {
        long term = member.view.term(index);
        if (members.stream().noneMatch(m -> known.contains(m.id) && supplies(m, index, term))) {
          member.view.damaged.remove(index);
          member.durable.damaged.remove(index);
        }
      }
    }
  }

  private static boolean supplies(SimMember member, long index, long term) {
    return member.isUp()
        && (member.checkpoint.index() >= index
            || (holds(member.view, index, term) && !member.view.damaged.contains(index)));
  }

  private static boolean holds(MemoryLog log, long index, long term) {
    return index >= log.firstIndex() && index <= log.lastIndex() && log.term(index) == term;
  }
}
