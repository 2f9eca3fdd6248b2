package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.shared.grpc.ProgressReport;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.RepairReport;
import io.kvorum.operator.shared.store.RepairReport.Damage;
import io.kvorum.operator.shared.store.RepairReport.Repair;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The operator reports the members' own repairs, and replaces only when they fail or repeat. */
class RepairsTest {
  private static final Optional<Damage> WAITING =
      Optional.of(new Damage("1.seg", "no peer has an intact copy"));

  private final History history = new History(1, 3);
  private final ModelWorld world = history.world;

  @BeforeEach
  void settle() {
    history.spec("healing", Map.of("recreateAfter", "5m", "replaceAfter", "15m"));
    await(history::settled);
    pass(20);
  }

  private void await(BooleanSupplier reached) {
    assertThat(history.until(400, reached)).as(() -> history.tail(30)).isTrue();
  }

  private void pass(int minutes) {
    for (int i = 0; i < 3 * minutes; i++) {
      history.pass(20);
    }
  }

  /** The repairs are a millisecond apart, by a clock that is far behind the operator's. */
  private void hasRepaired(String member, int files, int incidents) {
    List<Repair> repairs =
        IntStream.range(0, files)
            .mapToObj(i -> new Repair(Instant.ofEpochMilli(i), i + ".seg", "fetched"))
            .toList();
    world.repairs.put(member, new RepairReport(Optional.empty(), repairs, incidents));
  }

  private void waitsWhileServing(String member) {
    world.repairs.put(member, new RepairReport(WAITING, List.of(), 0));
  }

  private void waitsAtItsStart(String member, long workBytes) {
    world.neverRuns = member;
    world.progress.put(
        member, new ProgressReport(1, "Starting", "", workBytes, Duration.ZERO, 0, WAITING));
  }

  private List<String> events(EventReason reason) {
    return world.events.stream()
        .filter(event -> event.reason() == reason)
        .map(PlannedEvent::message)
        .toList();
  }

  private String condition(String type) {
    Condition found = world.cluster.getStatus().condition(type).orElseThrow();
    return found.status() + " " + found.reason() + " " + found.message();
  }

  private void assertNobodyWasRemoved() {
    assertThat(world.store.list).as(() -> history.tail(30)).containsOnlyKeys("c-0", "c-1", "c-2");
  }

  private void awaitReplacementOf(String member) {
    await(() -> !world.members.containsKey(member) && history.settled());
  }

  @Test
  void eachRepairHasOneEventAlthoughTheMemberAndTheOperatorRestart() {
    assertThat(condition("DataIntact")).isEqualTo("TRUE NoDamage ");
    hasRepaired("c-1", 2, 1);
    pass(1);
    world.neverRuns = "c-1";
    pass(1);
    history.restartOperator();
    world.neverRuns = "";
    pass(1);
    hasRepaired("c-1", 3, 1);
    pass(60);

    assertThat(events(EventReason.DATA_REPAIRED))
        .map(text -> text.split(" at ")[0])
        .containsExactly("c-1 repaired 0.seg", "c-1 repaired 1.seg", "c-1 repaired 2.seg");
    assertThat(condition("DataIntact")).startsWith("TRUE Repaired c-1 repaired 2.seg");
    assertNobodyWasRemoved();
  }

  @Test
  void theSecondIncidentWarnsAndTheThirdReplacesEvenTheLeader() {
    String leader = world.cluster.getStatus().leader().name();
    hasRepaired(leader, 2, 2);
    pass(60);
    assertThat(events(EventReason.REPAIRS_REPEAT)).hasSize(1);
    assertThat(condition("DataIntact")).startsWith("FALSE RepairsRepeat " + leader);
    assertNobodyWasRemoved();

    hasRepaired(leader, 3, 3);
    awaitReplacementOf(leader);
    assertThat(condition("DataIntact")).isEqualTo("TRUE NoDamage ");
  }

  @Test
  void theOnlyMemberStaysAlthoughItsRepairsRepeat() {
    history.spec("replicas", 1);
    await(history::settled);
    hasRepaired(world.members.keySet().iterator().next(), 3, 3);
    pass(20);
    assertThat(condition("Progressing")).isEqualTo("FALSE Stable ");
  }

