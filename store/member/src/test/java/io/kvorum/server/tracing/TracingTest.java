package io.kvorum.server.tracing;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.WatchCancelRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.v3electionpb.ElectionGrpc;
import io.kvorum.protocol.v3electionpb.LeaderRequest;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import io.kvorum.protocol.v3lockpb.LockRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.tracing.OtlpReceiver.Span;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member sends its spans over OTLP. Closing it flushes them. */
@Tag("integration")
class TracingTest {
  private static final String TRACE = "0123456789abcdef0123456789abcdef";
  private static final String CALLER = "0123456789abcdef";
  private static final String SAMPLED = "00-" + TRACE + "-" + CALLER + "-01";
  private static final long SERVER = 2;
  private static final long ERROR = 2;

  @TempDir Path temp;

  private final CompletableFuture<Void> responsive = new CompletableFuture<>();
  private OtlpReceiver receiver;

  @BeforeEach
  void listen() throws Exception {
    receiver = new OtlpReceiver(responsive);
  }

  @AfterEach
  void stop() {
    receiver.close();
  }

  private LoneMember member(int samplesPerMillion) throws Exception {
    return new LoneMember(
        temp,
        "--enable-distributed-tracing",
        "--distributed-tracing-address=" + receiver.address(),
        "--distributed-tracing-sampling-rate=" + samplesPerMillion);
  }

