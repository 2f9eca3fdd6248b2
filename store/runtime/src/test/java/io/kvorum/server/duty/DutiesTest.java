package io.kvorum.server.duty;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class DutiesTest {
  @AutoClose private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(1);
  private final FastClock clock = new FastClock();
  private final Duties duties = new Duties(clock, timer);
  private final AtomicInteger runs = new AtomicInteger();

  private void pass(int seconds) throws InterruptedException {
    for (int i = 0; i < seconds; i++) {
      clock.advance(Duration.ofSeconds(1));
    }
  }

  private long[] metric(String name) {
    MetricsText out = new MetricsText();
    duties.collect(out);
    return out.toString()
        .lines()
        .filter(line -> line.startsWith("kvorum_duty_" + name + "{duty=\"a\"}"))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.indexOf(' '))))
        .toArray();
  }

  @Test
  void aDutyOutlivesEachKindOfFailureAndIsOverdueUntilItSucceeds() throws InterruptedException {
    duties.every(
        "a",
        1_000,
        () -> {
          switch (runs.incrementAndGet()) {
            case 1 -> throw new IOException("planted");
            case 2 -> throw new IllegalStateException("planted");
            case 3 -> throw new StackOverflowError("planted");
            default -> {}
          }
        });
    pass(3);
    assertThat(metric("overdue_seconds")).containsExactly(2);
    assertThat(metric("last_success_timestamp_seconds")).containsExactly(0);
    pass(1);
    assertThat(metric("failures_total")).containsExactly(3);
    assertThat(metric("overdue_seconds")).containsExactly(0);
    assertThat(metric("last_success_timestamp_seconds")).containsExactly(clock.millis() / 1_000);
  }

  @Test
  void aFullQueueIsAFailureLikeAnyOther() throws InterruptedException {
    Executor full =
        _ -> {
          throw new RejectedExecutionException("planted");
        };
    duties.every("a", full, 0, 1_000, runs::incrementAndGet);
    pass(2);
    assertThat(metric("failures_total")).containsExactly(2);
  }

  @Test
  void aReplacedOrCancelledDutyEnds() throws InterruptedException {
    duties.every("a", 1_000, () -> runs.addAndGet(100));
    duties.every("a", 2_000, runs::incrementAndGet);
    pass(4);
    duties.cancel("a");
    pass(4);
    assertThat(runs).hasValue(2);
    assertThat(metric("overdue_seconds")).isEmpty();
  }

  @Test
  void frequentDutiesThatBeganApartShareTheirWakeups() throws InterruptedException {
    Set<Long> millis = ConcurrentHashMap.newKeySet();
    for (int period : new int[] {200, 200, 1_000}) {
      clock.advance(Duration.ofMillis(30));
      duties.every(
          "at " + clock.nanoTime(), period, () -> millis.add(clock.nanoTime() / 1_000_000));
    }
    while (clock.nanoTime() < 3_000_000_000L) {
      clock.advance(Duration.ofMillis(10));
    }
    assertThat(millis)
        .filteredOn(at -> at > 2_000)
        .containsOnly(2_200L, 2_400L, 2_600L, 2_800L, 3_000L);
  }
}
