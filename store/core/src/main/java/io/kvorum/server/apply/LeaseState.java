package io.kvorum.server.apply;

import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.etcdserverpb.LeaseCheckpointRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.ProposalGuard;
import java.util.List;

/** The replicated leases, as apply sees them. */
public interface LeaseState extends MachinePart, LeaseKeys {
  boolean contains(long id);

  /** Adds a lease (the id is already chosen, the TTL already raised to the minimum). Returns null, or the refusal. */
  EtcdError grant(LeaseGrantRequest request);

  /** As {@link #grant(LeaseGrantRequest)}, and records the user who asked; empty without authentication. */
  default EtcdError grant(LeaseGrantRequest request, String user) {
    return grant(request);
  }

  /** Keys attached to a lease, in key order; empty when unknown. */
  List<byte[]> keysOf(long id);

  /** Forgets a lease whose keys were just deleted. */
  void revoked(long id);

  /** Notes that this revision deleted the keys of expired leases. */
  default void expiredAt(long revision) {}

  void checkpoint(LeaseCheckpointRequest request);

  /** Attaches and detaches according to one applied change. */
  void changed(Change change);

  /** Stops the expiry of all leases, or lets each start again with its full TTL. On a standby, the source decides when a lease ends. */
  default void suspend(boolean suspended) {}

  /** The serialized state of a checkpoint: the other parts' state and what {@link #save} adds to it. */
  default byte[] serializeWith(MachineState others) {
    MachineState.Builder whole = others.toBuilder();
    save(whole);
    return whole.build().toByteArray();
  }

  /** Rebuilds all attachments from the store after {@link #restore}. */
  void rebuildAttachments(MvccStore store);

  /** Returns a guard that keeps the leader's decisions about a lease from reaching a later lease with the same id. */
  default ProposalGuard proposalGuard() {
    return ProposalGuard.NONE;
  }
}
