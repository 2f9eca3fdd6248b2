package io.kvorum.operator.shared.store;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What one member says about the cluster that it belongs to. Members answer at different moments
 * and may lag, so only differences count that time cannot explain.
 *
 * @param historyId empty if it is unknown
 * @param leaderId the leader of the term; 0 if it is unknown, or changed while the member was asked
 * @param settledIndex the log index at which {@code members} was read; 0 if the member was applying
 *     entries
 * @param members the ids in its own member list; empty if they are unknown
 */
public record MemberIdentity(
    String name,
    long clusterId,
    long memberId,
    String historyId,
    long term,
    long leaderId,
    long settledIndex,
    Set<Long> members) {
  public MemberIdentity {
    members = Set.copyOf(members);
  }

  /** Describes the first two members that cannot belong to one cluster. */
  public static Optional<String> disagreement(List<MemberIdentity> all) {
    return all.stream()
        .flatMap(one ->
            all.stream()
                .flatMap(other ->
                    one
                        .contradiction(other)
                        .map(what ->
                            one.name
                                + " and "
                                + other.name
                                + " do not form one cluster, because they report "
                                + what)
                        .stream()))
        .findFirst();
  }

  private Optional<String> contradiction(MemberIdentity other) {
    if (clusterId != 0 && other.clusterId != 0 && clusterId != other.clusterId) {
      return Optional.of("different cluster IDs");
    }
    boolean sameIndex = settledIndex != 0 && settledIndex == other.settledIndex;
    if (!historyId.isEmpty()
        && !other.historyId.isEmpty()
        && !historyId.equals(other.historyId)
        && (sameIndex || !(hasLateHistory() || other.hasLateHistory()))) {
      return Optional.of("the different histories " + historyId + " and " + other.historyId);
    }
    if (leaderId == 0 || other.leaderId == 0) {
      return Optional.empty();
    }
    if (term == other.term && leaderId != other.leaderId) {
      return Optional.of("different leaders for the term " + term);
    }
    boolean joined = members.contains(memberId) && other.members.contains(other.memberId);
    boolean strangers = !members.contains(other.memberId) && !other.members.contains(memberId);
    return joined && (strangers || (sameIndex && !members.equals(other.members)))
        ? Optional.of("different members")
        : Optional.empty();
  }

  /**
   * An odd id was assigned through the log during an upgrade, so a member that lags may still have
   * an earlier one.
   */
  private boolean hasLateHistory() {
    return Character.digit(historyId.charAt(historyId.length() - 1), 16) % 2 == 1;
  }
}
