package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.state.RefusedWrites;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import io.kvorum.operator.shared.store.StoreState.Capacity;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What the status says and the operator does when a cluster runs out of room. */
class FullVolumeTest {
  private static final long MIB = 1 << 20;
  private static final Map<String, String> AUTOMATIC =
      Map.of("onQuotaExceeded", "CompactAndDefragment");

  private final Scene scene = Scene.of(3);

  /** Gives every member a volume of 1 GiB with a reserve of 72 MiB, and c-1 this free space. */
  private void free(long mebibytes, boolean compacted) {
    for (int i = 0; i < 3; i++) {
      Capacity room =
          new Capacity(
              1024 * MIB, (i == 1 ? mebibytes : 900) * MIB, 72 * MIB, compacted, false, false, 0);
      scene.answer(i, answer -> Change.capacity(answer, room));
    }
  }

  private void alarm() {
    scene.alarms.add(new ActiveAlarm(0x101, ActiveAlarm.Kind.NOSPACE));
  }

  private Condition condition(String type) {
    return scene.written().condition(type).orElseThrow();
  }

  /** Returns the Events of a pass, and stores its conditions. */
  private List<EventReason> pass() {
    List<EventReason> events = scene.plan().events().stream().map(PlannedEvent::reason).toList();
    scene.conditions = scene.written().conditions();
    return events;
  }

  private void assertRefusesWrites(String reason) {
    assertThat(condition("Ready"))
        .extracting(Condition::status, Condition::reason)
        .containsExactly(Condition.Status.FALSE, reason);
    assertThat(condition("Degraded"))
        .extracting(Condition::status, Condition::reason)
        .containsExactly(Condition.Status.TRUE, reason);
    assertThat(scene.written().phase()).isEqualTo(KvorumClusterStatus.Phase.DEGRADED);
    assertThat(RefusedWrites.isReason(reason)).isTrue();
  }

  @Test
  void aFullVolumeIsNamedOnceAndAsksForALargerOne() {
    free(70, false);
    alarm();
    assertRefusesWrites("VolumeFull");
    assertThat(condition("StorageHealthy").message())
        .isEqualTo(
            "writes are refused, because the volume of c-1 is full (size 1.0Gi, of which a member"
                + " keeps 72Mi free); raise spec.storage.size, or delete keys and compact");
    assertThat(condition("OperatorAttention").status()).isEqualTo(Condition.Status.TRUE);
    assertThat(pass()).containsExactly(EventReason.VOLUME_FULL);
    assertThat(pass()).isEmpty();
  }

  @Test
  void oneFullVolumeIsNamedAndGrowsFirstWhileTheOthersWrite() {
    free(30, false);
    MemberAnswer full =
        Change.errors(
            Change.applied(scene.member(1).answer, 1),
            "kvorum: this member has stopped replicating, because it has no disk space: 30 MiB are"
                + " free");
    scene.dead(1, "").member(1).answer =
        Change.capacity(full, new Capacity(1024 * MIB, 30 * MIB, 72 * MIB, false, false, true, 0));

    assertThat(condition("Ready").message())
        .isEqualTo(
            "c-1 has stopped replicating, because its volume is full; raise spec.storage.size, or"
                + " delete keys and compact");
    assertThat(condition("StorageHealthy").reason()).isEqualTo("MemberVolumeFull");
    assertThat(WriteRefusal.of(scene.situation())).isEmpty();
    assertThat(pass()).contains(EventReason.MEMBER_VOLUME_FULL);
    assertThat(pass()).doesNotContain(EventReason.MEMBER_VOLUME_FULL);

    scene.spec("storage", Map.of("size", "2Gi"));
    assertThat(scene.plan().action()).contains(new Action.GrowClaim("c-1", 2048 * MIB));
  }

  @Test
  void aWarningComesBeforeAndDoesNotFlap() {
    free(180, false);
    assertThat(pass()).isEmpty();
    free(170, false);
    assertThat(pass()).containsExactly(EventReason.VOLUME_NEARLY_FULL);
    assertThat(condition("Ready").status()).isEqualTo(Condition.Status.TRUE);
    List<Condition> before = scene.conditions;
    free(180, false);
    assertThat(pass()).isEmpty();
    assertThat(scene.conditions).isEqualTo(before);
    free(240, false);
    assertThat(condition("StorageHealthy").reason()).isEqualTo("EnoughSpace");
  }

  @Test
  void aLargeSharedDiskHasEnoughRoomWhileAQuotaFits() {
    scene.answer(
        0,
        answer ->
            Change.capacity(
                answer, new Capacity(1L << 40, 10L << 30, 264 * MIB, false, false, false, 0)));
    assertThat(condition("StorageHealthy").reason()).isEqualTo("EnoughSpace");
  }

