package io.kvorum.server.apply;

import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.protocol.etcdserverpb.LeaseCheckpointRequest;
import io.kvorum.protocol.etcdserverpb.LeaseCheckpointResponse;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantResponse;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeResponse;
import io.kvorum.protocol.internal.ExpiredLeases;
import io.kvorum.protocol.internal.LeaseExpiries;
import java.util.List;

/** Grants, revocations and checkpoints of leases. */
final class LeaseApplier {
  private final Writes writes;
  private final LeaseState leases;
  private final ApplyMeter meter;
  private final List<ChangeListener> listeners;

  LeaseApplier(Writes writes, LeaseState leases, ApplyMeter meter, List<ChangeListener> listeners) {
    this.listeners = listeners;
    this.writes = writes;
    this.leases = leases;
    this.meter = meter;
  }

  Result grant(LeaseGrantRequest request, String user, boolean heard) {
    EtcdError refusal = leases.grant(request, user);
    if (refusal != null) {
      return new Result.Refusal(refusal);
    }
    return heard
        ? new Result.Answer(
            LeaseGrantResponse.newBuilder().setHeader(KeyApplier.header(writes.revision())).setID(request.getID()).setTTL(request.getTTL()).build())
        : Result.UNHEARD;
  }

  /** Deletes all attached keys, by key, in one revision. */
  Result revoke(LeaseRevokeRequest request, boolean expired, boolean heard) {
    if (!leases.contains(request.getID())) {
      return new Result.Refusal(EtcdError.LEASE_NOT_FOUND);
    }
    end(request.getID(), expired, heard);
    return heard ? new Result.Answer(LeaseRevokeResponse.newBuilder().setHeader(KeyApplier.header(writes.revision())).build()) : Result.UNHEARD;
  }

  Result expire(LeaseExpiries request, boolean heard) {
    ExpiredLeases.Builder expired = ExpiredLeases.newBuilder();
    for (long id : request.getIdsList()) {
      if (leases.contains(id)) {
        end(id, true, heard);
        expired.addIds(id).addRevisions(writes.revision());
      }
    }
    return heard ? new Result.Answer(expired.build()) : Result.UNHEARD;
  }

  private void end(long id, boolean expired, boolean heard) {
    WriteTxn txn = writes.begin();
    List<byte[]> keys = leases.keysOf(id);
    for (byte[] key : keys) {
      txn.deleteRange(key, new byte[0]);
      meter.deletion();
    }
    meter.txn(keys.size());
    writes.end(txn);
    leases.revoked(id);
    if (expired && !keys.isEmpty()) {
      leases.expiredAt(writes.revision());
    }
    if (heard) {
      listeners.forEach(listener -> listener.revoked(id, keys));
    }
  }

  Result checkpoint(LeaseCheckpointRequest request, boolean heard) {
    leases.checkpoint(request);
    return heard ? new Result.Answer(LeaseCheckpointResponse.newBuilder().setHeader(KeyApplier.header(writes.revision())).build()) : Result.UNHEARD;
  }
}
