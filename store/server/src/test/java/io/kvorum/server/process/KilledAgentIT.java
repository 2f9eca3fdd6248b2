package io.kvorum.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.server.agent.DnsLookups;
import io.kvorum.server.agent.copy.CopyRig;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.base.Pages;
import io.kvorum.server.runtime.SilentProxy;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An agent process that is killed, and starts again while the cluster does not respond. */
@Timeout(240)
class KilledAgentIT {
  private static final RangeRequest READ =
      RangeRequest.newBuilder()
          .setKey(copyFromUtf8("app/"))
          .setRangeEnd(copyFromUtf8("app0"))
          .setSerializable(true)
          .build();

  @TempDir Path temp;
  private final int port = FreePorts.one();
  private final InetSocketAddress dns = new InetSocketAddress("127.0.0.1", FreePorts.one());
  private Processes cluster;
  private SilentProxy network;
  private Process agent;

  @BeforeEach
  void start() throws Exception {
    cluster = new Processes(temp, 1);
    cluster.start(0);
    cluster.awaitReady(0);
    network = new SilentProxy(cluster.clientPort(0));
    startAgent();
  }

  @AfterEach
  void stop() throws Exception {
    agent.destroyForcibly().waitFor();
    network.close();
    cluster.close();
  }

  private void startAgent() throws Exception {
    agent =
        Processes.shortLived(
                temp.resolve("agent.log"),
                Processes.DIST.resolve("bin/kvorum").toString(),
                "agent",
                "--endpoints=http://127.0.0.1:" + network.port(),
                "--listen-client-urls=http://127.0.0.1:" + port,
                "--dns-listen=127.0.0.1:" + dns.getPort(),
                "--data-dir=" + temp.resolve("agent"),
                "--mirror=app/",
                "--stale-reads")
            .start();
  }

  /** Reads from the agent as soon as it serves. */
  private RangeResponse read() throws InterruptedException {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    try {
      while (true) {
        try {
          return KVGrpc.newBlockingStub(channel).withMaxInboundMessageSize(64 << 20).range(READ);
        } catch (StatusRuntimeException notYet) {
          channel.resetConnectBackoff();
          Thread.sleep(50);
        }
      }
    } finally {
      channel.shutdownNow();
    }
  }

  private RangeResponse killAndReadDuringOutage() throws Exception {
    agent.destroyForcibly().waitFor();
    network.hold();
    startAgent();
    RangeResponse stale = read();
    RangeRequest then = READ.toBuilder().setRevision(stale.getHeader().getRevision()).build();
    assertThat(
            stale
                .getKvsList()
                .equals(cluster.kv(0).withMaxInboundMessageSize(64 << 20).range(then).getKvsList()))
        .as("the agent serves what the cluster had at revision %d", then.getRevision())
        .isTrue();
    return stale;
  }

  private long size(String file) {
    return temp.resolve("agent").resolve(file).toFile().length();
  }

  /** Counts only complete batches. A file grows before its last batch has its commit record. */
  private double savedBytes(String state) {
    String name = "kvorum_agent_" + state + "_saved_bytes_total ";
    return Pages.get("http://127.0.0.1:" + port + "/metrics")
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void itServesTheLastSavedChanges() throws Exception {
    CopyRig.put(cluster.channel(0), "services/web/a", "{\"Addr\":\"10.0.0.1:80\"}");
    read();
    CopyRig.await(() -> size("saved-copy") > 0 && size("saved-dns") > 0);
    String padding = " ".repeat(10_000);
    CopyRig.delete(cluster.channel(0), "services/web/a");
    CopyRig.put(cluster.channel(0), "services/web/b", "{\"Addr\":\"10.0.0.2:80\"}" + padding);
    CopyRig.put(cluster.channel(0), "app/a", padding);
    CopyRig.await(() -> savedBytes("copy") > 10_000 && savedBytes("dns") > 10_000);
    assertThat(killAndReadDuringOutage().getCount()).isEqualTo(1);
    assertThat(DnsLookups.addresses(dns, "web")).isEqualTo(List.of("10.0.0.2"));
  }

  @Test
  void killedInTheMiddleOfASnapshotItServesThePreviousOne() throws Exception {
    CopyRig.put(cluster.channel(0), "app/first", "1");
    read();
    CopyRig.await(() -> size("saved-copy") > 0);
    Path unfinished = temp.resolve("agent/saved-copy.new");
    boolean interrupted = false;
    for (int round = 0; !interrupted; round++) {
      assertThat(round).as("attempts to kill the agent before its rename").isLessThan(10);
      String value = Integer.toString(round).repeat(1 << 20);
      Thread writer =
          Thread.ofPlatform()
              .start(() -> {
                for (int i = 0; i < 12; i++) {
                  CopyRig.put(cluster.channel(0), "app/" + i % 6, value);
                }
              });
      spinUntil(() -> Files.exists(unfinished));
      agent.destroyForcibly().waitFor();
      interrupted = Files.exists(unfinished);
      writer.join();
      killAndReadDuringOutage();
      assertThat(unfinished).doesNotExist();
      network.release();
    }
  }

  /** The file exists only for milliseconds. */
  private static void spinUntil(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!condition.getAsBoolean()) {
      assertThat(deadline - System.nanoTime()).as("waiting for a snapshot").isPositive();
      LockSupport.parkNanos(100_000);
    }
  }
}
