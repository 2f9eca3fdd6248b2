package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthStatusRequest;
import io.kvorum.protocol.etcdserverpb.AuthStatusResponse;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import java.util.Optional;

/**
 * Reads the auth status without writing to the Raft log of an idle cluster.
 *
 * <p>As in etcd, each AuthStatus call is a log entry. So the response is kept for as long as that
 * entry is the newest one. A cluster should have one such reader, because two would keep waking
 * each other. Not safe for several threads.
 */
final class AuthStatusCache {
  private final GrpcStoreAdmin store;
  private Optional<Cached> cached = Optional.empty();

  private record Cached(long clusterId, long index, AuthStatusResponse response) {}

  AuthStatusCache(GrpcStoreAdmin store) {
    this.store = store;
  }

  AuthStatusResponse read(Endpoint member) {
    // After this linearizable read, the member has applied every acknowledged write.
    store.members(member);
    StatusResponse status =
        store.call(
            member,
            MaintenanceGrpc::newBlockingStub,
            stub -> stub.status(StatusRequest.getDefaultInstance()));
    long clusterId = status.getHeader().getClusterId();
    long applied = status.getRaftAppliedIndex();
    if (cached.filter(last -> last.clusterId() == clusterId && last.index() == applied).isEmpty()) {
      AuthStatusResponse response =
          store.call(
              member,
              AuthGrpc::newBlockingStub,
              stub -> stub.authStatus(AuthStatusRequest.getDefaultInstance()));
      cached = Optional.of(new Cached(clusterId, applied + 1, response));
    }
    return cached.orElseThrow().response();
  }
}
