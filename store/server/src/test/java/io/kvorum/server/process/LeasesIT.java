package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.PutWithLeaseRequest;
import io.kvorum.protocol.v1.PutWithLeaseResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Leases with their keys, through kills and changes of the leader. */
class LeasesIT {
  private static final long DEADLINE_SECONDS = 60;
  private static final Set<Status.Code> PASSING = Set.of(Status.Code.UNAVAILABLE, Status.Code.UNIMPLEMENTED, Status.Code.UNKNOWN);

  @TempDir Path temp;

  private static PutWithLeaseRequest request(String key, long ttl) {
    return PutWithLeaseRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setTtl(ttl).build();
  }

  /** Once more while there is no leader, or the feature level has not risen yet. */
  private static PutWithLeaseResponse putWithLease(Processes processes, int member, String key, long ttl) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
    while (true) {
      try {
        return LeasesGrpc.newBlockingStub(processes.channel(member)).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS).putWithLease(request(key, ttl));
      } catch (StatusRuntimeException notYet) {
        assertThat(PASSING).as(notYet.toString()).contains(notYet.getStatus().getCode());
        assertThat(System.nanoTime()).as(notYet.toString()).isLessThan(deadline);
        Thread.sleep(50);
      }
    }
  }

  private static RangeResponse all(Processes processes, int member) {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    return processes.kv(member).range(RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build());
  }

  private static void assertHeld(Processes processes, int member, List<PutWithLeaseResponse> acknowledged) {
    RangeResponse found = all(processes, member);
    for (int i = 0; i < acknowledged.size(); i++) {
      long lease = acknowledged.get(i).getLease();
      ByteString key = ByteString.copyFromUtf8("key" + i);
      assertThat(found.getKvsList()).as("key" + i).anyMatch(pair -> pair.getKey().equals(key) && pair.getLease() == lease);
      var alive =
          LeaseGrpc.newBlockingStub(processes.channel(member))
              .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
              .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build());
      assertThat(alive.getKeysList()).as("the lease of key" + i).containsExactly(key);
    }
  }

  /** Many streams ask at the same time, for these leases and for one that is unknown. */
  private static void assertRenewedAtOnce(Processes processes, int member, List<PutWithLeaseResponse> granted) throws Exception {
    List<BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> streams = new ArrayList<>();
    for (int i = 0; i < 10 * (granted.size() + 1); i++) {
      streams.add(ClientCalls.blockingBidiStreamingCall(processes.channel(member), LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT));
    }
    IntToLongFunction id = stream -> stream / 10 < granted.size() ? granted.get(stream / 10).getLease() : 1;
    for (int i = 0; i < streams.size(); i++) {
      streams.get(i).write(LeaseKeepAliveRequest.newBuilder().setID(id.applyAsLong(i)).build(), DEADLINE_SECONDS, TimeUnit.SECONDS);
    }
    for (int i = 0; i < streams.size(); i++) {
      LeaseKeepAliveResponse answer = streams.get(i).read(DEADLINE_SECONDS, TimeUnit.SECONDS);
      assertThat(answer.getID()).isEqualTo(id.applyAsLong(i));
      assertThat(answer.getTTL()).isEqualTo(i / 10 < granted.size() ? 600 + i / 10 : 0);
      assertThat(answer.getHeader().getMemberId()).isNotZero();
      streams.get(i).halfClose();
    }
  }

  @Test
  void what_was_acknowledged_survives_a_kill_as_a_whole() throws Exception {
    try (Processes processes = new Processes(temp, 1)) {
      processes.start(0);
      processes.awaitReady(0);
      List<PutWithLeaseResponse> acknowledged = new ArrayList<>();
      for (int round = 0; round < 2; round++) {
        for (int i = 0; i < 20; i++) {
          acknowledged.add(putWithLease(processes, 0, "key" + acknowledged.size(), 600));
        }
        processes.kill(0);
        processes.start(0);
        processes.awaitReady(0);
        assertHeld(processes, 0, acknowledged);
      }
    }
  }

  @Test
  void three_members_agree_over_the_leaders_death_and_let_the_key_go_with_its_lease() throws Exception {
    try (Processes processes = new Processes(temp, 3)) {
      processes.startAll();
      int leader = processes.awaitLeader();
      List<PutWithLeaseResponse> acknowledged = new ArrayList<>();
      for (int i = 0; i < 9; i++) {
        acknowledged.add(putWithLease(processes, i % 3, "key" + i, 600 + i));
      }
      int other = (leader + 1) % 3;
      assertRenewedAtOnce(processes, other, acknowledged);
      putWithLease(processes, leader, "short", 2);
      processes.kill(leader);
      assertRenewedAtOnce(processes, other, acknowledged);
      acknowledged.add(putWithLease(processes, other, "key9", 600));
      processes.start(leader);
      processes.awaitReady(leader);
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
      while (all(processes, other).getKvsList().stream().anyMatch(pair -> pair.getKey().toStringUtf8().equals("short"))) {
        assertThat(System.nanoTime()).as("the short lease ends").isLessThan(deadline);
        Thread.sleep(100);
      }
      long revision = all(processes, other).getHeader().getRevision();
      for (int member = 0; member < 3; member++) {
        assertHeld(processes, member, acknowledged);
        assertThat(processes.hash(member, revision)).as("HashKV of m" + member).isEqualTo(processes.hash(other, revision));
      }
    }
  }
}
