package io.kvorum.operator.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReconcileExecutorTest {
  @Test
  void reconcilesThatWaitForSilentMembersLetAnotherOneRun() throws Exception {
    Semaphore responses = new Semaphore(0);
    ReconcileExecutor executor = new ReconcileExecutor(Duration.ZERO);
    try {
      for (int i = 0; i < 60; i++) {
        executor.execute(responses::acquireUninterruptibly);
      }
      assertThat(executor.submit(() -> "repaired").get(1, TimeUnit.MINUTES)).isEqualTo("repaired");
    } finally {
      responses.release(60);
      executor.close();
    }
  }

  @Test
  void aThreadEndsWithItsReconcile() throws Exception {
    try (ReconcileExecutor executor = new ReconcileExecutor(Duration.ZERO)) {
      Thread used = executor.submit(Thread::currentThread).get(1, TimeUnit.MINUTES);
      assertThat(used.join(Duration.ofSeconds(10))).isTrue();
    }
  }
}
