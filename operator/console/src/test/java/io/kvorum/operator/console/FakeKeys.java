package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A fake member that serves range requests and counts them. */
final class FakeKeys extends KVGrpc.KVImplBase implements AutoCloseable {
  final AtomicInteger reads = new AtomicInteger();
  private final TreeMap<String, ByteString> pairs = new TreeMap<>();
  private final Server server;

  FakeKeys() throws IOException {
    server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(this)
            .build()
            .start();
  }

  FakeKeys with(String key, ByteString value) {
    pairs.put(key, value);
    return this;
  }

  Endpoint endpoint() {
    return new Endpoint("kv-0", "http://127.0.0.1:" + server.getPort());
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
    reads.incrementAndGet();
    RangeResponse.Builder found = RangeResponse.newBuilder();
    found.getHeaderBuilder().setRevision(9);
    String from = request.getKey().toStringUtf8();
    pairs.tailMap(from).entrySet().stream()
        .filter(pair -> !request.getRangeEnd().isEmpty() || pair.getKey().equals(from))
        .filter(pair -> within(pair.getKey(), request.getRangeEnd()))
        .limit(request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit())
        .forEach(pair ->
            found.addKvs(
                KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8(pair.getKey()))
                    .setValue(request.getKeysOnly() ? ByteString.EMPTY : pair.getValue())
                    .setVersion(1)
                    .setLease(255)
                    .setCreateRevision(9)
                    .setModRevision(9)));
    answer.onNext(found.build());
    answer.onCompleted();
  }

  private static boolean within(String key, ByteString end) {
    return end.isEmpty() || end.equals(KeyValues.ALL) || key.compareTo(end.toStringUtf8()) < 0;
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
