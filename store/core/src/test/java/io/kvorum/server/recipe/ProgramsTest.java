package io.kvorum.server.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.kvorum.server.share.HeapBudget;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgramsTest {
  private static final int WAITERS_MAX = 6_000;

  private final List<Runnable> running = new ArrayList<>();
  private final List<String> outcomes = new ArrayList<>();

  private final StreamObserver<String> client =
      new StreamObserver<>() {
        @Override
        public void onNext(String response) {
          outcomes.add(response);
        }

        @Override
        public void onError(Throwable error) {
          outcomes.add(error.getMessage());
        }

        @Override
        public void onCompleted() {}
      };

  @Test
  void waitersTakeThreeQuartersOfTheFreeHeapAndTheOwnerCanStillLeave() {
    HeapBudget heap = new HeapBudget((long) Programs.WAITING_BYTES * WAITERS_MAX / 3 * 4);
    Programs programs = new Programs(running::add, heap);
    for (int i = 0; i <= WAITERS_MAX; i++) {
      programs.answerAfterWaiting(client, () -> "locked");
    }
    assertThat(running).hasSize(WAITERS_MAX);

    programs.answer(client, () -> "unlocked");
    running.removeLast().run();
    running.removeFirst().run();
    programs.answerAfterWaiting(client, () -> "locked");
    assertThat(running).hasSize(WAITERS_MAX);
    assertThat(outcomes)
        .containsExactly("UNKNOWN: etcdserver: too many requests", "unlocked", "locked");
  }
}
