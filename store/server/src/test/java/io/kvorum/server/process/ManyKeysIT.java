package io.kvorum.server.process;

import static io.kvorum.server.process.SmallHeapMember.assertExhausted;
import static io.kvorum.server.process.SmallHeapMember.delete;
import static io.kvorum.server.process.SmallHeapMember.key;
import static io.kvorum.server.process.SmallHeapMember.on;
import static io.kvorum.server.process.SmallHeapMember.range;
import static io.kvorum.server.process.SmallHeapMember.readFragments;
import static io.kvorum.server.process.SmallHeapMember.watch;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.base.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests that touch more keys than a member could hold as objects on its heap. */
class ManyKeysIT {
  private static final int KEYS = 300_000;

  @TempDir Path temp;

  @Test
  @Timeout(300)
  void theyAreReadComparedDeletedAndWatchedAndTheDeleteIsReplayed() throws Exception {
    try (SmallHeapMember member = new SmallHeapMember(temp)) {
      member.fill("k", KEYS, 0, 0);
      assertThat(member.kv().range(range("k").setKeysOnly(true).build()).getKvsCount())
          .isEqualTo(KEYS);
      RangeResponse filtered =
          member.kv().range(range("k").setMinModRevision(3).setLimit(5_000).build());
      assertThat(filtered.getKvsCount()).isEqualTo(5_000);
      assertThat(filtered.getKvs(0).getKey()).isEqualTo(key("k", SmallHeapMember.OPS_PER_TXN));
      assertThat(filtered.getMore()).isTrue();
      RangeRequest.Builder descending = range("k").setSortOrder(RangeRequest.SortOrder.DESCEND);
      assertExhausted("response is too large", () -> member.kv().range(descending.build()));
      assertThat(member.kv().range(descending.setLimit(1).build()).getKvs(0).getKey())
          .isEqualTo(key("k", KEYS - 1));

      var fragments = watch(member.channel(), on("k").setFragment(true).setPrevKv(true));
      var whole = watch(member.channel(), on("k"));
      var single = watch(member.channel(), on("k").setKey(key("k", 7)).clearRangeEnd());
      Compare.Builder allNew =
          Compare.newBuilder()
              .setKey(range("k").getKey())
              .setRangeEnd(range("k").getRangeEnd())
              .setVersion(1);
      TxnRequest txn =
          TxnRequest.newBuilder()
              .addCompare(allNew)
              .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete("k")))
              .build();
      var deleted = member.kv().txn(txn).getResponses(0).getResponseDeleteRange();
      assertThat(deleted.getDeleted()).isEqualTo(KEYS);
      assertThat(whole.read().getEventsCount()).isEqualTo(KEYS);
      assertThat(readFragments(fragments, "k")).isEqualTo(KEYS);
      assertThat(single.read().getEventsCount()).isEqualTo(1);
      member.assertUnharmed();

      member.processes.kill(0);
      member.start();
      assertThat(member.count("k")).isZero();
      long revision = deleted.getHeader().getRevision();
      var resumed = watch(member.channel(), on("k").setFragment(true).setStartRevision(revision));
      assertThat(readFragments(resumed, "k")).isEqualTo(KEYS);
      member.assertUnharmed();
    }
  }

  @Test
  @Timeout(300)
  void keysThatOutgrowTheHeapAreRefusedUntilACompactionMakesRoom() throws Exception {
    try (SmallHeapMember member = new SmallHeapMember(temp)) {
      LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(member.channel());
      LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
      long lease = leases.leaseGrant(grant).getID();
      ByteString padding = ByteString.copyFrom(new byte[4_000]);
      assertExhausted(
          "memory quota exceeded",
          () -> {
            for (int first = 0; first < 100_000; first += 200) {
              TxnRequest.Builder txn = TxnRequest.newBuilder();
              for (int i = first; i < first + 200; i++) {
                var put = PutRequest.newBuilder().setKey(key("k", i).concat(padding));
                txn.addSuccess(RequestOp.newBuilder().setRequestPut(put.setLease(lease)));
              }
              member.kv().txn(txn.build());
            }
          });
      assertExhausted("memory quota exceeded", () -> leases.leaseGrant(grant));
      var listed = LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
      assertExhausted("response is too large", () -> leases.leaseTimeToLive(listed));
      member.assertUnharmed();

      member.processes.kill(0);
      member.start();
      assertExhausted("memory quota exceeded", () -> member.fill("more", 1, 0, 0));
      member.kv().deleteRange(delete("k").setRangeEnd(key("k", 3_000)).build());
      long revision = member.kv().deleteRange(delete("k").build()).getHeader().getRevision();
      member
          .kv()
          .compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
      member.fill("more", 1, 0, 0);
      member.assertUnharmed();
    }
  }

  @Test
  @Timeout(300)
  void anAgentWithLessMemoryThanItsResponsesLives() throws Exception {
    try (SmallHeapMember member = new SmallHeapMember(temp)) {
      member.fill("big", 80, 100_000, 0);
      member.fill("m", 30_000, 0, 0);
      member.fill("relayed", 100_000, 0, 0);
      int port = FreePorts.one();
      Path output = temp.resolve("agent.log");
      ProcessBuilder command =
          Processes.command(
              output,
              Processes.DIST.resolve("bin").resolve("kvorum").toString(),
              "agent",
              "--mirror=m/",
              "--endpoints=127.0.0.1:" + member.processes.clientPort(0),
              "--listen-client-urls=http://127.0.0.1:" + port);
      command.environment().put("KVORUM_JVM_OPTIONS", "-Xmx32m -Xmn8m");
      Process agent = command.start();
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
      try {
        var relayed = watch(channel, on("relayed").setPrevKv(true));
        member.kv().deleteRange(delete("relayed").build());
        assertThat(relayed.read().getEventsCount()).isEqualTo(100_000);

        KVGrpc.KVBlockingStub kv =
            KVGrpc.newBlockingStub(channel).withMaxInboundMessageSize(Integer.MAX_VALUE);
        RangeRequest some = range("big").setLimit(35).build();
        SmallHeapMember.assertAnsweredOrRefused(16, () -> kv.range(some));

        kv.deleteRange(delete("m").build());
        assertThat(kv.range(range("m").setSerializable(true).build()).getCount()).isZero();
        assertThat(Files.readString(output)).doesNotContain("OutOf");
        assertThat(agent.isAlive()).isTrue();
      } finally {
        channel.shutdownNow();
        agent.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  @Timeout(300)
  void aLeaseWithManyKeysIsRevoked() throws Exception {
    int keys = KEYS / 2;
    try (SmallHeapMember member = new SmallHeapMember(temp)) {
      LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(member.channel());
      long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
      member.fill("k", keys, 0, lease);
      var listed = LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
      assertThat(leases.leaseTimeToLive(listed).getKeysCount()).isEqualTo(keys);
      var watcher = watch(member.channel(), on("k").setFragment(true).setPrevKv(true));
      leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
      assertThat(readFragments(watcher, "k")).isEqualTo(keys);
      assertThat(member.count("k")).isZero();
      member.assertUnharmed();
    }
  }
}
