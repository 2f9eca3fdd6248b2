package io.kvorum.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LoginLimitsTest {
  @Test
  void atMost1024LoginsWaitForTheirPasswordCheck() {
    Ledger ledger = new Ledger();
    PasswordQueue queue = new PasswordQueue(ledger, _ -> {});
    Account bob = ledger.account(Client.ofUser("bob"));
    for (int login = 1; login <= 1_025; login++) {
      assertThat(queue.submit(bob, () -> {}).isOk())
          .as("login %d", login)
          .isEqualTo(login <= 1_024);
    }
  }

  @Test
  void theOldestOf100000TokensMakesRoomForTheNext() {
    SimpleTokens tokens = new SimpleTokens(new Ledger(), () -> 0, 300, new Random(1), 0);
    String prefix = tokens.random() + ".";
    for (int index = 1; index <= 100_000; index++) {
      tokens.issued("bob", prefix + index);
    }
    assertThat(tokens.size()).isEqualTo(100_000);
    tokens.issued("bob", prefix + 100_001);
    assertThat(tokens.size()).isEqualTo(100_000);
    assertThat(tokens.resolve(prefix + 1, 1)).isEqualTo(Caller.INVALID);
  }
}
