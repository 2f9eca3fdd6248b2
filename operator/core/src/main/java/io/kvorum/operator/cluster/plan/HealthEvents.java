package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.state.RefusedWrites;
import io.kvorum.operator.cluster.state.StorageState;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumMemberStatusBuilder;
import io.kvorum.operator.shared.status.EventReason;
import java.util.Arrays;
import java.util.Optional;

/** Emits one Event when a fault begins, whichever rule decides the reconcile. */
public final class HealthEvents {
  private HealthEvents() {}

  /** Compares what is observed with the stored statuses, and adds the Events to the draft. */
  public static void add(Situation situation, Draft draft) {
    if (situation.cluster().getMetadata().getDeletionTimestamp() != null) {
      return;
    }
    for (MemberView member : situation.members()) {
      outOfMemory(member, draft);
      unreachable(situation, member, draft);
      MemberRepairs.addEvents(situation, member, draft);
      if (member.condition(LeaderChoice.SLOW).isEmpty()) {
        LeaderChoice.slowness(member)
            .ifPresent(why -> draft.event(EventReason.SLOW_LEADER, "", why));
      }
    }
    VolumeHealth.addEvents(situation, draft);
    RevisionTrials.condition(situation)
        .filter(now -> now.reason().equals(EventReason.TRIAL_FAILED.text()))
        .filter(now -> !situation.status().reason(now.type()).equals(now.reason()))
        .ifPresent(now -> draft.event(EventReason.TRIAL_FAILED, "", now.message()));
    if (!situation.observation().store().answers().isEmpty()) {
      storage(situation, draft);
      heap(situation, draft);
    }
  }

  private static void outOfMemory(MemberView member, Draft draft) {
    MemberDiagnosis.outOfMemoryTermination(member)
        .map(ended -> Api.time(ended.finishedAt()))
        .filter(at -> !at.equals(member.status().lastOutOfMemory()))
        .ifPresent(at -> {
          draft.event(
              EventReason.MEMBER_OUT_OF_MEMORY,
              member.name(),
              MemberDiagnosis.outOfMemory(member).orElseThrow());
          draft.member(
              member.name(),
              KvorumMemberStatusBuilder.builder(draft.member(member.name()))
                  .lastOutOfMemory(at)
                  .build());
        });
  }

  private static void unreachable(Situation situation, MemberView member, Draft draft) {
    boolean known =
        MemberDiagnosis.storedReachable(member)
            .filter(before -> before.status() == Condition.Status.FALSE)
            .isPresent();
    if (!known && MemberDiagnosis.unreachable(situation, member)) {
      // It is an Event of the cluster, because that is where users look first.
      draft.event(EventReason.MEMBER_UNREACHABLE, "", MemberDiagnosis.of(situation, member));
    }
  }

  private static void storage(Situation situation, Draft draft) {
    StorageHealth now = StorageHealth.of(situation);
    if (StorageHealth.was(situation, now.state())) {
      return;
    }
    boolean refusedBefore =
        Arrays.stream(StorageState.values())
            .anyMatch(state -> state.refusesWrites() && StorageHealth.was(situation, state));
    if (refusedBefore && !now.state().refusesWrites()) {
      draft.event(
          EventReason.QUOTA_RELIEVED,
          "",
          "the NOSPACE alarm is disarmed, and writes are accepted again");
    }
    Optional<EventReason> warning =
        switch (now.state()) {
          case VOLUME_FULL -> Optional.of(EventReason.VOLUME_FULL);
          case QUOTA_EXCEEDED -> Optional.of(EventReason.QUOTA_EXCEEDED);
          case NO_SPACE_ALARM ->
              refusedBefore ? Optional.empty() : Optional.of(EventReason.NO_SPACE_ALARM);
          case STORAGE_CLASS_NOT_FOUND -> Optional.of(EventReason.STORAGE_CLASS_NOT_FOUND);
          case RESIZE_FAILED -> Optional.of(EventReason.RESIZE_FAILED);
          case MEMBER_VOLUME_FULL -> Optional.of(EventReason.MEMBER_VOLUME_FULL);
          case VOLUME_NEARLY_FULL -> Optional.of(EventReason.VOLUME_NEARLY_FULL);
          case DISK_NEARLY_FULL -> Optional.of(EventReason.DISK_NEARLY_FULL);
          case HISTORY_NOT_COMPACTED -> Optional.of(EventReason.HISTORY_NOT_COMPACTED);
          case VOLUME_RELIEVED, ENOUGH_SPACE -> Optional.empty();
        };
    warning.ifPresent(reason -> draft.event(reason, "", now.message()));
  }

  private static void heap(Situation situation, Draft draft) {
    boolean known = situation.status().reason("Degraded").equals(RefusedWrites.MEMORY);
    WriteRefusal.of(situation)
        .filter(refusal -> !known && refusal.reason().equals(RefusedWrites.MEMORY))
        .ifPresent(
            refusal -> draft.event(EventReason.MEMORY_QUOTA_EXCEEDED, "", refusal.message()));
  }
}
