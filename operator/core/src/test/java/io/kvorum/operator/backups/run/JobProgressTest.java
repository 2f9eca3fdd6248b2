package io.kvorum.operator.backups.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.backups.catalog.JobResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JobProgressTest {
  @Test
  void theAmountComesFromItsFieldWhateverTheTextSays() {
    String log =
        """
        {"progress":{"amount":"1","text":"one"}}
        {"progress":{"amount":"2","text":"Segmente, 2 von 4"}}
        {"ok":true}
        warning: other text

        """;

    assertThat(JobProgress.last(log)).isEqualTo(new JobProgress("2", "Segmente, 2 von 4"));
  }

  @Test
  void aJobAdvancesOnlyWhenItsAmountChangesAndItsProgressEndsWithIt() {
    World world = new World();
    world.backup("b", Map.of());
    world.later(Duration.ofSeconds(3)).pass("b");
    List<String> heartbeats = new ArrayList<>();
    for (String amount : List.of("1", "1", "2")) {
      String line = "{\"progress\":{\"amount\":\"%s\",\"text\":\"at %s\"}}";
      world.job("b", JobState.Phase.RUNNING, "", line.formatted(amount, world.now));
      heartbeats.add(world.later(Pass.WATCHING).pass("b").status().heartbeatAt());
    }

    assertThat(heartbeats.get(1)).isEqualTo(heartbeats.get(0)).isNotEqualTo(heartbeats.get(2));
    assertThat(world.status("b").progress()).isEqualTo("2");
    world.succeed("b", "\"type\":\"full\"");
    assertThat(world.pass("b").status().progress()).isNull();
  }

  /** The end of the log is the termination message of a Job that was killed. */
  @Test
  void aLineOfProgressIsNoResult() {
    String line = "{\"progress\":{\"amount\":\"1\",\"text\":\"one\"}}";

    assertThat(JobResult.parse(line + "\n" + line)).isEmpty();
    assertThat(JobResult.parse("{\"ok\":false}")).isPresent();
  }
}
