package io.kvorum.server.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RangeStreamResponse;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.front.LocalPort;
import io.kvorum.server.share.HeapBudget;
import io.kvorum.server.share.Ledger;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OpenCallLimiterTest {
  private final List<Status> ended = new ArrayList<>();

  private ClientCall<RangeRequest, RangeStreamResponse> openStream(LocalPort port) {
    var call = port.channel().newCall(KVGrpc.getRangeStreamMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.add(status);
          }
        },
        new Metadata());
    return call;
  }

  @Test
  void streamsLeaveRoomForOtherRequestsAndGiveTheirPlacesBack() throws IOException {
    KVGrpc.KVImplBase service =
        new KVGrpc.KVImplBase() {
          @Override
          public void range(RangeRequest request, StreamObserver<RangeResponse> response) {
            response.onNext(RangeResponse.newBuilder().setCount(1).build());
            response.onCompleted();
          }
        };
    try (LocalPort port = new LocalPort("open-calls")) {
      OpenCallLimiter open = new OpenCallLimiter(new Ledger(), 4);
      port.start(List.of(service.bindService()), List.of(open.streams(), open.calls()), null);
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(port.channel());
      var first = openStream(port);
      for (int i = 0; i < 3; i++) {
        openStream(port);
      }
      assertThat(ended).extracting(Status::getCode).containsExactly(Status.Code.RESOURCE_EXHAUSTED);
      for (int i = 0; i < 10; i++) {
        assertThat(kv.range(RangeRequest.getDefaultInstance()).getCount()).isEqualTo(1);
      }

      first.cancel("done", null);
      ended.clear();
      openStream(port);
      assertThat(ended).isEmpty();

      port.channel()
          .newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT)
          .start(new ClientCall.Listener<>() {}, new Metadata());
      assertThatThrownBy(() -> kv.range(RangeRequest.getDefaultInstance()))
          .hasMessageContaining("too many open calls");
    }
  }

  @Test
  void aHeapOf256MebibytesHoldsAbout12000Streams() throws IOException {
    MemoryShares shares = new MemoryShares(256 << 20);
    Ledger ledger = new Ledger(new HeapBudget(shares.combinedBytes()));
    OpenCallLimiter open = new OpenCallLimiter(ledger, shares.openCalls());
    try (LocalPort port = new LocalPort("open-streams")) {
      port.start(
          List.of(new KVGrpc.KVImplBase() {}.bindService()),
          List.of(open.streams(), open.calls()),
          null);
      for (int streams = 0; streams < 12_288; streams++) {
        openStream(port);
      }
      assertThat(ended).isEmpty();
      openStream(port);
      assertThat(ended).singleElement().asString().contains("too many open calls");
    }
  }
}