  @Test
  void aServingMemberIsReplacedWhenItsRepairHasWaitedTooLong() {
    waitsWhileServing("c-1");
    pass(10);
    history.restartOperator();
    pass(4);
    assertNobodyWasRemoved();
    assertThat(events(EventReason.REPAIR_WAITING))
        .containsExactly("c-1 cannot repair 1.seg yet: no peer has an intact copy");
    assertThat(condition("Degraded")).startsWith("TRUE RepairWaiting c-1 cannot repair");
    awaitReplacementOf("c-1");
  }

  @Test
  void aStartingMemberIsReplacedWhenItsRepairHasMadeNoProgressForTooLong() {
    for (int minute = 1; minute <= 60; minute++) {
      waitsAtItsStart("c-1", minute);
      pass(1);
    }
    assertThat(condition("Ready"))
        .isEqualTo(
            "FALSE MembersUnhealthy c-1 cannot repair 1.seg yet: no peer has an intact copy; read"
                + " the log with kubectl kvorum logs c if this lasts");
    // Its next processes have not found the damage again when the operator asks.
    world.progress.clear();
    pass(13);
    assertNobodyWasRemoved();
    awaitReplacementOf("c-1");
    assertThat(events(EventReason.MEMBER_REPLACING))
        .containsExactly("c-1 is replaced because it could not repair its data within 15m");
  }

  @Test
  void aRepairGetsItsTimeAfterThePeerThatItWaitedForIsBack() {
    waitsAtItsStart("c-1", 1);
    world.claims.get("c-2").faulty = true;
    pass(60);
    assertThat(condition("OperatorAttention")).contains("TRUE", "c-1 cannot repair");
    world.claims.get("c-2").faulty = false;
    pass(14);
    assertNobodyWasRemoved();

    world.neverRuns = "";
    hasRepaired("c-1", 1, 1);
    pass(60);
    assertNobodyWasRemoved();
    assertThat(condition("DataIntact")).startsWith("TRUE Repaired");
  }

  @Test
  void nobodyIsRemovedWhileAnotherMemberHasUnrepairedDamage() {
    waitsWhileServing("c-0");
    waitsWhileServing("c-1");
    List<Runnable> reasons =
        List.of(
            () -> hasRepaired("c-2", 3, 3),
            () -> waitsWhileServing("c-2"),
            () -> world.claims.get("c-2").damaged = true);
    for (Runnable reason : reasons) {
      reason.run();
      pass(40);
      assertNobodyWasRemoved();
      assertThat(condition("Progressing")).contains("guard QuorumRemains");
    }
    assertThat(condition("Progressing")).contains("c-2 may hold the last intact copy of a record");

    world.repairs.clear();
    awaitReplacementOf("c-2");
  }

  @Test
  void aMemberWithoutAVolumeIsReplacedDespiteOtherDamage() {
    waitsWhileServing("c-1");
    world.claims.get("c-2").lost = true;
    await(() -> !world.store.list.containsKey("c-2"));
  }

  @Test
  void theUserCanReplaceOneOfTwoMembersWhoseRepairsFail() {
    waitsWhileServing("c-1");
    waitsWhileServing("c-2");
    pass(60);
    assertNobodyWasRemoved();
    assertThat(condition("OperatorAttention"))
        .contains("TRUE", "c-1 cannot repair", "c-2 cannot repair");

    history.operation(Map.of("replaceMember", Map.of("member", "c-0")));
    pass(5);
    assertNobodyWasRemoved();
    world.operations.clear();

    history.operation(Map.of("replaceMember", Map.of("member", "c-2")));
    await(() -> !world.store.list.containsKey("c-2"));
  }

  @Test
  void aScaleDownRemovesTheDamagedFollowerFirst() {
    history.spec("replicas", 5);
    await(history::settled);
    String damaged = world.cluster.getStatus().leader().name().equals("c-1") ? "c-2" : "c-1";
    waitsWhileServing(damaged);
    history.spec("replicas", 3);
    await(() -> world.store.list.size() == 4);
    assertThat(world.store.list).doesNotContainKey(damaged);
  }
}
