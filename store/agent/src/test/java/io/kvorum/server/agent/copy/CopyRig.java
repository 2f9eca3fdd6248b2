package io.kvorum.server.agent.copy;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.kvorum.client.HistoryTracker;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.base.Await;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** A local copy of a prefix of members in this process, over a channel that can be turned to another member or cut. */
public final class CopyRig implements AutoCloseable {
  public static final long DEADLINE_SECONDS = 30;

  public final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  public final Upstream upstream = new Upstream();
  public final LocalCopy copy;
  public final AtomicLong shown = new AtomicLong();

  /** A local caller's. */
  public final ManagedChannel local;

  private final io.grpc.Server server;

  public CopyRig(Path directory, Channel cluster, List<String> prefixes) throws Exception {
    this(directory, cluster, prefixes, 64L << 20, 10_000);
  }

  public CopyRig(Path directory, Channel cluster, List<String> prefixes, long maxBytes, long history) throws Exception {
    this(cluster, new LocalCopy.Settings(() -> Files.createDirectories(directory), prefixes.stream().map(ByteString::copyFromUtf8).toList(), maxBytes, history));
  }

  public CopyRig(Channel cluster, LocalCopy.Settings settings) throws Exception {
    upstream.to = cluster;
    HistoryTracker history = new HistoryTracker();
    copy = new LocalCopy(settings, Optional.empty(), history.track(upstream), history, header -> header, new Duties(DutyClock.SYSTEM, timer), new Random(1));
    String name = InProcessServerBuilder.generateName();
    server = InProcessServerBuilder.forName(name).directExecutor().addService(copy.watches(shown::get, revision -> shown.accumulateAndGet(revision, Math::max))).build().start();
    local = InProcessChannelBuilder.forName(name).build();
    copy.start();
  }

  /** New calls go where it is turned to; cutting it ends the calls on it. */
  public static final class Upstream extends Channel {
    volatile Channel to;
    private final List<ClientCall<?, ?>> calls = new ArrayList<>();

    @Override
    public synchronized <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
      ClientCall<Q, A> call = to.newCall(method, options);
      if (method.getType() != MethodDescriptor.MethodType.UNARY) {
        calls.add(call);
      }
      return call;
    }

    @Override
    public String authority() {
      return to.authority();
    }

    public synchronized void turn(Channel next) {
      to = next;
      calls.forEach(call -> call.cancel("cut", null));
      calls.clear();
    }
  }

  public void awaitLive() throws InterruptedException {
    await(() -> copy.state() instanceof LocalCopy.State.Live);
  }

  public void reach(long revision) throws Exception {
    copy.reach(revision).get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    assertThat(copy.store().revision()).isGreaterThanOrEqualTo(revision);
  }

  public static void await(BooleanSupplier condition) throws InterruptedException {
    Await.until("the condition", DEADLINE_SECONDS, condition::getAsBoolean);
  }

  public static KVGrpc.KVBlockingStub kv(Channel channel) {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  public static long put(Channel channel, String key, String value) {
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFromUtf8(value)).build();
    return kv(channel).put(request).getHeader().getRevision();
  }

  public static long delete(Channel channel, String key) {
    return kv(channel).deleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build()).getHeader().getRevision();
  }

  public static void compact(Channel channel, long revision) {
    kv(channel).compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  /** The pairs of a prefix in the cluster as of a revision, byte for byte. */
  public static List<ByteString> there(Channel channel, String prefix, long revision) {
    RangeRequest request =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(prefix)).setRangeEnd(ByteString.copyFromUtf8(end(prefix))).setRevision(revision).build();
    return kv(channel).range(request).getKvsList().stream().map(KeyValue::toByteString).toList();
  }

  /** The same of the copy. */
  public List<ByteString> here(String prefix, long revision) {
    try (ReadView view = copy.store().view()) {
      return view.range(new RangeQuery(prefix.getBytes(), end(prefix).getBytes(), revision, 0, false)).records().stream()
          .map(Record::toByteArray)
          .map(ByteString::copyFrom)
          .toList();
    }
  }

  private static String end(String prefix) {
    return prefix.substring(0, prefix.length() - 1) + (char) (prefix.charAt(prefix.length() - 1) + 1);
  }

  @Override
  public void close() {
    local.shutdownNow();
    server.shutdownNow();
    copy.close();
    timer.shutdownNow();
  }
}
