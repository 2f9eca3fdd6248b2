package io.kvorum.server.mirror;

import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.server.standby.RemoteCluster;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Gives the destination of an exact mirror the source's leases, with their ids and TTLs. It runs
 * between two revisions, on the thread that writes them.
 */
final class ExactLeases {
  private final RemoteCluster source;
  private final RemoteCluster destination;
  private final LeaseRenewer renewer;
  private final Set<Long> granted = new HashSet<>();

  ExactLeases(RemoteCluster source, RemoteCluster destination, LeaseRenewer renewer) {
    this.source = source;
    this.destination = destination;
    this.renewer = renewer;
  }

  /** Grants the leases that these events need. */
  void grantFor(List<Event> events) {
    Set<Long> missing =
        events.stream()
            .map(event -> event.getKv().getLease())
            .filter(id -> id != 0 && !granted.contains(id))
            .collect(Collectors.toSet());
    source.ttlsForCopies(missing).forEach(this::grant);
  }

  void revoked(long id) {
    granted.remove(id);
  }

  /**
   * Grants the leases that only the source has, and revokes those that it has lost once their keys
   * are gone.
   */
  void sync() {
    granted.clear();
    granted.addAll(destination.leaseIds());
    source.header();
    Set<Long> theirs = source.leaseIds();
    for (long id : granted.stream().filter(id -> !theirs.contains(id)).toList()) {
      LeaseTimeToLiveResponse lease =
          destination.call(
              LeaseGrpc.getLeaseTimeToLiveMethod(),
              LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
      if (lease.getKeysCount() == 0) {
        tolerate(
            EtcdError.LEASE_NOT_FOUND,
            LeaseGrpc.getLeaseRevokeMethod(),
            LeaseRevokeRequest.newBuilder().setID(id).build());
        granted.remove(id);
      }
    }
    source
        .grantedTtls(theirs.stream().filter(id -> !granted.contains(id)).toList())
        .forEach(this::grant);
  }

  private void grant(long id, long ttlSeconds) {
    tolerate(
        EtcdError.LEASE_ALREADY_EXISTS,
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build());
    granted.add(id);
    renewer.add(id);
  }

  private <Q> void tolerate(EtcdError harmless, MethodDescriptor<Q, ?> method, Q request) {
    try {
      destination.call(method, request);
    } catch (StatusRuntimeException refused) {
      if (!harmless.is(refused.getStatus())) {
        throw refused;
      }
    }
  }
}