  private static Channel below(String traceparent, LoneMember member) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER), traceparent);
    return ClientInterceptors.intercept(
        member.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static void put(Channel channel, String key) {
    KVGrpc.newBlockingStub(channel)
        .put(
            PutRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setValue(copyFromUtf8("top-secret"))
                .build());
  }

  private Span only(String name) throws Exception {
    Await.until("a span " + name, () -> !receiver.named(name).isEmpty());
    assertThat(receiver.named(name)).hasSize(1);
    return receiver.named(name).getFirst();
  }

  @Test
  void aSampledCallerGetsTheSpansOfEtcdEvenAtRateZero() throws Exception {
    responsive.complete(null);
    int port;
    try (LoneMember member = member(0)) {
      port = URI.create(member.url).getPort();
      put(member.channel, "without a trace");
      put(below("00-not-a-trace-01", member), "with a broken trace");
      Channel traced = below(SAMPLED, member);
      put(traced, "traced");
      LeaseGrpc.newBlockingStub(traced)
          .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build());
      LockGrpc.newBlockingStub(traced)
          .lock(LockRequest.newBuilder().setName(copyFromUtf8("lock")).setLease(7).build());
    }
    Span call = only("etcdserverpb.KV/Put");
    assertThat(call.parent()).isEqualTo(CALLER);
    assertThat(call.kind()).isEqualTo(SERVER);
    assertThat(call.resource())
        .containsEntry("service.name", "etcd")
        .containsEntry("service.instance.id", "m0");
    assertThat(call.attributes())
        .isEqualTo(
            Map.of(
                "rpc.system.name", "grpc",
                "rpc.method", "etcdserverpb.KV/Put",
                "rpc.response.status_code", "OK",
                "server.address", "127.0.0.1",
                "server.port", (long) port));
    Span put = only("put");
    assertThat(put.parent()).isEqualTo(call.id());
    assertThat(put.attributes()).isEqualTo(Map.of("key", "traced"));
    assertThat(put.events()).containsExactly("Send raft proposal", "Receive raft result");
    assertThat(only("lease_grant").attributes()).isEqualTo(Map.of("id", 7L, "ttl", 600L));
    assertThat(only("etcdserverpb.KV/Txn").parent()).isEqualTo(only("v3lockpb.Lock/Lock").id());
    assertThat(only("txn").attributes())
        .isEqualTo(
            Map.of(
                "compare_first_key",
                "lock/7",
                "success_first_key",
                "lock/7",
                "success_first_type",
                "put",
                "success_first_lease",
                7L,
                "compare_len",
                1L,
                "success_len",
                2L,
                "failure_len",
                2L,
                "read_only",
                false));
    assertThat(receiver.spans).allMatch(span -> span.trace().equals(TRACE));
    assertThat(receiver.spans.toString()).doesNotContain("top-secret");
  }

  @Test
  void theRateSamplesOnlyCallsThatBringNoDecision() throws Exception {
    responsive.complete(null);
    try (LoneMember member = member(1_000_000);
        HttpClient http = HttpClient.newHttpClient()) {
      put(below(SAMPLED.replaceFirst("01$", "00"), member), "not sampled by its caller");
      put(member.channel, "sampled");
      http.send(
          HttpRequest.newBuilder(URI.create(member.url + "/v3/kv/deleterange"))
              .version(HttpClient.Version.HTTP_1_1)
              .header("traceparent", SAMPLED)
              .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"/2s=\"}"))
              .build(),
          HttpResponse.BodyHandlers.discarding());
      assertThatThrownBy(() -> put(member.channel, "")).hasMessageContaining("not provided");
      LeaderRequest none = LeaderRequest.newBuilder().setName(copyFromUtf8("none")).build();
      assertThatThrownBy(() -> ElectionGrpc.newBlockingStub(member.channel).leader(none))
          .hasMessageContaining("no leader");
    }
    assertThat(only("v3electionpb.Election/Leader").status()).isEqualTo(ERROR);
    assertThat(receiver.named("put"))
        .map(span -> span.attributes().get("key"))
        .containsExactly("sampled", "");
    assertThat(receiver.named("etcdserverpb.KV/Put"))
        .allMatch(span -> span.parent().isEmpty() && span.status() != ERROR)
        .map(span -> span.attributes().get("rpc.response.status_code"))
        .containsExactly("OK", "INVALID_ARGUMENT");
    assertThat(only("delete_range").trace()).isEqualTo(TRACE);
    assertThat(only("delete_range").attributes()).containsEntry("range_begin", "\ufffdk");
  }

  @Test
  void watchesAndRenewalsEndBeforeTheirStreams() throws Exception {
    responsive.complete(null);
    try (LoneMember member = member(0)) {
      LeaseGrpc.newBlockingStub(member.channel)
          .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build());
      var renewals = LeaseGrpc.newBlockingV2Stub(below(SAMPLED, member)).leaseKeepAlive();
      var watches = WatchGrpc.newBlockingV2Stub(below(SAMPLED, member)).watch();
      long id = 0;
      for (String key : List.of("kept", "cancelled")) {
        WatchCreateRequest.Builder create =
            WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key));
        watches.write(WatchRequest.newBuilder().setCreateRequest(create).build());
        id = watches.read().getWatchId();
      }
      WatchCancelRequest.Builder cancel = WatchCancelRequest.newBuilder().setWatchId(id);
      watches.write(WatchRequest.newBuilder().setCancelRequest(cancel).build());
      assertThat(watches.read().getCanceled()).isTrue();
      renewals.write(LeaseKeepAliveRequest.newBuilder().setID(7).build());
      assertThat(renewals.read().getTTL()).isEqualTo(600);
      put(below(SAMPLED, member), "last");
    }
    only("etcdserverpb.Watch/Watch");
    assertThat(receiver.spans)
        .map(span -> span.name() + " " + span.attributes().getOrDefault("key", ""))
        .containsSubsequence("watch cancelled", "lease_renew ", "put last", "watch kept");
  }

  @Test
  void aCollectorThatHangsDelaysNoCallAndKeepsFewSpansWaiting() throws Exception {
    // Each call has two spans.
    int calls = Tracing.QUEUED_SPANS_MAX;
    RangeRequest read =
        RangeRequest.newBuilder().setKey(copyFromUtf8("k")).setSerializable(true).build();
    int receivedWhileHanging;
    try (LoneMember member = member(1_000_000)) {
      for (int i = 0; i < calls; i++) {
        KVGrpc.newBlockingStub(member.channel).range(read);
      }
      receivedWhileHanging = receiver.spans.size();
      responsive.complete(null);
      Await.until("the queue is sent", () -> receiver.spans.size() >= Tracing.QUEUED_SPANS_MAX);
    }
    assertThat(receiver.spans.size() - receivedWhileHanging)
        .isLessThanOrEqualTo(Tracing.QUEUED_SPANS_MAX + 2 * Tracing.BATCH_SPANS_MAX);
  }

  @Test
  void aMemberServesAlthoughTheAddressIsUnusable() throws Exception {
    try (LoneMember member =
        new LoneMember(
            temp, "--enable-distributed-tracing", "--distributed-tracing-address=not an address")) {
      RangeRequest read = RangeRequest.newBuilder().setKey(copyFromUtf8("k")).build();
      put(below(SAMPLED, member), "k");
      assertThat(KVGrpc.newBlockingStub(member.channel).range(read).getCount()).isEqualTo(1);
    }
  }
}
