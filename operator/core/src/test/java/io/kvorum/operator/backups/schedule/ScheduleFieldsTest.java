package io.kvorum.operator.backups.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.operator.backups.run.DestinationRules;
import io.kvorum.operator.backups.run.World;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupScheduleSpec;
import io.kvorum.operator.fields.FieldChange;
import io.kvorum.operator.fields.FieldChanges;
import io.kvorum.operator.model.Specs;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Edits every field of a KvorumBackupSchedule while one of its backups is pending. */
class ScheduleFieldsTest {
  private final World world = new World();
  private long revision;

  static List<FieldChange> changes() throws IOException {
    return FieldChanges.accepted("KvorumBackupSchedule");
  }

  @ParameterizedTest
  @MethodSource("changes")
  void backupsContinueAndTheNewestOneIsKept(FieldChange change) {
    KvorumBackupSchedule schedule = world.schedule("s", Map.of("schedule", "0 3 * * *"));
    for (JsonNode next :
        List.of(change.before(), change.after(), change.before(), change.after())) {
      KvorumBackupScheduleSpec spec = Specs.of(next, KvorumBackupScheduleSpec.class);
      schedule.setSpec(spec);
      world.passSchedule("s", true);
      finishAndPrune();

      world.later(Duration.ofDays(1)).passSchedule("s", false);
      assertThat(pending())
          .hasSize(spec.suspend() ? 0 : 1)
          .allSatisfy(backup ->
              assertThat(backup.getSpec())
                  .usingRecursiveComparison()
                  .ignoringFields("clusterRef", "verify")
                  .isEqualTo(spec.template()));
    }
  }

  private void finishAndPrune() {
    // After a change of the schedule, one more run can be due at once.
    for (int run = 0; run < 2 && !pending().isEmpty(); run++) {
      KvorumBackup backup = pending().getFirst();
      if (DestinationRules.sendsTokenToCustomEndpoint(backup.getSpec().destination())) {
        // The cluster must name such an endpoint too, as RecreatedObjectsTest shows.
        world.cluster.setSpec(
            Specs.with(
                world.cluster.getSpec(),
                "backup",
                Map.of("destination", backup.getSpec().destination())));
      }
      world.complete(backup.getMetadata().getName(), "full", ++revision, "");
      for (int i = world.backups.size(); i > 0; i--) {
        world.passSchedule("s", false);
      }
      assertThat(backup.known().usable()).isTrue();
      assertThat(backup.isMarkedForDeletion()).isFalse();
    }
  }

  private List<KvorumBackup> pending() {
    return world.backups.values().stream()
        .filter(backup -> !backup.known().phase().isFinal())
        .toList();
  }
}
