package io.kvorum.server.offline;

import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.apply.LogRequests;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** What an entry of the log would be in etcd's. */
final class EtcdRequests {
  private EtcdRequests() {}

  static Optional<LogRequest> parse(byte[] data) {
    try {
      return Optional.of(LogRequests.parse(data));
    } catch (IOException unknown) {
      return Optional.empty();
    }
  }

  /**
   * The requests, encoded as etcdserverpb.InternalRaftRequest with our own fields beside: the entry itself, or, for a lease that was granted together with its key,
   * the grant and behind it the put, or a revocation for each of several expired leases.
   * Whether an entry was refused when it was applied, it does not tell; where such a pair was, in etcd the half that was allowed would stay.
   *
   * @param data of a committed entry that carries a request
   */
  static List<byte[]> of(byte[] data) {
    // An entry that cannot be parsed is shown as it is.
    LogRequest request = parse(data).orElse(LogRequest.getDefaultInstance());
    if (request.hasLeaseExpiries()) {
      LogRequest.Builder one = LogRequest.newBuilder().setHeader(request.getHeader());
      return request.getLeaseExpiries().getIdsList().stream().map(id -> one.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id)).build().toByteArray()).toList();
    }
    if (!request.hasPutWithLease()) {
      return List.of(data);
    }
    LogRequest.Builder grant = LogRequest.newBuilder().setHeader(request.getHeader()).setLeaseGrant(request.getPutWithLease().getGrant());
    LogRequest.Builder put = LogRequest.newBuilder().setHeader(request.getHeader()).setPut(request.getPutWithLease().getPut());
    return List.of(grant.build().toByteArray(), put.build().toByteArray());
  }
}
