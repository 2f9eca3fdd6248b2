package io.kvorum.operator.shared.grpc;

import io.grpc.StatusRuntimeException;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import java.util.Optional;

/** Reads the quota of a member whose configuration is not known. */
public final class StoreQuota {
  private StoreQuota() {}

  /** Returns the quota in bytes, or nothing if the member has none or does not respond. */
  public static Optional<Long> of(GrpcStoreAdmin store, Endpoint member) {
    try {
      long bytes =
          store
              .call(
                  member,
                  MaintenanceGrpc::newBlockingStub,
                  stub -> stub.status(StatusRequest.getDefaultInstance()))
              .getDbSizeQuota();
      return bytes > 0 ? Optional.of(bytes) : Optional.empty();
    } catch (StatusRuntimeException unreachable) {
      return Optional.empty();
    }
  }
}
