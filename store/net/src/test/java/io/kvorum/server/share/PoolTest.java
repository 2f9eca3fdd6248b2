package io.kvorum.server.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PoolTest {
  private final Ledger ledger = new Ledger();
  private final Pool pool = ledger.pool(Resource.STREAMS, 4_096);

  PoolTest() {
    ledger.enforceWhen(() -> true, "root"::equals);
  }

  private Account leak(String user) {
    Account account = ledger.account(Client.ofUser(user));
    for (int i = 0; i < 5_000; i++) {
      var _ = pool.tryTake(account, 1);
    }
    return account;
  }

  @Test
  void theErrorAndTheReportNameTheClientAndItsLimit() {
    Account buggy = leak("buggy");
    assertThat(ledger.holdings())
        .containsExactly(
            Resource.STREAMS
                .holding(3_072, 3_072, 1_928)
                .setClient(buggy.client().toProto())
                .build());
    assertThat(pool.refusal(buggy).getDescription())
        .startsWith("kvorum: share exceeded: the user \"buggy\" may hold at most 3072 streams;");
  }

  @Test
  void aSmallClientHasRoomAfterFifteenLeaksAndTheAdministratorAfterAnyNumber() {
    IntStream.range(0, 15).forEach(i -> leak("early" + i));
    assertThat(leak("shop").held(Resource.STREAMS)).isEqualTo(4);
    IntStream.range(0, 15).forEach(i -> leak("late" + i));
    assertThat(pool.total()).isEqualTo(4_096);
    assertThat(leak("root").held(Resource.STREAMS)).isEqualTo(64);
  }

  @Test
  void withoutEnforcementOneClientMayTakeEverything() {
    ledger.enforceWhen(() -> false, _ -> false);
    Account only = leak("only");
    assertThat(only.held(Resource.STREAMS)).isEqualTo(4_096);
    assertThat(pool.refusal(only, Status.UNAVAILABLE)).isSameAs(Status.UNAVAILABLE);
  }

  @Test
  void aClientIsNeverRefusedWhileALargerOneIsAdmitted() {
    long seed = Long.getLong("kvorum.seed", 1);
    Random random = new Random(seed);
    List<Account> all =
        IntStream.range(0, 6).mapToObj(i -> ledger.account(Client.ofUser("user" + i))).toList();
    for (int step = 0; step < 50_000; step++) {
      Account one = all.get(random.nextInt(1 + random.nextInt(all.size())));
      long held = one.held(Resource.STREAMS);
      if (random.nextInt(2_000) == 0) {
        pool.release(one, held);
      } else if (!pool.tryTake(one, 1)) {
        assertThat(all)
            .as("seed %d", seed)
            .noneMatch(other -> other.held(Resource.STREAMS) >= held && pool.admits(other, 1));
      }
    }
    assertThat(ledger.holdings()).anyMatch(holding -> holding.getRefused() > 0);
    assertThat(pool.total())
        .isEqualTo(all.stream().mapToLong(one -> one.held(Resource.STREAMS)).sum());
  }
}
