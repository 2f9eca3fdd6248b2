package io.kvorum.server.front;

import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;

/** Answers every range request with the count 1. */
final class OneKey extends KVGrpc.KVImplBase {
  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
    answer.onNext(RangeResponse.newBuilder().setCount(1).build());
    answer.onCompleted();
  }
}
