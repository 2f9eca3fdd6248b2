package io.kvorum.operator.shared.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class BackgroundCallsTest {
  /** Calls again as the planner does, and returns the failure's message or "done". */
  private static String outcome(BackgroundCalls calls, String key, BackgroundCalls.Call call) {
    while (true) {
      try {
        calls.await(key, call);
        return "done";
      } catch (StoreException e) {
        if (e.reason() != StoreException.Reason.RUNNING) {
          return e.getMessage();
        }
      }
    }
  }

  @Test
  void aCallOutlivesThePassAndIsMadeOnce() {
    Semaphore end = new Semaphore(0);
    AtomicInteger made = new AtomicInteger();
    BackgroundCalls.Call call =
        () -> {
          made.incrementAndGet();
          end.acquireUninterruptibly();
        };
    try (BackgroundCalls calls = new BackgroundCalls(Duration.ofMillis(5))) {
      assertThatThrownBy(() -> calls.await("a", call)).hasMessage("running");
      assertThatThrownBy(() -> calls.await("a", call)).hasMessage("running");
      end.release();

      assertThat(outcome(calls, "a", call)).isEqualTo("done");
      assertThat(made).hasValue(1);
    }
  }

  @Test
  void anotherKeyDoesNotGetTheResultOfACallThatWasGivenUp() {
    Semaphore end = new Semaphore(0);
    try (BackgroundCalls calls = new BackgroundCalls(Duration.ofMillis(5))) {
      assertThatThrownBy(() -> calls.await("a", end::acquireUninterruptibly)).hasMessage("running");
      end.release();

      assertThat(
              outcome(
                  calls,
                  "b",
                  () -> {
                    throw new StoreException(StoreException.Reason.REFUSED, "the disk is full");
                  }))
          .isEqualTo("the disk is full");
    }
  }
}
