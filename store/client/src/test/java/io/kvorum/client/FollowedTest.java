package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs against a fake member whose responses the test controls. */
@Timeout(30)
class FollowedTest {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final SynchronizationContext context =
      new SynchronizationContext((thread, broken) -> {
        throw new AssertionError(broken);
      });
  private final TreeMap<String, KeyValue> pairs = new TreeMap<>();
  private final List<StreamObserver<WatchResponse>> watches = new ArrayList<>();

  /** One word for each call of the listener, except the calls for single pairs. */
  private final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

  private Server server;
  private ManagedChannel channel;
  private Followed followed;
  private long revision = 10;
  private long cluster = 1;
  private volatile long watchedFrom;

  @BeforeEach
  void start() throws Exception {
    server =
        InProcessServerBuilder.forName("followed")
            .addService(new Keys())
            .addService(new Watches())
            .build()
            .start();
    channel = InProcessChannelBuilder.forName("followed").build();
    ByteString prefix = ByteString.copyFromUtf8("a/");
    followed =
        new Followed(
            Route.of(channel),
            prefix,
            Followed.behind(prefix),
            context,
            timer,
            new Backoff(new Random(1)),
            new Heard());
  }

  @AfterEach
  void stop() {
    context.execute(followed::close);
    channel.shutdownNow();
    server.shutdownNow();
    timer.shutdownNow();
  }

  private final class Heard implements Followed.Listener {
    private final TreeMap<String, KeyValue> present = new TreeMap<>();

    @Override
    public void begin() {
      present.clear();
    }

    @Override
    public void put(KeyValue pair) {
      present.put(pair.getKey().toStringUtf8(), pair);
    }

    @Override
    public void delete(ByteString key) {
      present.remove(key.toStringUtf8());
    }

    @Override
    public void reached(long at) {
      heard.add(present.size() + " pairs at " + at);
    }

    @Override
    public void following() {
      heard.add("following");
    }

    @Override
    public void failed(Status reason) {
      heard.add(reason.getCode() + " " + reason.getDescription());
    }
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setRevision(revision).setClusterId(cluster).build();
  }

  private final class Keys extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      synchronized (pairs) {
        var found =
            pairs.subMap(request.getKey().toStringUtf8(), request.getRangeEnd().toStringUtf8());
        observer.onNext(
            RangeResponse.newBuilder()
                .setHeader(header())
                .addAllKvs(found.values().stream().limit(request.getLimit()).toList())
                .setMore(found.size() > request.getLimit())
                .build());
        observer.onCompleted();
      }
    }
  }

  private final class Watches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          synchronized (pairs) {
            watches.add(observer);
            watchedFrom = request.getCreateRequest().getStartRevision();
            observer.onNext(
                WatchResponse.newBuilder().setHeader(header()).setCreated(true).build());
          }
        }

        @Override
        public void onError(Throwable broken) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private void put(String key) {
    synchronized (pairs) {
      revision++;
      KeyValue pair =
          KeyValue.newBuilder()
              .setKey(ByteString.copyFromUtf8(key))
              .setModRevision(revision)
              .build();
      pairs.put(key, pair);
      tell(WatchResponse.newBuilder().addEvents(Event.newBuilder().setKv(pair)));
    }
  }

  private void tell(WatchResponse.Builder response) {
    if (!watches.isEmpty()) {
      watches.getLast().onNext(response.setHeader(header()).build());
    }
  }

  private void awaitHeard(String... words) throws InterruptedException {
    for (String word : words) {
      assertThat(heard.poll(20, TimeUnit.SECONDS)).isEqualTo(word);
    }
  }

  @Test
  void a_base_comes_in_pages_and_changes_after_it() throws Exception {
    for (int i = 0; i < 2 * Followed.PAGE_KEYS + 1; i++) {
      put("a/%05d".formatted(i));
    }
    put("b/other");
    context.execute(followed::start);
    awaitHeard("2001 pairs at 2012", "following");
    put("a/x");
    awaitHeard("2002 pairs at 2013");
  }

  @Test
  void a_watch_that_breaks_between_fragments_gets_the_revision_again() throws Exception {
    context.execute(followed::start);
    awaitHeard("0 pairs at 10", "following");
    synchronized (pairs) {
      KeyValue pair = KeyValue.newBuilder().setModRevision(++revision).build();
      tell(WatchResponse.newBuilder().setFragment(true).addEvents(Event.newBuilder().setKv(pair)));
      watches.getLast().onError(Status.UNAVAILABLE.withDescription("gone").asRuntimeException());
    }
    awaitHeard("UNAVAILABLE gone", "following");
    assertThat(watchedFrom).isEqualTo(11);
  }

  @Test
  void a_response_that_is_too_large_leads_to_a_listing() throws Exception {
    context.execute(followed::start);
    awaitHeard("0 pairs at 10", "following");
    String tooLarge = "gRPC message exceeds maximum size 1: 2";
    synchronized (pairs) {
      watches
          .getLast()
          .onError(Status.RESOURCE_EXHAUSTED.withDescription(tooLarge).asRuntimeException());
    }
    awaitHeard("RESOURCE_EXHAUSTED " + tooLarge, "0 pairs at 10", "following");
  }

  @Test
  void a_restored_cluster_is_read_again_although_its_revision_is_lower() throws Exception {
    put("a/1");
    put("a/2");
    context.execute(followed::start);
    awaitHeard("2 pairs at 12", "following");
    synchronized (pairs) {
      pairs.remove("a/2");
      revision = 11;
      cluster = 2;
      watches.getLast().onError(Status.UNAVAILABLE.withDescription("gone").asRuntimeException());
    }
    awaitHeard("UNAVAILABLE gone", "1 pairs at 11", "following");
  }

  @Test
  void a_lower_revision_shows_a_restore_that_kept_the_cluster_id() throws Exception {
    put("a/1");
    put("a/2");
    context.execute(followed::start);
    awaitHeard("2 pairs at 12", "following");
    synchronized (pairs) {
      pairs.remove("a/2");
      revision = 11;
      watches.getLast().onError(Status.UNAVAILABLE.withDescription("gone").asRuntimeException());
    }
    awaitHeard("UNAVAILABLE gone", "following", "1 pairs at 11", "following");
  }

  @Test
  void who_may_not_read_any_more_gets_a_fresh_base_afterwards() throws Exception {
    put("a/1");
    context.execute(followed::start);
    awaitHeard("1 pairs at 11", "following");
    synchronized (pairs) {
      watches.getLast().onError(EtcdError.PERMISSION_DENIED.exception());
    }
    awaitHeard("PERMISSION_DENIED etcdserver: permission denied", "1 pairs at 11", "following");
    synchronized (pairs) {
      tell(
          WatchResponse.newBuilder()
              .setCanceled(true)
              .setCancelReason(
                  "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token"));
    }
    awaitHeard("UNAUTHENTICATED etcdserver: invalid auth token", "1 pairs at 11", "following");
  }
}
