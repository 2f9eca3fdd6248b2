package io.kvorum.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.health.HealthCheckRequest;
import io.kvorum.protocol.health.HealthCheckResponse;
import io.kvorum.protocol.health.HealthGrpc;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.LoadRow;
import io.kvorum.protocol.v1.TopRequest;
import io.kvorum.protocol.v1.TopResponse;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import io.kvorum.protocol.v3lockpb.LockRequest;
import io.kvorum.server.load.SlowRequests;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.PermissionWorld;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kvorum top}, the slow-request log, fair shares and rate limits on running members. */
@Tag("integration")
class LoadTest {
  private static final long SECONDS = 60;
  private static final String SECRET = "value-that-nobody-else-sees";

  @TempDir Path temp;

  private static RangeRequest.Builder range(String key, String end) {
    return RangeRequest.newBuilder().setKey(copyFromUtf8(key)).setRangeEnd(copyFromUtf8(end));
  }

  private static Channel as(LoneMember member, String token) {
    return ClientInterceptors.intercept(member.channel, PermissionWorld.token(token));
  }

  /** A call is counted just after its client has the response. */
  private static TopResponse awaitTop(Channel channel, Predicate<TopResponse> condition)
      throws InterruptedException {
    TopRequest request = TopRequest.newBuilder().setWindowSeconds(60).setLimit(1_000).build();
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    while (true) {
      TopResponse top = LoadGrpc.newBlockingStub(channel).top(request);
      if (condition.test(top)) {
        return top;
      }
      assertThat(System.nanoTime() - deadline).as(top::toString).isNegative();
      Thread.sleep(20);
    }
  }

  private static Predicate<TopResponse> has(String client, String method, String prefix) {
    return has(client, method, prefix, _ -> true);
  }

  private static Predicate<TopResponse> has(
      String client, String method, String prefix, Predicate<LoadRow> more) {
    return top ->
        top.getRowsList().stream()
            .filter(row -> client.equals(row.getClient().getUser() + row.getClient().getAddress()))
            .filter(row ->
                row.getMethod().equals(method) && row.getPrefix().equals(copyFromUtf8(prefix)))
            .anyMatch(more);
  }

