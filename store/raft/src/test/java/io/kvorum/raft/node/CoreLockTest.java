package io.kvorum.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CoreLockTest {
  @Test
  void onlyAFailedAttemptIsRepeatedAfterTheRelease() {
    AtomicInteger retries = new AtomicInteger();
    CoreLock lock = new CoreLock(retries::incrementAndGet);
    assertThat(lock.tryAcquire()).isTrue();
    lock.release();

    lock.acquire();
    assertThat(CompletableFuture.supplyAsync(lock::tryAcquire).join()).isFalse();
    assertThat(retries).hasValue(0);
    lock.release();
    assertThat(retries).hasValue(1);
  }
}
