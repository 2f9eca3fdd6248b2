package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.state.RefusedWrites;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import io.kvorum.operator.shared.store.StoreState.Capacity;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.List;
import java.util.Optional;

/**
 * Why a cluster refuses writes although it has a quorum.
 *
 * @param reason of the conditions Ready and Degraded
 */
public record WriteRefusal(String reason, String message) {
  /** Returns the refusal, or empty if the cluster accepts writes. */
  public static Optional<WriteRefusal> of(Situation situation) {
    if (situation.observation().store().alarms().stream()
        .anyMatch(alarm -> alarm.kind() == ActiveAlarm.Kind.CORRUPT)) {
      List<String> damaged =
          situation.members().stream().filter(MemberView::corrupt).map(MemberView::name).toList();
      String who = damaged.isEmpty() ? "a former member" : String.join(", ", damaged);
      return Optional.of(
          new WriteRefusal(
              RefusedWrites.CORRUPT,
              "reads and writes are refused, because the CORRUPT alarm is raised for " + who));
    }
    StorageHealth storage = StorageHealth.of(situation);
    if (storage.state().refusesWrites()) {
      return Optional.of(new WriteRefusal(storage.state().reason(), storage.message()));
    }
    List<String> full =
        situation.voters().stream()
            .filter(voter ->
                voter
                    .answer()
                    .flatMap(MemberAnswer::capacity)
                    .filter(Capacity::heapFull)
                    .isPresent())
            .map(MemberView::name)
            .toList();
    return full.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new WriteRefusal(
                RefusedWrites.MEMORY,
                "writes are refused, because keys and leases fill half of the heap of "
                    + String.join(", ", full)
                    + "; raise spec.resources.limits.memory, or delete keys and compact"));
  }
}
