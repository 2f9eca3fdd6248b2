package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.cluster.engine.ClusterRuntime;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.shared.store.RepairReport;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A healthy cluster is planned every five minutes, and its faults do not wait for that. */
class IdleCheckTest {
  private final History history = new History(1, 3);
  private final ModelWorld world = history.world;
  private int plans;
  private int freshReads;
  private final ClusterEngine engine =
      new ClusterEngine(
          cachingRuntime(),
          world.store,
          seen -> {
            plans++;
            return new Planner().plan(seen);
          },
          StatusWriter::status,
          ClusterEngine.Progress.NONE);

  enum Fault {
    ELECTION,
    ALARM,
    AUTHENTICATION,
    MEMBER_REMOVED,
    DAMAGE,
    NODES_CORDONED
  }

  @Test
  void writesAloneCauseOnePlanInFiveMinutes() {
    settleUntilAMinuteBegins();
    for (int i = 0; i < 60; i++) {
      world.store.index += 10_000;
      passAfter(15);
    }
    assertThat(plans).isEqualTo(3);
    assertThat(freshReads).isZero();
  }

  @Test
  void aClusterWithAMaintenanceScheduleIsPlannedEachMinute() {
    history.spec("maintenance", Map.of("defragmentation", Map.of("schedule", "0 3 * * *")));
    settleUntilAMinuteBegins();
    for (int i = 0; i < 12; i++) {
      passAfter(15);
    }
    assertThat(plans).isEqualTo(3);
  }

  @ParameterizedTest
  @EnumSource
  void theNextCheckPlansAfter(Fault fault) {
    settleUntilAMinuteBegins();
    engine.pass();
    assertThat(plans).isZero();
    switch (fault) {
      case ELECTION -> world.store.term++;
      case ALARM ->
          world.store.alarms.add(new ActiveAlarm(world.store.leader, ActiveAlarm.Kind.NOSPACE));
      case AUTHENTICATION -> world.store.authEnabled = !world.store.authEnabled;
      case MEMBER_REMOVED -> world.store.list.remove("c-2");
      case DAMAGE ->
          world.repairs.put(
              "c-1",
              new RepairReport(
                  Optional.of(new RepairReport.Damage("1.seg", "no copy")), List.of(), 0));
      case NODES_CORDONED ->
          world.nodes.replaceAll(
              (name, node) -> new NodeState(name, node.zone(), true, true, true, false));
    }
    engine.pass();
    assertThat(plans).isPositive();
  }

  @Test
  void aDeltaThatIsDueWithinTheMinuteStarts() {
    history.spec(
        "backup",
        Map.of(
            "destination",
            Map.of("s3", Map.of("bucket", "b")),
            "delta",
            Map.of("enabled", true, "interval", "10m")));
    settleUntilAMinuteBegins();
    var newest = List.copyOf(world.backups.values()).getLast();
    Instant due = Instant.parse(newest.known().completedAt()).plusSeconds(600);
    assertThat(due.getEpochSecond() % 60).isPositive();
    world.now = due.minusSeconds(1);
    for (int i = 0; i < 3; i++) {
      assertThat(engine.pass().plan().action()).isEmpty();
    }
    int before = world.backups.size();
    passAfter(1);
    assertThat(world.backups).hasSize(before + 1);
  }

  private void settleUntilAMinuteBegins() {
    assertThat(history.settle(500)).isTrue();
    for (int i = 0; i < 20; i++) {
      history.pass(7);
    }
    world.now = world.now.truncatedTo(ChronoUnit.MINUTES).plusSeconds(60);
    for (int i = 0; i < 3; i++) {
      engine.pass();
    }
    plans = 0;
    freshReads = 0;
  }

  private void passAfter(int seconds) {
    world.now = world.now.plusSeconds(seconds);
    engine.pass();
  }

  /** Its informers never see a change of the cluster's own objects. */
  private ClusterRuntime cachingRuntime() {
    return (ClusterRuntime)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ClusterRuntime.class},
            (_, method, arguments) -> {
              freshReads += method.getName().equals("surroundings") ? 1 : 0;
              return method.getName().equals("unchangedSurroundings")
                  ? Optional.of(world.surroundings())
                  : method.invoke(world, arguments);
            });
  }
}
