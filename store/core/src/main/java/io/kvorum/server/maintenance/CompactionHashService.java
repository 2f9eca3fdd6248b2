package io.kvorum.server.maintenance;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.internal.PeerCompactionGrpc;
import java.util.Optional;

/** Gives the leader the hashes that this member took during its recent compactions. */
public final class CompactionHashService extends PeerCompactionGrpc.PeerCompactionImplBase {
  private final ContentHash hashes;

  public CompactionHashService(ContentHash hashes) {
    this.hashes = hashes;
  }

  @Override
  public void hash(HashKVRequest request, StreamObserver<HashKVResponse> observer) {
    Optional<HashKVResponse> kept = hashes.kept(request.getRevision());
    if (kept.isEmpty()) {
      observer.onError(
          Status.NOT_FOUND
              .withDescription("the member has not finished this compaction since its start")
              .asRuntimeException());
      return;
    }
    observer.onNext(kept.get());
    observer.onCompleted();
  }
}
