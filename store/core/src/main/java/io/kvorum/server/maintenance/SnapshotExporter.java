package io.kvorum.server.maintenance;

import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.protocol.etcdserverpb.SnapshotResponse;

/** Serves the Snapshot RPC. The response is in etcd's file format, which the core does not know. */
public interface SnapshotExporter {
  /** Starts one stream. The service calls it at once, while gRPC still accepts handlers. */
  void send(ServerCallStreamObserver<SnapshotResponse> observer);
}
