package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.agent.AgentTest;
import io.kvorum.server.base.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An agent as a process of its own, in front of three members, one of which is killed. */
class AgentIT {
  private static final long DEADLINE_SECONDS = 60;
  private static final int SIGTERM_STATUS = 143;

  @TempDir Path temp;

  private static PutRequest put(int i) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a/" + i)).setValue(ByteString.copyFromUtf8("v")).build();
  }

  @Test
  void it_starts_goes_on_without_a_member_and_stops_at_sigterm() throws Exception {
    Path output = temp.resolve("agent.log");
    Path copy = temp.resolve("copy");
    int port = FreePorts.one();
    try (Processes processes = new Processes(temp, 3)) {
      processes.startAll();
      processes.awaitLeader();
      String endpoints = "http://127.0.0.1:" + processes.clientPort(0) + ",http://127.0.0.1:" + processes.clientPort(1) + ",http://127.0.0.1:" + processes.clientPort(2);
      ProcessBuilder command =
          Processes.command(output, Processes.DIST.resolve("bin").resolve("kvorum").toString(), "agent", "--mirror=a/", "--data-dir=" + copy);
      command.environment().put("KVORUM_AGENT_ENDPOINTS", endpoints);
      command.environment().put("KVORUM_AGENT_LISTEN_CLIENT_URLS", "http://127.0.0.1:" + port);
      Process agent = command.start();
      ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
      try {
        awaitReady(output, agent);
        for (int i = 0; i < 20; i++) {
          AgentTest.kv(channel).put(put(i));
        }
        awaitLine("read the local copy from the cluster", output, agent);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy))).isEqualTo("rwx------");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy.resolve("copy-1")))).isEqualTo("rwx------");
        int leader = processes.awaitLeader();
        processes.kill(leader);
        long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
        int written = 20;
        while (written < 40) {
          try {
            AgentTest.kv(channel).put(put(written));
            written++;
          } catch (StatusRuntimeException noLeaderYet) {
            assertThat(System.nanoTime()).as(noLeaderYet.toString()).isLessThan(until);
            Thread.sleep(50);
          }
        }
        RangeRequest all =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a/")).setRangeEnd(ByteString.copyFromUtf8("a0")).setSerializable(true).build();
        assertThat(AgentTest.kv(channel).range(all).getCount()).isEqualTo(40);
        agent.destroy();
        assertThat(agent.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(agent.exitValue()).isEqualTo(SIGTERM_STATUS);
        assertThat(Files.readString(output)).contains("received signal; shutting down", "closed the agent").doesNotContain("Exception");
        assertThatThrownBy(() -> AgentTest.kv(channel).range(all)).hasMessageStartingWith("UNAVAILABLE");
      } finally {
        channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
        agent.destroyForcibly().waitFor();
      }
    }
  }

  /** The prefixes are larger than an agent's whole heap, one in values and the other in objects. */
  @Test
  void what_its_memory_cannot_hold_is_not_copied_and_passed_on() throws Exception {
    try (Processes processes = new Processes(temp, 1)) {
      processes.start(0, "--max-txn-ops=10000", "--unsafe-no-fsync");
      processes.awaitReady(0);
      ByteString large = ByteString.copyFrom(new byte[1 << 20]);
      for (int i = 0; i < 40; i++) {
        processes.kv(0).put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("large/" + i)).setValue(large).build());
      }
      for (int i = 0; i < 10; i++) {
        TxnRequest.Builder small = TxnRequest.newBuilder();
        for (int j = 0; j < 10_000; j++) {
          small.addSuccess(RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("small/" + i + "/" + j))));
        }
        processes.kv(0).txn(small.build());
      }
      try (LittleAgent values = new LittleAgent("large/", processes.clientPort(0));
          LittleAgent objects = new LittleAgent("small/", processes.clientPort(0))) {
        assertThat(values.countWithoutCopy()).isEqualTo(40);
        assertThat(objects.countWithoutCopy()).isEqualTo(100_000);
      }
    }
  }

  /** With 32 MiB of heap, the mirror of one prefix. */
  private final class LittleAgent implements AutoCloseable {
    private final String prefix;
    private final Path output;
    private final Process process;
    private final ManagedChannel channel;

    LittleAgent(String prefix, int member) throws IOException {
      this.prefix = prefix;
      this.output = temp.resolve("agent-" + prefix.replace("/", ".log"));
      int port = FreePorts.one();
      ProcessBuilder command =
          Processes.command(
              output, Processes.DIST.resolve("bin").resolve("kvorum").toString(), "agent", "--mirror=" + prefix, "--endpoints=127.0.0.1:" + member,
              "--listen-client-urls=http://127.0.0.1:" + port);
      command.environment().put("KVORUM_JVM_OPTIONS", "-Xmx32m -Xmn10m");
      process = command.start();
      channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    }

    /** Keys that a read finds once the log says that there will be no copy. */
    long countWithoutCopy() throws Exception {
      awaitLine("the mirrored prefixes are too large for a local copy; forwarding reads to the cluster", output, process);
      ByteString end = ByteString.copyFromUtf8(prefix.replace('/', '0'));
      RangeRequest count = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(prefix)).setRangeEnd(end).setSerializable(true).setCountOnly(true).build();
      return AgentTest.kv(channel).range(count).getCount();
    }

    @Override
    public void close() throws InterruptedException {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      process.destroyForcibly().waitFor();
    }
  }

  private static void awaitReady(Path output, Process agent) throws Exception {
    awaitLine("ready to serve client requests", output, agent);
  }

  private static void awaitLine(String text, Path output, Process agent) throws Exception {
    long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
    while (!Files.readString(output).contains(text)) {
      assertThat(agent.isAlive() && System.nanoTime() < until).as(Files.readString(output)).isTrue();
      Thread.sleep(20);
    }
  }
}
