package io.kvorum.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class BackgroundRefreshTest {
  private static final Duration TIMEOUT = Duration.ofHours(1);

  private final AtomicLong nanos = new AtomicLong();
  private final Semaphore volume = new Semaphore(0);
  private final List<String> threads = new CopyOnWriteArrayList<>();
  private final BackgroundRefresh refresh =
      new BackgroundRefresh("measure", this::measure, () -> 100, TIMEOUT, nanos::get);

  private void measure() {
    volume.acquireUninterruptibly();
    threads.add(Thread.currentThread().getName());
  }

  @Test
  void anOldFactIsRefreshedOnAnotherThreadBeforeItIsUsed() {
    volume.release(2);
    nanos.set(100);

    refresh.request();
    refresh.request();

    assertThat(threads).containsExactly("measure");
  }

  @Test
  void nobodyWaitsForAHungVolumeWhileTheFactIsFreshOrAfterTheTimeout() {
    nanos.set(50);
    refresh.request();
    nanos.addAndGet(TIMEOUT.toNanos());
    refresh.request();

    assertThat(threads).isEmpty();
    volume.release();
  }
}
