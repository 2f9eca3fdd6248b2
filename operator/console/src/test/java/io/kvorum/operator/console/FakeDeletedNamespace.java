package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.Compare.CompareResult;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Its history has a namespace with a ConfigMap. Each key that is written is deleted at once. */
final class FakeDeletedNamespace extends KVGrpc.KVImplBase {
  static final ByteString KEY = ByteString.copyFromUtf8("/registry/namespaces/shop");

  /** It is encrypted, was updated, and can be read only by its key. */
  static final ByteString SECRET = ByteString.copyFromUtf8("/registry/secrets/shop/s");

  final List<ByteString> written = new CopyOnWriteArrayList<>();

  /** Whether the written keys stay, while the namespace is marked for deletion. */
  volatile boolean terminating;

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> caller) {
    var response = RangeResponse.newBuilder();
    if (request.getKey().equals(SECRET)) {
      ByteString value = ByteString.copyFromUtf8("k8s:enc:aesgcm:v1:key1:text");
      response.addKvsBuilder().setKey(SECRET).setValue(value).setVersion(2).setModRevision(5);
    } else if (request.getRevision() > 0) {
      if (!request.getRangeEnd().isEmpty()) {
        response.addKvs(
            object(ByteString.copyFromUtf8("/registry/configmaps/shop/a"), "ConfigMap", "a"));
      }
      response.addKvs(object(KEY, "Namespace", "shop"));
    } else if (terminating && !written.isEmpty()) {
      response.addKvs(object(KEY, "Namespace", "shop\",\"deletionTimestamp\":\"now"));
    }
    caller.onNext(response.build());
    caller.onCompleted();
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> caller) {
    // An undo compares only with 0, which is the version and the revision of a missing key.
    boolean holds =
        terminating
            || request.getCompareList().stream()
                .allMatch(it -> it.getResult() == CompareResult.EQUAL);
    if (holds) {
      written.add(request.getSuccess(0).getRequestPut().getKey());
    }
    caller.onNext(TxnResponse.newBuilder().setSucceeded(holds).build());
    caller.onCompleted();
  }

  private static KeyValue object(ByteString key, String kind, String uid) {
    String json =
        "{\"apiVersion\":\"v1\",\"kind\":\"%s\",\"metadata\":{\"uid\":\"%s\"}}"
            .formatted(kind, uid);
    return KeyValue.newBuilder()
        .setKey(key)
        .setValue(ByteString.copyFromUtf8(json))
        .setVersion(1)
        .setModRevision(2)
        .build();
  }
}
