package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.protocol.internal.StreamEnd;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.base.Observers;
import io.kvorum.server.logging.LogCapture;
import io.kvorum.server.maintenance.CorruptionCheck;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The corruption checks of a cluster whose third member is simulated. That member has other data,
 * needs a minute for a hash, and is too old to know the request for a compaction's hash.
 */
@Tag("integration")
class SlowPeerHashTest {
  private static final String INITIAL = "--feature-gates=InitialCorruptCheck=true";
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @TempDir Path temp;
  @AutoClose private final LogCapture log = new LogCapture(CorruptionCheck.class);
  private final List<Integer> ports = FreePorts.some(6);
  private final List<Server> members = new ArrayList<>();
  private final List<Runnable> cleanups = new ArrayList<>();
  private final AtomicInteger scans = new AtomicInteger();

  private final class SlowPeer extends PeerGrpc.PeerImplBase {
    @Override
    public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> out) {
      scans.incrementAndGet();
      if (Context.current().getDeadline().timeRemaining(TimeUnit.MINUTES) < 1) {
        out.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
        return;
      }
      out.onNext(
          HashKVResponse.newBuilder()
              .setHash(7)
              .setHashRevision(request.getRevision())
              .setCompactRevision(-1)
              .build());
      out.onCompleted();
    }

    @Override
    public StreamObserver<RaftMessages> messages(StreamObserver<StreamEnd> out) {
      return Observers.of(_ -> {});
    }
  }

  @AfterEach
  void stop() {
    stopMembers();
    cleanups.forEach(Runnable::run);
  }

  private void stopMembers() {
    members.forEach(Server::close);
    members.clear();
  }

  private String url(int port) {
    return "http://127.0.0.1:" + ports.get(port);
  }

  private void start(int member, String... flags) throws Exception {
    String name = "m" + member;
    String cluster = "m0=%s,m1=%s,m2=%s".formatted(url(3), url(4), url(5));
    // A scripted peer grants no votes.
    String[] all =
        Stream.concat(Stream.of(flags), Stream.of("--initial-cluster-wait-for-all=false"))
            .toArray(String[]::new);
    members.add(
        Server.start(
            MemberFlags.config(
                name, temp.resolve(name), url(member), url(3 + member), cluster, all)));
  }

  private KVGrpc.KVBlockingStub kv(int member) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", ports.get(member)).usePlaintext().build();
    cleanups.add(channel::shutdownNow);
    return KVGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  /** Starts the real members, and writes revision 2 to all of them. */
  private void startAndWrite(int count, String... flags) throws Exception {
    for (int member = 0; member < count; member++) {
      start(member, flags);
    }
    kv(0).put(PutRequest.newBuilder().setKey(KEY).build());
    for (int member = 0; member < count; member++) {
      kv(member).range(RangeRequest.newBuilder().setKey(KEY).build());
    }
  }

  private void startSlowPeer() throws Exception {
    io.grpc.Server peer =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", ports.get(5)))
            .permitKeepAliveTime(1, TimeUnit.MILLISECONDS)
            .addService(new SlowPeer())
            .build()
            .start();
    cleanups.add(peer::shutdownNow);
  }

  @Test
  void theInitialCheckWaitsForASlowHash() throws Exception {
    startAndWrite(2);
    stopMembers();
    startSlowPeer();
    assertThatThrownBy(() -> start(0, INITIAL)).hasMessageContaining("data inconsistency");
  }

  @Test
  void theInitialCheckPassesOnlyIfItComparedAHash() throws Exception {
    startAndWrite(2);
    stopMembers();
    start(0, INITIAL);
    assertThat(log.await(0)).noneMatch(line -> line.contains("passed"));
    assertThat(log.awaitOne("initial corruption check is undecided")).startsWith("WARN");
    start(1, INITIAL);
    log.awaitOne("initial corruption checking passed");
  }

  @Test
  void thePeriodicCheckWaitsForASlowHash() throws Exception {
    startAndWrite(2, "--corrupt-check-time=100ms");
    log.awaitOne("periodic corruption check is undecided");
    startSlowPeer();
    log.awaitOne("raised alarm CORRUPT");
  }

  @Test
  void theCheckAfterACompactionScansNothingAndNamesWhatItCouldNotCompare() throws Exception {
    startAndWrite(2, "--feature-gates=CompactHashCheck=true", "--compact-hash-check-time=100ms");
    startSlowPeer();
    kv(0).compact(CompactionRequest.newBuilder().setRevision(2).setPhysical(true).build());
    assertThat(log.awaitOne("compaction hash check is undecided")).contains("revision=2");
    assertThat(log.await(0)).noneMatch(line -> line.contains("finished"));
    assertThat(scans).hasValue(0);
  }

  @Test
  void theChecksOfEqualMembersPass() throws Exception {
    startAndWrite(
        3,
        "--corrupt-check-time=100ms",
        "--feature-gates=CompactHashCheck=true",
        "--compact-hash-check-time=100ms");
    kv(0).compact(CompactionRequest.newBuilder().setRevision(2).setPhysical(true).build());
    log.awaitOne("finished peer corruption check number-of-peers-checked=2");
    log.awaitOne("finished compaction hash check number-of-hashes-checked=1");
  }
}