  private static int post(LoneMember member, String token, String path, String body)
      throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(member.url + path));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
              request.POST(HttpRequest.BodyPublishers.ofString(body)).build(),
              HttpResponse.BodyHandlers.discarding())
          .statusCode();
    }
  }

  private static WatchRequest watchFromStart(String key, String end) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setRangeEnd(copyFromUtf8(end))
                .setStartRevision(1))
        .build();
  }

  private static void fill(Channel channel, String prefix, int keys, int bytes) {
    ByteString value = ByteString.copyFrom(new byte[bytes]);
    for (int i = 0; i < keys; i++) {
      KVGrpc.newBlockingStub(channel)
          .put(PutRequest.newBuilder().setKey(copyFromUtf8(prefix + i)).setValue(value).build());
    }
  }

  @Test
  void topMergesAllMembersEscapesKeysAndNamesAMissingMember() throws Exception {
    List<LoneMember> pair = LoneMember.pair(temp);
    try (LoneMember first = pair.get(0)) {
      Map<String, String> environment = Map.of("ETCDCTL_ENDPOINTS", first.url);
      try (LoneMember second = pair.get(1)) {
        fill(first.channel, "/registry/pods/default/", 2, 10);
        fill(second.channel, "/registry/example.com/widgets/default/", 2, 10);
        fill(second.channel, "/\033[2J\nforged row/", 1, 10);
        awaitTop(
            first.channel,
            has("127.0.0.1", "KV/Put", "/registry/pods/")
                .and(has("127.0.0.1", "KV/Put", "/registry/example.com/widgets/"))
                .and(has("127.0.0.1", "KV/Put", "/\033[2J\nforged row/")));

        assertThat(CommandRun.of(environment, "top", "--window=1m").output())
            .startsWith("Load on 2 members: ")
            .containsPattern("127.0.0.1 +KV/Put +/registry/example.com/widgets/\n")
            .contains("/\\x1b[2J\\nforged\\x20row/")
            .doesNotContain("\033");
        assertThat(CommandRun.of(environment, "top", "--local", "--by=prefix").output())
            .startsWith("Load on 1 member: ")
            .doesNotContain("widgets");
        assertThat(CommandRun.of(environment, "top", "--window=2m").error(2)).contains("--window");
      }
      assertThat(CommandRun.of(environment, "top").error(1)).contains("the load of m1 is missing");
    }
  }

  @Test
  void callsCountForTheirRealCallerWhoSeesOnlyThose() throws Exception {
    try (LoneMember member =
        new LoneMember(temp, "--bcrypt-cost=4", "--warning-unary-request-duration=1ns")) {
      assertThat(post(member, "", "/v3/kv/range", "{\"key\":\"eC95\"}")).isEqualTo(200);
      Map<String, String> tokens = new PermissionWorld(member.channel, SECRET).build();
      Channel keeper = as(member, tokens.get("keeper"));
      // The key is a/b.
      assertThat(post(member, tokens.get("writer"), "/v3/kv/put", "{\"key\":\"YS9i\"}"))
          .isEqualTo(200);
      LockGrpc.newBlockingStub(keeper)
          .lock(LockRequest.newBuilder().setName(copyFromUtf8("ab")).build());

      awaitTop(
          as(member, tokens.get("root")),
          has("127.0.0.1", "KV/Range", "x/")
              .and(has("writer", "KV/Put", "a/"))
              .and(has("keeper", "KV/Txn", "ab/"))
              .and(top -> !top.getOwnLoadOnly()));
      TopResponse own = awaitTop(keeper, top -> top.getSlowRequestsCount() > 0);
      assertThat(own.getOwnLoadOnly()).isTrue();
      assertThat(own.getRowsList()).allMatch(row -> row.getClient().getUser().equals("keeper"));
      assertThat(own.getSlowRequestsList())
          .extracting(slow -> slow.getClient().getUser(), slow -> slow.getClient().getAddress())
          .containsOnly(tuple("keeper", "127.0.0.1"));
    }
  }

  /** Returns the keys and values of a log line, whose holder is private to the logging package. */
  private static String fields(LogRecord entry) {
    try {
      Object fields = entry.getParameters()[0];
      Method pairs = fields.getClass().getDeclaredMethod("keysAndValues");
      pairs.setAccessible(true);
      return Arrays.toString((Object[]) pairs.invoke(fields));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Log.Fields has changed", e);
    }
  }

  @Test
  void theSlowLogNamesTheRangeAndTheUserButNoValue() throws Exception {
    List<String> lines = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger(SlowRequests.class.getName());
    logger.setFilter(entry -> {
      lines.add(fields(entry));
      return false;
    });
    try (LoneMember member =
        new LoneMember(temp, "--bcrypt-cost=4", "--warning-unary-request-duration=1ns")) {
      Map<String, String> tokens = new PermissionWorld(member.channel, SECRET).build();
      KVGrpc.newBlockingStub(as(member, tokens.get("reader")))
          .range(range("a", "b\n\u009b").setLimit(1).build());
      TopResponse top =
          awaitTop(
              as(member, tokens.get("root")),
              _ -> lines.stream().anyMatch(line -> line.contains("user, reader")));

      assertThat(lines)
          .anyMatch(line ->
              line.contains("user, reader, response type, /etcdserverpb.KV/Range, key, a,")
                  && line.contains("range end, b\\n\\302\\233, limit, 1,")
                  && line.contains("response count, 2,"))
          .anyMatch(line -> line.contains("key, secret-key"))
          .noneMatch(line -> line.contains(SECRET));
      assertThat(top.toString()).doesNotContain(SECRET);
    } finally {
      logger.setFilter(null);
    }
  }

  @Test
  void aWatcherWhoseClientDoesNotReadIsListedAndItsEventsCountForItsPrefix() throws Exception {
    try (LoneMember member = new LoneMember(temp)) {
      fill(member.channel, "/registry/pods/", 20, 1 << 20);
      ClientCall<WatchRequest, WatchResponse> watch =
          member.channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
      watch.start(new ClientCall.Listener<>() {}, new Metadata());
      watch.sendMessage(watchFromStart("/registry/pods/", "/registry/pods0"));

      TopResponse top =
          awaitTop(
              member.channel,
              has("127.0.0.1", "Watch/Watch", "/registry/pods/", r -> r.getSentBytesPerSecond() > 0)
                  .and(t -> t.getLaggingWatchersList().stream().anyMatch(w -> w.getBlocked())));
      assertThat(top.getLaggingWatchers(0).getKey()).isEqualTo(copyFromUtf8("/registry/pods/"));
      assertThat(top.getLaggingWatchers(0).getLagRevisions()).isBetween(1L, 20L);
      assertThat(CommandRun.of(Map.of("ETCDCTL_ENDPOINTS", member.url), "top").output())
          .containsPattern("m0 +127.0.0.1 +/registry/pods/ +/registry/pods0\n");
      watch.cancel("seen", null);
    }
  }

  @Test
  void withFairSharesEveryListStreamAndReplayIsComplete() throws Exception {
    try (LoneMember member =
        new LoneMember(temp, "--bcrypt-cost=4", "--fair-shares", "--fair-share-percent=50")) {
      fill(member.channel, "a/", 30, 100 << 10);
      Map<String, String> tokens = new PermissionWorld(member.channel, SECRET).build();
      Channel reader = as(member, tokens.get("reader"));
      List<ListenableFuture<RangeResponse>> lists = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        RangeRequest list = range("a/", "a0").setLimit(20).setSerializable(i % 2 == 0).build();
        lists.add(KVGrpc.newFutureStub(reader).range(list));
      }
      for (ListenableFuture<RangeResponse> list : lists) {
        assertThat(list.get(SECONDS, TimeUnit.SECONDS).getKvsCount()).isEqualTo(20);
      }
      List<Integer> pieces = new ArrayList<>();
      KVGrpc.newBlockingStub(reader)
          .withDeadlineAfter(SECONDS, TimeUnit.SECONDS)
          .rangeStream(range("a/", "a0").build())
          .forEachRemaining(piece -> pieces.add(piece.getRangeResponse().getKvsCount()));
      assertThat(pieces).hasSizeGreaterThan(2);
      assertThat(pieces.stream().mapToInt(count -> count).sum()).isEqualTo(30);
      // The range is a/ to a0.
      String json = "{\"key\":\"YS8=\",\"range_end\":\"YTA=\",\"limit\":2}";
      assertThat(post(member, tokens.get("reader"), "/v3/kv/range", json)).isEqualTo(200);

      // Large bodies take turns to be parsed, and a malformed one gives its turn back.
      for (int i = 0; i < 8; i++) {
        String padded = " ".repeat(100 << 10) + json;
        assertThat(post(member, tokens.get("reader"), "/v3/kv/range", padded)).isEqualTo(200);
        assertThat(post(member, tokens.get("reader"), "/v3/kv/range", "{" + padded)).isEqualTo(400);
      }

      var watch = WatchGrpc.newBlockingV2Stub(reader).watch();
      watch.write(watchFromStart("a/", "a0"));
      List<String> keys = new ArrayList<>();
      while (keys.size() < 30) {
        watch
            .read(SECONDS, TimeUnit.SECONDS)
            .getEventsList()
            .forEach(event -> keys.add(event.getKv().getKey().toStringUtf8()));
      }
      assertThat(keys).doesNotHaveDuplicates().startsWith("a/0").endsWith("a/29");
      watch.cancel("seen", null);
    }
  }

  @Test
  void aUserOverTheRateLimitWaitsAndIsRefusedButRenewsLeases() throws Exception {
    try (LoneMember member =
        new LoneMember(temp, "--bcrypt-cost=4", "--user-rate-limits=keeper=1")) {
      Map<String, String> tokens = new PermissionWorld(member.channel, SECRET).build();
      Channel keeper = as(member, tokens.get("keeper"));
      RangeRequest get = range("a", "").build();
      List<ListenableFuture<RangeResponse>> gets = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        gets.add(KVGrpc.newFutureStub(keeper).range(get));
      }

      var keepAlive = LeaseGrpc.newBlockingV2Stub(keeper).leaseKeepAlive();
      keepAlive.write(LeaseKeepAliveRequest.newBuilder().setID(78).build());
      assertThat(keepAlive.read(SECONDS, TimeUnit.SECONDS).getTTL()).isPositive();
      keepAlive.cancel("seen", null);
      assertThat(
              HealthGrpc.newBlockingStub(keeper)
                  .check(HealthCheckRequest.getDefaultInstance())
                  .getStatus())
          .isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
      assertThat(KVGrpc.newBlockingStub(as(member, tokens.get("reader"))).range(get).getCount())
          .isEqualTo(1);

      int served = 0;
      for (ListenableFuture<RangeResponse> future : gets) {
        try {
          served += future.get(SECONDS, TimeUnit.SECONDS).getKvsCount();
        } catch (ExecutionException refused) {
          assertThat(EtcdError.TOO_MANY_REQUESTS.is(Status.fromThrowable(refused))).isTrue();
        }
      }
      assertThat(served).isBetween(2, 50);
      TopResponse top =
          awaitTop(keeper, has("keeper", "KV/Range", "*", row -> row.getRefusedPerSecond() > 0));
      assertThat(top.getRowsList())
          .filteredOn(row -> row.getQueuedPerSecond() > 0)
          .extracting(LoadRow::getMethod)
          .containsExactly("KV/Range");
    }
  }
}
