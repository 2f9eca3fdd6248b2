package io.kvorum.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.WriteGuard;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.FastClock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderScheduleTest {
  @Test
  void aDailyDutySurvivesHourlyRestartsAndWaitsForLeadership(@TempDir Path directory)
      throws Exception {
    List<Integer> runs = new ArrayList<>();
    for (int i = 1; i <= 60; i++) {
      int hour = i;
      try (var timer = Executors.newScheduledThreadPool(1)) {
        FastClock clock = new FastClock();
        DutyProgress progress = new DutyProgress(directory.resolve("duties"), WriteGuard.NONE);
        new LeaderSchedule(new Duties(clock, timer), timer, progress, () -> hour < 20 || hour >= 30)
            .every("check", DutyProgress.CORRUPTION_CHECK, 86_400_000, () -> runs.add(hour));
        clock.advance(Duration.ofHours(1));
        progress.save();
      }
    }
    assertThat(runs).containsExactly(30, 54);
  }
}
