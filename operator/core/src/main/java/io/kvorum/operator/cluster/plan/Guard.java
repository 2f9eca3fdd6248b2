package io.kvorum.operator.cluster.plan;

import java.util.List;
import java.util.Optional;

/** One condition that must hold before something disruptive is done. */
public interface Guard {

  /** What is about to be done. */
  enum Kind {
    /** A member joins; all voters stay. */
    ADD,
    /** The target stays a voter and is away for a while. */
    RESTART,
    /** The target is no voter afterwards. */
    REMOVE,
    /** The target stays and leads no more. */
    TRANSFER
  }

  /**
   * @param target the member that it is done to; empty for {@link Kind#ADD}
   */
  record Disruption(Kind kind, Optional<MemberView> target) {
    /** That the target is this member. */
    public boolean of(MemberView member) {
      return target.isPresent() && target.get().name().equals(member.name());
    }

    /** The voters that it is not done to. */
    public List<MemberView> remaining(Situation situation) {
      return situation.voters().stream().filter(voter -> !of(voter)).toList();
    }

    /** Whether the target is known to be faulty, so that the disruption is a repair. */
    public boolean isRepair() {
      return kind != Kind.TRANSFER && target.filter(MemberView::broken).isPresent();
    }

    /**
     * The remaining voters that must respond and keep up. A repair does not wait for other faulty
     * voters, or two of them would block each other forever. They do not count towards the quorum
     * either.
     */
    public List<MemberView> reliedOn(Situation situation) {
      return remaining(situation).stream()
          .filter(voter -> !(isRepair() && voter.broken()))
          .toList();
    }
  }

  /** A guard that does not hold: an expected state, not an error. */
  record Blocked(GuardId guard, String reason) {}

  /** Empty when it holds. */
  Optional<Blocked> check(Situation situation, Disruption disruption);
}
