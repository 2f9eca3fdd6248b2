package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.state.StorageState;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import io.kvorum.operator.shared.store.StoreState.Capacity;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Computes the condition StorageHealthy, which says whether the members have space for more data.
 *
 * <p>A full volume and a reached quota raise the same NOSPACE alarm, and the alarm outlasts both.
 * So the cause is derived from the sizes that the members report.
 */
public record StorageHealth(StorageState state, String message) {
  /** A volume is nearly full when less than this share of it is free above the reserve. */
  private static final int NEARLY_FULL_PERCENT = 10;

  /** The warning ends only at this share, because WAL files come and go. */
  private static final int RECOVERED_PERCENT = 15;

  /** So many revisions are a long history even after a restore, which skips far more. */
  private static final long LONG_HISTORY = 1_000_000;

  /** Evaluates what the members reported in this reconcile. */
  public static StorageHealth of(Situation situation) {
    boolean alarm =
        situation.observation().store().alarms().stream()
            .anyMatch(one -> one.kind() == ActiveAlarm.Kind.NOSPACE);
    return alarm ? alarmed(situation) : writable(situation);
  }

  /** Whether the member reports that it has stopped replicating because its volume is full. */
  public static boolean isOutOfSpace(MemberAnswer answer) {
    return answer.capacity().filter(Capacity::exhausted).isPresent();
  }

  /** Whether the last status gave this state's reason. */
  public static boolean was(Situation situation, StorageState state) {
    return situation
        .status()
        .condition("StorageHealthy")
        .filter(condition -> condition.reason().equals(state.reason()))
        .isPresent();
  }

  /** Whether a member's volume is so full that disarming the alarm would soon raise it again. */
  public static boolean volumeShort(Situation situation) {
    return !answers(situation, capacity -> below(situation, capacity, NEARLY_FULL_PERCENT))
        .isEmpty();
  }

  /** Whether a compaction or a defragmentation could free space on some member. */
  public static boolean reclaimable(Situation situation) {
    // Only its source compacts a standby.
    boolean compactable = !StandbyFacts.readOnly(situation);
    return answers(situation).stream()
        .anyMatch(answer ->
            (compactable && !answer.capacity().map(Capacity::compacted).orElse(false))
                || answer.inUseBytes() < answer.databaseBytes() / 10 * 9);
  }

  /** Says that the StorageClass of the specification does not exist, and what to do. */
  public static String missingClass(Situation situation) {
    return "there is no StorageClass "
        + situation.spec().storage().storageClassName()
        + "; create it, or correct spec.storage.storageClassName";
  }

  private static StorageHealth alarmed(Situation situation) {
    List<MemberAnswer> full = answers(situation, capacity -> capacity.headroomBytes() < 0);
    if (full.isEmpty() && !nearQuota(situation)) {
      // The member has deleted WAL files since it raised the alarm, or it refused a large request.
      full = answers(situation, capacity -> below(situation, capacity, NEARLY_FULL_PERCENT));
    }
    if (!full.isEmpty()) {
      return new StorageHealth(
          StorageState.VOLUME_FULL,
          "writes are refused, because " + volumes(full, "full") + "; " + enlarge(situation));
    }
    boolean allKnown =
        situation.voters().stream()
            .allMatch(voter -> voter.answer().flatMap(MemberAnswer::capacity).isPresent());
    if (!allKnown && !nearQuota(situation) && was(situation, StorageState.VOLUME_FULL)) {
      // The member with the full volume may be the one that does not answer.
      return new StorageHealth(
          StorageState.VOLUME_FULL,
          situation.status().condition("StorageHealthy").orElseThrow().message());
    }
    if (nearQuota(situation) || answers(situation, capacity -> true).isEmpty()) {
      return new StorageHealth(
          StorageState.QUOTA_EXCEEDED,
          "writes are refused, because the database has reached its quota of "
              + Sizes.text(situation.spec().effectiveQuota())
              + "; raise spec.quotaBytes, or delete keys and compact; then run "
              + AdvisedCommand.disarm(situation.cluster()));
    }
    return was(situation, StorageState.VOLUME_FULL)
        ? new StorageHealth(
            StorageState.VOLUME_RELIEVED,
            "writes are refused until the operator has disarmed the NOSPACE alarm; the volumes have"
                + " room again, so wait")
        : new StorageHealth(
            StorageState.NO_SPACE_ALARM,
            "writes are refused, because the NOSPACE alarm is still raised; the members that"
                + " respond have free space, so run "
                + AdvisedCommand.disarm(situation.cluster()));
  }

