package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a real member keeps on its heap is at most the sum of the parts that the manual names. */
class MemoryBudgetIT {
  private static final int KEYS = 200_000;
  private static final int BATCH = 100;
  private static final long MIB = 1 << 20;
  private static final long INDEX_BYTES = 45L * KEYS;
  private static final long NEWEST_ENTRIES_BYTES = MIB;
  private static final long SLOW_WATCHER_BYTES = MIB;
  private static final long SETTLE_SECONDS = 30;
  private static final Pattern TOTAL = Pattern.compile("Total +\\d+ +(\\d+)");

  @TempDir Path temp;

  @Test
  @Timeout(300)
  void valuesAndAWatcherThatNeverReadsStayOffTheHeap() throws Exception {
    try (Processes processes = new Processes(temp, 1)) {
      Process member = processes.start(0);
      processes.awaitReady(0);
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(processes.channel(0));
      kv.txn(batch(0));
      long budget = liveBytes(member) + INDEX_BYTES + NEWEST_ENTRIES_BYTES + SLOW_WATCHER_BYTES;

      ClientCall<WatchRequest, WatchResponse> watch =
          processes.channel(0).newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
      watch.start(new ClientCall.Listener<>() {}, new Metadata());
      WatchCreateRequest.Builder all =
          WatchCreateRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)).setStartRevision(1);
      watch.sendMessage(WatchRequest.newBuilder().setCreateRequest(all).build());
      for (int first = BATCH; first < KEYS; first += BATCH) {
        kv.txn(batch(first));
      }

      // The newest segment's offset table leaves the heap at the checkpoint that an idle member
      // takes.
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SETTLE_SECONDS);
      long live = liveBytes(member);
      while (live > budget && System.nanoTime() < deadline) {
        live = liveBytes(member);
      }
      assertThat(live).as("bytes on the heap").isLessThanOrEqualTo(budget);
    }
  }

  private static TxnRequest batch(int first) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    ByteString value = ByteString.copyFrom(new byte[256]);
    for (int i = first; i < first + BATCH; i++) {
      PutRequest.Builder put = PutRequest.newBuilder().setKey(key(i)).setValue(value);
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }
    return txn.build();
  }

  private static ByteString key(int i) {
    return ByteString.copyFromUtf8("/registry/pods/" + (10_000_000 + i));
  }

  /** Returns the heap usage after a full collection. */
  private static long liveBytes(Process member) throws IOException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Process histogram =
        new ProcessBuilder(jcmd, Long.toString(member.pid()), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String said = new String(histogram.getInputStream().readAllBytes(), UTF_8);
    Matcher total = TOTAL.matcher(said);
    assertThat(total.find()).as(said).isTrue();
    return Long.parseLong(total.group(1));
  }
}
