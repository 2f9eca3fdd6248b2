package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** One member as a process whose heap is smaller than the data that tests give it. */
final class SmallHeapMember implements AutoCloseable {
  static final String JVM_OPTIONS = "-Xms64m -Xmx64m -Xmn8m";
  static final String SMALLEST_DOCUMENTED_HEAP = "-Xmx128m";
  static final int OPS_PER_TXN = 2_000;
  private static final int BYTES_PER_TXN = 1_000_000;
  private static final long DEADLINE_SECONDS = 120;

  /** Gives a write 45 s, so that a busy machine does not fail a large one. */
  private static final String LONG_REQUESTS = "--election-timeout=20000";

  final Processes processes;
  private final String jvmOptions;
  private final String[] flags;
  private Process process;

  SmallHeapMember(Path directory) throws Exception {
    this(directory, JVM_OPTIONS, "--max-txn-ops=" + OPS_PER_TXN);
  }

  SmallHeapMember(Path directory, String jvmOptions, String... flags) throws Exception {
    this.jvmOptions = jvmOptions;
    this.flags = Stream.concat(Stream.of(flags), Stream.of(LONG_REQUESTS)).toArray(String[]::new);
    processes = new Processes(directory, 1);
    start();
  }

  void start() throws Exception {
    Path program = Processes.DIST.resolve("bin").resolve("kvorum");
    process = processes.start(program, jvmOptions, 0, flags);
    processes.awaitReady(0);
    // Waits for the connection, so that later calls can fail at once if the member has died.
    processes.status(0);
  }

  Channel channel() {
    return processes.channel(0);
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel())
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .withMaxInboundMessageSize(Integer.MAX_VALUE);
  }

  /** Puts the keys {@code prefix/0000000} and so on, and returns the last revision. */
  long fill(String prefix, int keys, int valueBytes, long lease) {
    int perTxn = Math.clamp(BYTES_PER_TXN / (valueBytes + 100), 1, OPS_PER_TXN);
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    long revision = 0;
    for (int first = 0; first < keys; first += perTxn) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < Math.min(keys, first + perTxn); i++) {
        PutRequest.Builder put =
            PutRequest.newBuilder().setKey(key(prefix, i)).setValue(value).setLease(lease);
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
      }
      revision = kv().txn(txn.build()).getHeader().getRevision();
    }
    return revision;
  }

  long count(String prefix) {
    return kv().range(range(prefix).setCountOnly(true).build()).getCount();
  }

  static ByteString key(String prefix, int number) {
    return ByteString.copyFromUtf8(prefix + "/" + Integer.toString(10_000_000 + number, 10));
  }

  static RangeRequest.Builder range(String prefix) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(prefix + "/"))
        .setRangeEnd(ByteString.copyFromUtf8(prefix + "0"));
  }

  static DeleteRangeRequest.Builder delete(String prefix) {
    RangeRequest.Builder range = range(prefix);
    return DeleteRangeRequest.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd());
  }

  static WatchCreateRequest.Builder on(String prefix) {
    RangeRequest.Builder range = range(prefix);
    return WatchCreateRequest.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd());
  }

  /** Opens a stream with one watcher, and waits until that is created. */
  static BlockingClientCall<WatchRequest, WatchResponse> watch(
      Channel channel, WatchCreateRequest.Builder request) throws Exception {
    CallOptions options =
        CallOptions.DEFAULT
            .withWaitForReady()
            .withMaxInboundMessageSize(Integer.MAX_VALUE)
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    BlockingClientCall<WatchRequest, WatchResponse> call =
        ClientCalls.blockingBidiStreamingCall(channel, WatchGrpc.getWatchMethod(), options);
    call.write(WatchRequest.newBuilder().setCreateRequest(request).build());
    WatchResponse created = call.read();
    assertThat(created.getCreated()).isTrue();
    assertThat(created.getCancelReason()).isEmpty();
    return call;
  }

  /** Reads the fragments of one revision, and returns the number of their events. */
  static long readFragments(BlockingClientCall<WatchRequest, WatchResponse> call, String prefix)
      throws Exception {
    int events = 0;
    WatchResponse response;
    do {
      response = call.read();
      assertThat(response.getCancelReason()).isEmpty();
      assertThat(response.getEvents(0).getKv().getKey()).isEqualTo(key(prefix, events));
      events += response.getEventsCount();
      assertThat(response.getEventsList().getLast().getKv().getKey())
          .isEqualTo(key(prefix, events - 1));
    } while (response.getFragment());
    return events;
  }

  /** Posts a request to the JSON gateway. */
  HttpResponse<String> post(String path, Message request) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + processes.clientPort(0) + path);
    var body = HttpRequest.BodyPublishers.ofString(JsonFormat.printer().print(request));
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(
          HttpRequest.newBuilder(uri).POST(body).build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  /** Makes calls at the same time, and returns their results. */
  static <T> List<T> concurrently(int calls, Callable<T> call) throws Exception {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<T> results = new ArrayList<>();
      for (Future<T> result : threads.invokeAll(Collections.nCopies(calls, call))) {
        results.add(result.get());
      }
      return results;
    }
  }

  /** Makes calls at the same time. Some must succeed, and the others must be told to try again. */
  static void assertAnsweredOrRefused(int calls, Runnable call) throws Exception {
    Callable<Boolean> answered =
        () -> {
          try {
            call.run();
            return true;
          } catch (StatusRuntimeException e) {
            assertThat(e).hasMessageContaining("too many");
            return false;
          }
        };
    assertThat(concurrently(calls, answered)).contains(true);
  }

  static void assertExhausted(String text, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED))
        .hasMessageContaining(text);
  }

  /** The member runs, and none of its threads has run out of heap or direct memory. */
  void assertUnharmed() throws Exception {
    assertThat(Files.readString(processes.log(0))).doesNotContain("OutOf");
    assertThat(process.isAlive()).isTrue();
  }

  @Override
  public void close() throws InterruptedException {
    processes.close();
  }
}
