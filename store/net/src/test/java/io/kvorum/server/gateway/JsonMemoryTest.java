package io.kvorum.server.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.base.Observers;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpRequest;
import io.kvorum.server.front.LocalPort;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.HeapBudget;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Resource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the heap that the gateway's parsed requests take. Everything runs on the test's thread. */
class JsonMemoryTest {
  private static final int CHARS_MAX = 100_000;

  /** Six bytes for each character, and 128 for the opening brace. */
  private static final long CAPACITY = 6 * CHARS_MAX + 128;

  private static final int MESSAGE_BYTES_MAX = 1_000;
  private static final String WAITS = "waits";

  private final Ledger ledger = new Ledger(new HeapBudget(CAPACITY));
  private final List<StreamObserver<TxnResponse>> transactions = new ArrayList<>();
  @AutoClose private final LocalPort port = new LocalPort("json-memory");
  private final Gateway gateway =
      new Gateway(port::channel, Runnable::run, MESSAGE_BYTES_MAX, ledger, new ByHeader());

  private static final class ByHeader implements Gateway.Parsing {
    @Override
    public void schedule(HttpRequest request, HttpHandler.Responder responder, Runnable parse) {
      parse.run();
    }

    @Override
    public Client clientOf(HttpRequest request) {
      return Client.ofUser(request.header("user"));
    }
  }

  private final class Keys extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> response) {
      response.onNext(RangeResponse.getDefaultInstance());
      response.onCompleted();
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> response) {
      transactions.add(response);
    }
  }

  private static final class Watches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      return Observers.of(_ -> {}, _ -> {}, () -> {});
    }
  }

  @BeforeEach
  void start() throws IOException {
    port.start(List.of(new Keys().bindService(), new Watches().bindService()), List.of(), null);
  }

  private static String empty(int chars) {
    return "{" + " ".repeat(chars - 2) + "}";
  }

  private String post(String user, String path, String json) {
    AtomicReference<String> result = new AtomicReference<>(WAITS);
    var request =
        new HttpRequest(
            "POST", "/v3/" + path, Map.of(), Map.of("user", user), json.getBytes(UTF_8), false);
    gateway.handle(
        request,
        response -> result.set(response.status() + " " + new String(response.body(), UTF_8)));
    return result.get();
  }

  private String range(String user, int chars) {
    return post(user, "kv/range", empty(chars));
  }

  private long held(String user) {
    return ledger.account(Client.ofUser(user)).held(Resource.JSON_MEMORY);
  }

  @Test
  void aRequestMayTakeAllThatTheDataLeaves() {
    assertThat(range("shop", CHARS_MAX - 1)).startsWith("200 ");
    assertThat(range("shop", CHARS_MAX)).startsWith("200 ");
    assertThat(range("shop", CHARS_MAX + 1)).contains("request is too large");
    ledger.heap().count(() -> 1);
    assertThat(range("shop", CHARS_MAX)).contains("request is too large");
  }

  @Test
  void valuesAndWideCharactersCostMore() {
    for (char separator : "{[,:".toCharArray()) {
      assertThat(JsonCost.ofParsing("a" + separator)).isEqualTo(2 * 6 + 128);
    }
    assertThat(JsonCost.ofParsing("a\u20ac")).isEqualTo(2 * 2 * 6);
  }

  @Test
  void aTransactionHoldsOffOnlyLargeRequestsUntilItEnds() {
    assertThat(post("shop", "kv/txn", empty(CHARS_MAX))).isEqualTo(WAITS);
    assertThat(range("shop", CHARS_MAX / 2)).contains("etcdserver: too many requests");
    assertThat(range("shop", 100)).startsWith("200 ");

    transactions.getFirst().onNext(TxnResponse.getDefaultInstance());
    transactions.getFirst().onCompleted();

    assertThat(held("shop")).isZero();
    assertThat(range("shop", CHARS_MAX)).startsWith("200 ");
  }

  @Test
  void withSharesOneUsersLargeRequestsLeaveRoomForAnothers() {
    ledger.enforceWhen(() -> true, _ -> false);
    int chars = CHARS_MAX / 8;
    String refusal = WAITS;
    while (refusal.equals(WAITS)) {
      refusal = post("buggy", "kv/txn", empty(chars));
    }

    assertThat(range("shop", chars)).startsWith("200 ");
    assertThat(refusal).contains("share exceeded", "buggy", "bytes of parsed JSON");
    assertThat(post("buggy", "watch", empty(chars))).contains("share exceeded", "buggy");
    assertThat(held("buggy")).isEqualTo(transactions.size() * (6L * chars + 128));
  }

  @Test
  void aRefusedRequestHoldsNothing() {
    String padding = " ".repeat(CHARS_MAX / 2);
    String oversized = "{\"compare\":[{\"key\":\"" + "AAAA".repeat(400) + "\"}]" + padding + "}";

    assertThat(post("shop", "kv/txn", oversized))
        .startsWith("429 ")
        .contains("grpc: received message larger than max (1206 vs. 1000)");
    assertThat(post("shop", "kv/txn", "{\"compare\":1" + padding + "}")).startsWith("400 ");
    assertThat(held("shop")).isZero();
  }
}
