package io.kvorum.server.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RetryingSenderTest {
  private static void assertPauses(int failures, long askedSeconds, double min, double max) {
    List<Double> seconds =
        Stream.generate(
                () -> RetryingSender.pauseNanos(failures, Duration.ofSeconds(askedSeconds)) / 1e9)
            .limit(200)
            .distinct()
            .toList();
    assertThat(seconds).hasSizeGreaterThan(1).allMatch(pause -> pause >= min && pause <= max);
  }

  @Test
  void pausesDoubleWithJitterUpToALimit() {
    assertPauses(1, 0, 0.8, 1.2);
    assertPauses(2, 0, 1.6, 2.4);
    assertPauses(10_000, 0, 4, 6);
  }

  @Test
  void theCollectorsDelayIsTheMinimumWithinBounds() {
    assertPauses(1, 2, 2, 2.4);
    assertPauses(2, 2, 3.2, 4.8);
    assertPauses(2, 20, 20, 24);
    assertPauses(1, Long.MAX_VALUE, 300, 360);
    assertPauses(1, -5, 0.8, 1.2);
  }
}
