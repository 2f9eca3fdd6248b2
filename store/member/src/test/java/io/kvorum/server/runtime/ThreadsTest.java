package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.duty.DutyClock;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ThreadsTest {
  private static final int WAITING = 1_024;
  private static final long SECONDS = 20;

  @Test
  void logins_wait_up_to_their_limit_and_one_more_is_refused() throws Exception {
    CountDownLatch hashed = new CountDownLatch(1);
    CountDownLatch served = new CountDownLatch(WAITING);
    try (Threads threads = Threads.create(2, DutyClock.SYSTEM)) {
      Future<Boolean> first =
          threads.passwords().submit(() -> hashed.await(SECONDS, TimeUnit.SECONDS));
      for (int i = 0; i < WAITING; i++) {
        threads.passwords().execute(served::countDown);
      }
      assertThatThrownBy(() -> threads.passwords().execute(() -> {}))
          .isInstanceOf(RejectedExecutionException.class);
      hashed.countDown();
      assertThat(first.get(SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(served.await(SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(threads.passwords().submit(() -> true).get(SECONDS, TimeUnit.SECONDS)).isTrue();
    }
  }
}