  private static StorageHealth writable(Situation situation) {
    if (situation.facts().storageClassMissing()
        && situation.members().stream().anyMatch(MemberView::otherStorageClass)) {
      return new StorageHealth(StorageState.STORAGE_CLASS_NOT_FOUND, missingClass(situation));
    }
    Optional<String> stuck = resizeProblem(situation);
    if (stuck.isPresent()) {
      return new StorageHealth(StorageState.RESIZE_FAILED, stuck.get());
    }
    List<MemberAnswer> stopped =
        answers(situation).stream()
            .filter(answer -> isOutOfSpace(answer) && answer.capacity().isPresent())
            .toList();
    if (!stopped.isEmpty()) {
      return new StorageHealth(
          StorageState.MEMBER_VOLUME_FULL,
          "only the other members accept writes, because "
              + volumes(stopped, "full")
              + "; free space on it, or raise spec.storage.size");
    }
    int percent =
        was(situation, StorageState.VOLUME_NEARLY_FULL) ? RECOVERED_PERCENT : NEARLY_FULL_PERCENT;
    List<MemberAnswer> tight = answers(situation, capacity -> below(situation, capacity, percent));
    if (!tight.isEmpty()) {
      return new StorageHealth(
          StorageState.VOLUME_NEARLY_FULL,
          volumes(tight, "nearly full") + "; " + enlarge(situation));
    }
    if (!nearQuota(situation) && historyOnlyGrows(situation)) {
      return new StorageHealth(
          StorageState.HISTORY_NOT_COMPACTED,
          "the database uses half of its space, and nothing compacts its history, so it will fill"
              + " up; set spec.autoCompaction, for example to {retention: 1h}");
    }
    return nearQuota(situation)
        ? new StorageHealth(
            StorageState.DISK_NEARLY_FULL,
            "the database uses more than 90 % of its quota; raise spec.quotaBytes, or delete keys"
                + " and compact")
        : new StorageHealth(StorageState.ENOUGH_SPACE, "");
  }

  /** A client such as kube-apiserver may compact, which shows in the compacted revision. */
  private static boolean historyOnlyGrows(Situation situation) {
    var automatic = situation.spec().autoCompaction();
    if ((automatic != null && !automatic.retention().matches("0+[a-z]*"))
        || situation.spec().maintenance().compaction() != null
        || StandbyFacts.readOnly(situation)) {
      return false;
    }
    for (MemberAnswer answer : answers(situation, _ -> true)) {
      Capacity disk = answer.capacity().orElseThrow();
      long space =
          Math.min(situation.spec().effectiveQuota(), disk.totalBytes() - disk.reserveBytes());
      long kept = answer.revision() - disk.compactRevision();
      if (answer.inUseBytes() > space / 2 && kept > Math.min(answer.revision() / 2, LONG_HISTORY)) {
        return true;
      }
    }
    return false;
  }

  /** A large disk that members share with others has enough room while a whole quota fits. */
  private static boolean below(Situation situation, Capacity capacity, int percent) {
    long enough =
        Math.min(
            capacity.totalBytes(), situation.spec().effectiveQuota() * (100 / NEARLY_FULL_PERCENT));
    return capacity.headroomBytes() < enough / 100 * percent;
  }

  private static boolean nearQuota(Situation situation) {
    return answers(situation).stream()
        .anyMatch(answer -> answer.databaseBytes() > situation.spec().effectiveQuota() / 10 * 9);
  }

  private static String volumes(List<MemberAnswer> members, String how) {
    Capacity capacity = members.getFirst().capacity().orElseThrow();
    String names = members.stream().map(MemberAnswer::member).collect(Collectors.joining(", "));
    return (members.size() == 1
            ? "the volume of " + names + " is "
            : "the volumes of " + names + " are ")
        + how
        + " (size "
        + Sizes.text(capacity.totalBytes())
        + ", of which a member keeps "
        + Sizes.text(capacity.reserveBytes() >> 20 << 20)
        + " free)";
  }

  private static String enlarge(Situation situation) {
    return resizeProblem(situation)
        .map(problem ->
            "delete keys and compact, or set another spec.storage.storageClassName, because a"
                + " larger volume was refused for "
                + problem)
        .orElse("raise spec.storage.size, or delete keys and compact");
  }

  private static Optional<String> resizeProblem(Situation situation) {
    return situation.members().stream()
        .flatMap(member ->
            member
                .claim()
                .flatMap(claim -> claim.resizeProblem())
                .map(problem -> member.name() + ": " + problem.message())
                .stream())
        .findFirst();
  }

  private static List<MemberAnswer> answers(Situation situation) {
    return situation.members().stream().flatMap(member -> member.answer().stream()).toList();
  }

  private static List<MemberAnswer> answers(Situation situation, Predicate<Capacity> which) {
    return answers(situation).stream()
        .filter(answer -> answer.capacity().filter(which).isPresent())
        .toList();
  }
}
