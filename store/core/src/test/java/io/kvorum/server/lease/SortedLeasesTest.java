package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredLease;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SortedLeasesTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final MachineState OTHERS =
      MachineState.newBuilder().setClusterId(7).setClusterVersion("3.7.0").build();

  private final SortedLeases leases = new SortedLeases();
  private final Map<Long, Lease> live = new TreeMap<>();

  private void toggle(long id, Random random) {
    Lease old = live.remove(id);
    if (old != null) {
      old.end();
      leases.revoked();
      return;
    }
    Lease lease =
        new Lease(id, random.nextLong(1L << 33), random.nextLong(2) * random.nextLong(999));
    live.put(id, lease);
    leases.add(lease);
  }

  private MachineState expected() {
    MachineState.Builder state = OTHERS.toBuilder();
    for (Lease lease : live.values()) {
      state.addLeases(
          StoredLease.newBuilder()
              .setId(lease.id())
              .setTtl(lease.ttlSeconds())
              .setRemainingTtl(lease.remainingSeconds()));
    }
    return state.build();
  }

  @Test
  void aCheckpointHoldsTheLiveLeasesInIdOrderWhileIdsAreGrantedAndRevokedAgain() throws Exception {
    Random random = new Random(SEED);
    for (int round = 0; round < 8; round++) {
      for (int i = random.nextInt(40_000); i > 0; i--) {
        toggle(random.nextLong(-10_000, 10_000) * 0x3_0000_0000_0001L, random);
      }
      MachineState parsed = MachineState.parseFrom(leases.serializeAfter(OTHERS));
      assertThat(parsed.equals(expected())).as("seed %d, round %d", SEED, round).isTrue();
    }
  }

  @Test
  void revokedLeasesDoNotPileUp() {
    Random random = new Random(SEED);
    for (long id = 1; id <= 100_000; id++) {
      toggle(id, random);
      toggle(id, random);
    }
    assertThat(leases.slots()).isLessThanOrEqualTo(SortedLeases.UNSORTED_MAX);
  }
}