  @Test
  void theAlarmIsDisarmedOnceTheVolumeHasGrown() {
    free(70, false);
    alarm();
    pass();
    free(100, false);
    assertThat(scene.plan().action()).as("it would be raised again at once").isEmpty();
    free(900, false);
    MemberAnswer answer = scene.member(1).answer;
    scene.member(1).answer = null;
    assertThat(scene.plan().action()).as("the member that was full does not answer").isEmpty();
    assertThat(condition("StorageHealthy").reason()).isEqualTo("VolumeFull");
    scene.member(1).answer = answer;
    pass();
    assertThat(scene.plan().action()).contains(new Action.DisarmAlarm(0x101, "NOSPACE"));
    scene.alarms.clear();
    assertThat(pass()).containsExactly(EventReason.QUOTA_RELIEVED);
    assertThat(condition("Ready").status()).isEqualTo(Condition.Status.TRUE);
  }

  @Test
  void spaceIsReclaimedOnlyWhileThereIsHistoryToRemove() {
    scene.spec("maintenance", AUTOMATIC);
    alarm();
    free(70, false);
    assertThat(scene.plan().action()).contains(new Action.Compact(4000));
    free(70, true);
    assertThat(scene.plan().action()).isEmpty();
    assertThat(scene.plan().currentAction()).isEmpty();
    assertThat(condition("OperatorAttention").message()).contains("raise spec.storage.size");
  }

  @Test
  void aVolumeThatIsStillFullAfterADefragmentationKeepsItsAlarm() {
    scene.spec("maintenance", AUTOMATIC);
    alarm();
    free(70, true);
    pass();
    scene.current(
        Steps.begin(CurrentAction.Type.RELIEVE_QUOTA, "", "Disarm", Scene.NOW, Draft.IDLE, "", ""));
    assertThat(scene.plan().action()).isEmpty();
    assertThat(scene.plan().events())
        .singleElement()
        .extracting(PlannedEvent::message)
        .asString()
        .contains("spec.storage.size")
        .doesNotContain("quotaBytes");
  }

  @Test
  void aReachedQuotaIsNamedAndSoIsTheAlarmThatOutlastsIt() {
    scene
        .spec("quotaBytes", 64 * MIB)
        .answer(1, answer -> Change.sizes(answer, 63 * MIB, 63 * MIB));
    free(900, true);
    alarm();
    assertRefusesWrites("QuotaExceeded");
    assertThat(pass()).containsExactly(EventReason.QUOTA_EXCEEDED);
    scene.spec("quotaBytes", 128 * MIB);
    assertRefusesWrites("NoSpaceAlarm");
    assertThat(scene.plan().action()).as("the policy is Alert").isEmpty();
    scene.spec("maintenance", AUTOMATIC);
    assertThat(scene.plan().action()).contains(new Action.DisarmAlarm(0x101, "NOSPACE"));
  }

  @Test
  void aFullHeapRefusesWritesWithoutAnAlarm() {
    scene.answer(
        2,
        answer ->
            Change.capacity(
                answer, new Capacity(1024 * MIB, 900 * MIB, 72 * MIB, false, true, false, 0)));
    assertRefusesWrites("MemoryQuotaExceeded");
    assertThat(pass()).containsExactly(EventReason.MEMORY_QUOTA_EXCEEDED);
    assertThat(pass()).isEmpty();
  }

  @Test
  void aCorruptAlarmRefusesWritesAlsoAfterItsMemberIsGone() {
    scene.alarms.add(new ActiveAlarm(0x999, ActiveAlarm.Kind.CORRUPT));
    assertRefusesWrites("CorruptAlarm");
  }

  @Test
  void aSizeIsRoundedAsTheConsoleRoundsIt() {
    assertThat(Sizes.text(113_500)).isEqualTo("111Ki");
  }

  @Test
  void aHistoryThatNobodyCompactsIsReportedOnceAtHalfOfTheSpace() {
    free(400, false);
    assertThat(condition("StorageHealthy").reason()).isEqualTo("EnoughSpace");

    scene.answer(0, answer -> Change.sizes(answer, 500 * MIB, 500 * MIB));
    free(400, false);
    assertThat(pass()).extracting(EventReason::text).containsExactly("HistoryNotCompacted");
    assertThat(pass()).isEmpty();
    assertThat(condition("StorageHealthy").message()).contains("spec.autoCompaction");
    assertThat(condition("Ready").status()).isEqualTo(Condition.Status.TRUE);

    scene.spec("autoCompaction", Map.of("retention", "0"));
    assertThat(condition("StorageHealthy").reason()).isEqualTo("HistoryNotCompacted");
    scene.spec("autoCompaction", Map.of("retention", "1h"));
    assertThat(condition("StorageHealthy").reason()).isEqualTo("EnoughSpace");
  }

  @Test
  void aClusterThatAClientCompactsGetsNoWarning() {
    Capacity compacted = new Capacity(1024 * MIB, 400 * MIB, 72 * MIB, false, false, false, 3900);
    scene.answer(
        0, answer -> Change.capacity(Change.sizes(answer, 500 * MIB, 500 * MIB), compacted));

    assertThat(condition("StorageHealthy").reason()).isEqualTo("EnoughSpace");
  }
}
