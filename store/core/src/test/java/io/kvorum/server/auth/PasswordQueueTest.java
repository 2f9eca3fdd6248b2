package io.kvorum.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PasswordQueueTest {
  private final Ledger ledger = new Ledger();
  private final List<Runnable> tasks = new ArrayList<>();
  private final List<String> checked = new ArrayList<>();
  private final PasswordQueue queue = new PasswordQueue(ledger, tasks::add);

  private Status logIn(String user, String address) {
    return queue.submit(
        ledger.account(new Client(user, address)), () -> checked.add(user + "@" + address));
  }

  @Test
  void aFloodDelaysNeitherAnotherUserNorTheSameUserAtAnotherAddress() {
    ledger.enforceWhen(() -> true, _ -> false);
    IntStream.range(0, 2_000).forEach(_ -> logIn("buggy", "a"));
    assertThat(logIn("buggy", "a").getDescription())
        .contains("at most 720 waiting password checks");
    logIn("buggy", "b");
    logIn("shop", "a");

    tasks.forEach(Runnable::run);

    assertThat(checked).hasSize(722).startsWith("buggy@a", "shop@a", "buggy@b");
    assertThat(logIn("buggy", "a").isOk()).isTrue();
  }
}
