package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.SnapshotMeta;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The work that many leases cause on the Raft thread. */
class LeaseCostTest {
  private final LeaseRig rig = new LeaseRig();

  private static long allocatedBytes() {
    return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
  }

  /** A lease is one object of 80 bytes. The arrays that have held it add about 40. */
  @Test
  void aGrantAllocatesOneObjectThatLasts() {
    List<LeaseGrantRequest> grants =
        new Random(1)
            .longs(100_000)
            .mapToObj(id -> LeaseGrantRequest.newBuilder().setID(id).setTTL(60).build())
            .toList();

    long before = allocatedBytes();
    grants.forEach(rig.lessor::grant);

    assertThat((allocatedBytes() - before) / grants.size()).isLessThan(140);
  }

  /** The memory quota counts 64 bytes for each key of a lease, beside the key's own. */
  @Test
  void aSecondKeyAllocatesLessThanTheQuotaCountsForIt() {
    List<Lease> leases = LongStream.range(0, 100_000).mapToObj(id -> new Lease(id, 60, 0)).toList();
    byte[] second = {2};
    leases.forEach(lease -> lease.attach(new byte[] {1}));

    long before = allocatedBytes();
    leases.forEach(lease -> lease.attach(second));

    assertThat((allocatedBytes() - before) / leases.size()).isLessThan(64);
  }

  @Test
  void aCheckpointAllocatesLittleMoreThanTheBytesOfItsLeases() throws Exception {
    SnapshotMeta position = new SnapshotMeta(0, 0, Membership.EMPTY);
    // The first call loads classes.
    rig.machine.checkpoint(position);
    Random random = new Random(1);
    int count = 100_000;
    for (int i = 0; i < count; i++) {
      rig.lessor.grant(LeaseGrantRequest.newBuilder().setID(random.nextLong()).setTTL(60).build());
    }

    long before = allocatedBytes();
    rig.machine.checkpoint(position);
    long allocated = allocatedBytes() - before;

    byte[] stored = rig.store.checkpoint().machineState();
    assertThat(MachineState.parseFrom(stored).getLeasesCount()).isEqualTo(count);
    assertThat(allocated).isLessThan(3L * stored.length);
  }
}
