package io.kvorum.server.process;

import static io.kvorum.server.process.SmallHeapMember.assertExhausted;
import static io.kvorum.server.process.SmallHeapMember.delete;
import static io.kvorum.server.process.SmallHeapMember.key;
import static io.kvorum.server.process.SmallHeapMember.on;
import static io.kvorum.server.process.SmallHeapMember.range;
import static io.kvorum.server.process.SmallHeapMember.readFragments;
import static io.kvorum.server.process.SmallHeapMember.watch;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCancelRequest;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests that touch more bytes of values than a member has heap. */
@Timeout(300)
class LargeValuesIT {
  private static final int VALUE_BYTES = 100_000;
  private static final int KEYS = 800;
  private static final String TOO_LARGE = "response is too large";

  @TempDir static Path temp;
  private static SmallHeapMember member;

  @BeforeAll
  static void start() throws Exception {
    member = new SmallHeapMember(temp);
    member.fill("big", KEYS, VALUE_BYTES, 0);
  }

  @BeforeEach
  @AfterEach
  void theMemberIsUnharmed() throws Exception {
    member.assertUnharmed();
    assertThat(member.count("big")).isEqualTo(KEYS);
  }

  @AfterAll
  static void stop() throws Exception {
    member.close();
  }

  private static TxnRequest.Builder ranges(int count, RangeRequest.Builder range) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < count; i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(range));
    }
    return txn;
  }

  private static RequestOp.Builder put(String key) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)));
  }

  @Test
  void aRangeIsSentIfItFitsAndRefusedIfNot() {
    assertExhausted(TOO_LARGE, () -> member.kv().range(range("big").build()));
    assertThat(member.kv().range(range("big").setLimit(250).build()).getKvsCount()).isEqualTo(250);
    int streamed = 0;
    for (var pieces = member.kv().rangeStream(range("big").build()); pieces.hasNext(); ) {
      streamed += pieces.next().getRangeResponse().getKvsCount();
    }
    assertThat(streamed).isEqualTo(KEYS);
  }

  @Test
  void concurrentReadsThatEachFitAloneAreAnsweredOrRefused() throws Exception {
    TxnRequest txn = ranges(1, range("big").setLimit(100)).build();
    KVGrpc.KVBlockingStub kv = member.kv();
    SmallHeapMember.assertAnsweredOrRefused(12, () -> kv.txn(txn));
  }

  @Test
  void theGatewayRefusesWhatDoesNotFitAsJson() throws Exception {
    var refused = member.post("/v3/kv/range", range("big").build());
    assertThat(refused.statusCode()).isEqualTo(429);
    assertThat(refused.body()).contains(TOO_LARGE);
    TxnRequest tooLargeAsJson = ranges(1, range("big").setLimit(150)).build();
    assertThat(member.post("/v3/kv/txn", tooLargeAsJson).body()).contains(TOO_LARGE);
    TxnRequest txn = ranges(1, range("big").setLimit(70)).build();
    assertThat(SmallHeapMember.concurrently(8, () -> member.post("/v3/kv/txn", txn)))
        .anyMatch(response -> response.statusCode() == 200)
        .allMatch(response -> response.statusCode() == 200 || response.body().contains("too many"));
    var answered = member.post("/v3/kv/range", range("big").setLimit(50).build());
    assertThat(answered.body()).hasSizeGreaterThan(50 * VALUE_BYTES).endsWith("\"count\":\"800\"}");
  }

  @Test
  void watchersAboveTheirShareOfTheHeapAreRefused() throws Exception {
    var call = watch(member.channel(), on("none"));
    var large = on("none").setKey(ByteString.copyFrom(new byte[1_000_000]));
    WatchResponse response;
    do {
      call.write(WatchRequest.newBuilder().setCreateRequest(large).build());
      response = call.read();
    } while (!response.getCanceled());
    assertThat(response.getCancelReason()).contains("too many watchers");
    call.write(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(1))
            .build());
    assertThat(call.read().getCanceled()).isTrue();
    call.write(WatchRequest.newBuilder().setCreateRequest(large).build());
    assertThat(call.read().getCanceled()).isFalse();
    call.cancel("done", null);
  }

  @Test
  void sortingByValueCopiesNoValues() {
    RangeRequest.Builder sorted =
        range("big")
            .setSortTarget(RangeRequest.SortTarget.VALUE)
            .setSortOrder(RangeRequest.SortOrder.ASCEND)
            .setKeysOnly(true);
    assertThat(member.kv().range(sorted.build()).getKvsCount()).isEqualTo(KEYS);
    assertThat(member.kv().range(sorted.setLimit(1).build()).getKvs(0).getKey())
        .isEqualTo(key("big", 0));
  }

  @Test
  void aReadOnlyTxnIsRefusedByTheSumOfItsRanges() {
    RangeRequest.Builder some = range("big").setLimit(30);
    assertExhausted(TOO_LARGE, () -> member.kv().txn(ranges(128, some).build()));
    assertExhausted(TOO_LARGE, () -> member.kv().txn(ranges(1, range("big")).build()));
    assertThat(member.kv().txn(ranges(4, some).build()).getResponsesCount()).isEqualTo(4);
  }

  @Test
  void aWriteWhoseResponseCannotFitIsRefusedAndChangesNothing() {
    assertExhausted(
        TOO_LARGE, () -> member.kv().deleteRange(delete("big").setPrevKv(true).build()));
    TxnRequest txn = ranges(1, range("big")).addSuccess(put("refused/1")).build();
    assertExhausted(TOO_LARGE, () -> member.kv().txn(txn));
    assertThat(member.count("refused")).isZero();
  }

  @Test
  void aWriteWhoseResponseOutgrowsMemoryDuringApplyHappensAndSaysSo() {
    // The ranges are empty until the transaction's own put.
    PutRequest.Builder large =
        PutRequest.newBuilder()
            .setKey(key("own", 0))
            .setValue(ByteString.copyFrom(new byte[1_000_000]));
    TxnRequest txn =
        ranges(100, range("own"))
            .addSuccess(0, RequestOp.newBuilder().setRequestPut(large))
            .addSuccess(put("own/last"))
            .build();
    assertExhausted("the request was applied at revision", () -> member.kv().txn(txn));
    assertThat(member.count("own")).isEqualTo(2);
  }

  @Test
  void previousValuesAreStreamedOrTheWatcherIsCancelledWithAReason() throws Exception {
    member.fill("gone", KEYS, VALUE_BYTES, 0);
    var fragments = watch(member.channel(), on("gone").setPrevKv(true).setFragment(true));
    var part = watch(member.channel(), on("gone").setPrevKv(true).setRangeEnd(key("gone", 250)));
    var all = watch(member.channel(), on("gone").setPrevKv(true));
    long revision = member.kv().deleteRange(delete("gone").build()).getHeader().getRevision();

    WatchResponse cancelled = all.read();
    assertThat(cancelled.getCanceled()).isTrue();
    assertThat(cancelled.getCancelReason()).contains("800 events of revision " + revision);
    assertThat(cancelled.getCompactRevision()).isEqualTo(revision + 1);
    WatchResponse whole = part.read();
    assertThat(whole.getEventsCount()).isEqualTo(250);
    assertThat(whole.getEvents(249).getPrevKv().getValue().size()).isEqualTo(VALUE_BYTES);
    assertThat(readFragments(fragments, "gone")).isEqualTo(KEYS);

    member.fill("gone", 1, 1, 0);
    assertThat(part.read().getEvents(0).getKv().getModRevision()).isEqualTo(revision + 1);
    assertThat(fragments.read().getEvents(0).getKv().getModRevision()).isEqualTo(revision + 1);
    List.of(fragments, part, all).forEach(call -> call.cancel("done", null));
  }

  @Test
  void aWatcherCatchesUpOnManyDeletesOfLargeValues() throws Exception {
    long start = member.fill("each", KEYS, VALUE_BYTES, 0) + 1;
    for (int i = 0; i < KEYS; i += 10) {
      member.kv().deleteRange(delete("each").setRangeEnd(key("each", i + 10)).build());
    }
    var call = watch(member.channel(), on("each").setPrevKv(true).setStartRevision(start));
    long bytes = 0;
    while (bytes < (long) KEYS * VALUE_BYTES) {
      WatchResponse response = call.read();
      assertThat(response.getEventsCount()).isPositive();
      for (var event : response.getEventsList()) {
        bytes += event.getPrevKv().getValue().size();
      }
    }
    call.cancel("done", null);
  }

  @Test
  void aLargeEventReachesMoreStreamsThanThereAreBuffersFor() throws Exception {
    List<BlockingClientCall<WatchRequest, WatchResponse>> calls = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      calls.add(watch(member.channel(), on("fan")));
    }
    member.fill("fan", 1, 1_400_000, 0);
    List<Integer> sizes =
        calls.stream()
            .map(call ->
                CompletableFuture.supplyAsync(() -> valueSize(call), Thread::startVirtualThread))
            .toList()
            .stream()
            .map(CompletableFuture::join)
            .toList();
    assertThat(sizes).containsOnly(1_400_000);
  }

  private static int valueSize(BlockingClientCall<WatchRequest, WatchResponse> call) {
    try {
      return call.read().getEvents(0).getKv().getValue().size();
    } catch (InterruptedException | StatusException e) {
      throw new IllegalStateException(e);
    } finally {
      call.cancel("done", null);
    }
  }
}
