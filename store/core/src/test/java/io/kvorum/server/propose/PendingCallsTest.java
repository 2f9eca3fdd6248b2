package io.kvorum.server.propose;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Limits;
import io.kvorum.server.logging.LogCapture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whoever races with whom over a call, it ends exactly once. */
class PendingCallsTest {
  private static final Limits LIMITS = new Limits(1_000, 128, 100, 1_000, 0, 1_000);
  private static final int THREADS = 3;
  private static final int CALLS = 40_000;

  private final AtomicLong now = new AtomicLong();
  private final PendingCalls calls = new PendingCalls(7, 1_000, now::get, LIMITS);
  private final Queue<Long> applied = new ConcurrentLinkedQueue<>();
  private final List<Outcome> outcomes = new ArrayList<>();

  private static final class Outcome implements Completion<Long> {
    private final AtomicInteger times = new AtomicInteger();
    private volatile Long answer;

    @Override
    public void done(Long id) {
      answer = id;
      times.incrementAndGet();
    }

    @Override
    public void failed(StatusRuntimeException reason) {
      times.incrementAndGet();
    }
  }

  @ParameterizedTest
  @CsvSource({"1000, 7000, -1", "1000, 7000, 0", "1000, 7000, 1", "2500, 10000, -1", "2500, 10000, 0", "2500, 10000, 1"})
  void aWriteTimesOutAfterFiveSecondsAndTwoElectionTimeouts(int electionMillis, long timeoutMillis, int moreNanos) {
    PendingCalls pending = new PendingCalls(7, 1_000, now::get, new Limits(1_000, 128, 100, electionMillis, 0, 1_000));
    Outcome outcome = new Outcome();
    now.addAndGet(TimeUnit.SECONDS.toNanos(1));
    pending.register(outcome);

    now.addAndGet(TimeUnit.MILLISECONDS.toNanos(timeoutMillis) + moreNanos);
    pending.sweep(() -> FakeNode.status(Role.LEADER, 1, 0, 0, Map.of()));

    assertThat(outcome.times).hasValue(moreNanos < 0 ? 0 : 1);
  }

  @Test
  @Timeout(60)
  void eachCallEndsOnceWhileApplyTimerAndRefusalsRace() throws Exception {
    RaftStatus status = FakeNode.status(Role.LEADER, 1, 0, 0, Map.of());
    CountDownLatch registered = new CountDownLatch(THREADS);
    List<Thread> threads = new ArrayList<>();
    for (int thread = 0; thread < THREADS; thread++) {
      List<Outcome> mine = new ArrayList<>();
      threads.add(Thread.ofPlatform().start(() -> register(mine, registered)));
    }
    threads.add(Thread.ofPlatform().start(() -> apply(registered)));
    threads.add(Thread.ofPlatform().start(() -> sweep(registered, status)));
    for (Thread thread : threads) {
      thread.join();
    }
    calls.close();
    assertThat(outcomes).hasSize(THREADS * CALLS).allSatisfy(outcome -> assertThat(outcome.times).hasValue(1));
    assertThat(outcomes.stream().filter(outcome -> outcome.answer != null).map(outcome -> outcome.answer)).as("no answer went to two calls").doesNotHaveDuplicates();
  }

  private void register(List<Outcome> mine, CountDownLatch registered) {
    for (int i = 0; i < CALLS; i++) {
      Outcome outcome = new Outcome();
      mine.add(outcome);
      PendingCalls.Call call = calls.register(outcome);
      if (call == null) {
        outcome.failed(EtcdError.TOO_MANY_REQUESTS.exception());
      } else if (i % 7 == 0) {
        applied.add(call.id());
        call.refused(EtcdError.SERVER_STOPPED);
      } else if (i % 5 != 0) {
        applied.add(call.id());
      }
    }
    synchronized (outcomes) {
      outcomes.addAll(mine);
    }
    registered.countDown();
  }

  private void apply(CountDownLatch registered) {
    while (registered.getCount() > 0 || !applied.isEmpty()) {
      Long id = applied.poll();
      var call = id == null ? null : calls.find(id);
      if (call != null) {
        call.succeeded(id);
      }
    }
  }

  @Test
  void countsEachOtherLeaderHoweverShortItsTime() {
    for (long leader : new long[] {0, 1, 1, 0, 1, 2, 1, 0}) {
      calls.leadershipChanged(FakeNode.status(Role.FOLLOWER, leader, 0, 0, Map.of()));
    }
    assertThat(calls.leaderChanges()).isEqualTo(3);
  }

  private void sweep(CountDownLatch registered, RaftStatus status) {
    while (registered.getCount() > 0) {
      now.addAndGet(TimeUnit.SECONDS.toNanos(3));
      calls.sweep(() -> status);
    }
  }

  private static Completion<Long> failing(RuntimeException failure) {
    return Completion.of(
        _ -> {
          throw failure;
        },
        _ -> {
          throw failure;
        });
  }

  @Test
  void nothing_is_said_of_what_comes_after_the_end() throws Exception {
    try (LogCapture log = new LogCapture(PendingCalls.class)) {
      calls.register(failing(new RejectedExecutionException("event executor terminated")));
      calls.register(failing(new IllegalStateException("a mistake")));
      calls.close();
      // Whether details are logged depends on who ran before.
      assertThat(log.await(1).stream().filter(line -> !line.startsWith("DEBUG"))).singleElement().asString().startsWith("WARN").endsWith(" delivering a response to its caller failed");
    }
  }
}
