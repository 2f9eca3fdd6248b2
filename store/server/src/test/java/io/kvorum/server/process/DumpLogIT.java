package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.base.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real members that are killed together while clients write. */
class DumpLogIT {
  private static final int MEMBERS = 3;
  private static final int WRITERS = 6;
  private static final int WRITES_BEFORE_THE_END = 600;
  private static final long DEADLINE_SECONDS = 60;

  @TempDir Path temp;

  @Test
  void a_cluster_that_died_whole_tells_what_it_acknowledged_and_will_keep() throws Exception {
    try (Processes processes = new Processes(temp, MEMBERS)) {
      processes.startAll();
      processes.awaitLeader();
      Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
      List<Thread> writers = new ArrayList<>();
      for (int writer = 0; writer < WRITERS; writer++) {
        String prefix = "w" + writer + "-";
        ManagedChannel channel = processes.channel(writer % MEMBERS);
        writers.add(Thread.ofPlatform().start(() -> write(channel, prefix, acknowledged)));
      }
      Await.until(
          "writes are acknowledged",
          DEADLINE_SECONDS,
          () -> acknowledged.size() >= WRITES_BEFORE_THE_END);
      processes.killAll();
      for (Thread writer : writers) {
        writer.join();
      }
      for (int member = 0; member < MEMBERS; member++) {
        // The commit mark is never fsynced, so a power failure may lose it.
        Files.deleteIfExists(processes.dataDirectory(member).resolve("member/log/committed"));
      }

      TreeSet<String> told = dump(processes);
      assertThat(told).containsAll(acknowledged);

      processes.startAll();
      processes.awaitLeader();
      assertThat(keys(processes)).containsAll(told);
    }
  }

  private static void write(ManagedChannel channel, String prefix, Queue<String> acknowledged) {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    try {
      for (int i = 0; ; i++) {
        ByteString key = ByteString.copyFromUtf8(prefix + i);
        kv.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .put(PutRequest.newBuilder().setKey(key).build());
        acknowledged.add(prefix + i);
      }
    } catch (StatusRuntimeException killed) {
      // The outcome of the last write is unknown.
    }
  }

  private TreeSet<String> dump(Processes processes) throws Exception {
    Path output = temp.resolve("dump");
    String program = Processes.DIST.resolve("bin/kvorum").toString();
    List<String> command = new ArrayList<>(List.of(program, "dump-log", "--index"));
    for (int member = 0; member < MEMBERS; member++) {
      command.add(processes.dataDirectory(member).toString());
    }
    Process process = Processes.shortLived(output, command.toArray(String[]::new)).start();
    assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(Files.readString(output)).isZero();
    TreeSet<String> keys = new TreeSet<>();
    long last = 0;
    for (String line : Files.readAllLines(output, UTF_8)) {
      String[] parts = line.split(" ");
      assertThat(Long.parseLong(parts[0])).as("in the log's order").isGreaterThan(last);
      last = Long.parseLong(parts[0]);
      LogRequest request = LogRequest.parseFrom(Base64.getDecoder().decode(parts[1]));
      if (request.hasPut()) {
        keys.add(request.getPut().getKey().toStringUtf8());
      }
    }
    return keys;
  }

  private static TreeSet<String> keys(Processes processes) {
    ByteString first = ByteString.copyFromUtf8("w");
    ByteString end = ByteString.copyFromUtf8("x");
    TreeSet<String> keys = new TreeSet<>();
    processes
        .kv(0)
        .range(RangeRequest.newBuilder().setKey(first).setRangeEnd(end).setKeysOnly(true).build())
        .getKvsList()
        .forEach(pair -> keys.add(pair.getKey().toStringUtf8()));
    return keys;
  }
}
