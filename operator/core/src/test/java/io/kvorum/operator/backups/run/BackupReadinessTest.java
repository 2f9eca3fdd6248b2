package io.kvorum.operator.backups.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What deployment tools see of backups and schedules. */
class BackupReadinessTest {
  private static final String FIRST = "s-2606010000";

  private final World world = new World();

  private static String state(List<Condition> conditions) {
    List<String> holding =
        conditions.stream()
            .filter(one -> one.status() == Condition.Status.TRUE)
            .map(Condition::type)
            .toList();
    assertThat(conditions).anyMatch(one -> one.type().equals("Ready"));
    return holding.contains("Stalled")
        ? "failed"
        : holding.contains("Ready") ? "ready" : "progressing";
  }

  private String schedule() {
    return state(world.passSchedule("s", false).status().conditions());
  }

  private String backup(String name) {
    return state(world.pass(name).status().conditions());
  }

  private void clusterBecomesReady() {
    world.status(
        Map.of(
            "conditions",
            List.of(
                Map.of("type", "QuorumAvailable", "status", "True", "reason", "LeaderAgreed"),
                Map.of("type", "Ready", "status", "True", "reason", "AllHealthy"))));
  }

  @Test
  void aBackupIsReadyWhenItIsStored() {
    world.backup("plain", Map.of());
    assertThat(backup("plain")).isEqualTo("progressing");
    world.complete("plain", "full", 10, "");
    assertThat(backup("plain")).isEqualTo("ready");
  }

  @Test
  void anImmediateScheduleIsReadyAfterOneBackupOfAReadyCluster() {
    world.later(Duration.ofSeconds(20));
    world.schedule(
        "s", Map.of("schedule", "0 3 * * *", "immediate", true, "startingDeadlineSeconds", 10));
    assertThat(schedule()).isEqualTo("progressing");
    assertThat(world.backups).isEmpty();

    world.later(Duration.ofMinutes(5));
    clusterBecomesReady();
    world.passSchedule("s", true);
    assertThat(schedule()).isEqualTo("progressing");
    world.complete(FIRST, "full", 10, "");
    assertThat(schedule()).isEqualTo("ready");
    assertThat(world.backups).containsOnlyKeys(FIRST);

    world.now = World.START.plus(Duration.ofHours(3));
    assertThat(schedule()).isEqualTo("ready");
    assertThat(world.backups).containsOnlyKeys(FIRST, "s-2606010300");
    assertThat(world.schedules.get("s").known().missedRuns()).isZero();
  }

  @Test
  void aFailedRunFailsItsScheduleUntilABackupSucceeds() {
    world.schedule("s", Map.of("schedule", "0 3 * * *", "immediate", true));
    clusterBecomesReady();
    schedule();
    world.clusterExists = false;
    world.later(Duration.ofMinutes(61));
    assertThat(backup(FIRST)).isEqualTo("failed");
    world.clusterExists = true;
    assertThat(schedule()).isEqualTo("failed");

    world.later(Duration.ofMinutes(1)).backup("manual", Map.of());
    world.complete("manual", "full", 10, "");
    assertThat(schedule()).isEqualTo("ready");
  }

  @Test
  void anOrdinaryScheduleIsReadyIfItIsValid() {
    world.schedule("s", Map.of("schedule", "0 3 * * *"));
    assertThat(schedule()).isEqualTo("ready");
    world.schedule("s", Map.of("schedule", "at night"));
    assertThat(schedule()).isEqualTo("failed");
  }
}
