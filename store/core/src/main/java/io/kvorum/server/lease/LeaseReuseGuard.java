package io.kvorum.server.lease;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.ProposalGuard;
import io.kvorum.server.apply.LogRequests;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Predicate;

/**
 * Keeps an expiry or a checkpoint from reaching a later lease with the same id. These entries name
 * only the id, so the leader checks them as it appends them, and all releases apply them alike.
 *
 * <ol>
 *   <li>The entry is dropped if a grant of the id is in the log and not applied yet. Only this term
 *       counts, because {@link LeaseKeeper} decides nothing before the earlier ones are applied.
 *   <li>It is also dropped if the lease that has the id now is not marked for it.
 *   <li>A grant waits while its id is being revoked. Otherwise a client that keeps repeating the
 *       grant could prevent the expiry, which {@link Revocations} retries.
 * </ol>
 */
final class LeaseReuseGuard implements ProposalGuard {
  private final Lessor lessor;

  /** The index of the last grant of each id, in log order. The unapplied entries bound its size. */
  private final SequencedMap<Long, Long> unappliedGrants = new LinkedHashMap<>();

  private long term;

  LeaseReuseGuard(Lessor lessor) {
    this.lessor = lessor;
  }

  @Override
  public boolean delays(byte[] request) {
    long id = grantedId(request);
    Lease lease = id == 0 ? null : lessor.find(id);
    return lease != null && isRevoking(lease);
  }

  @Override
  public void appended(Entry entry, long appliedIndex) {
    if (entry.term() != term) {
      term = entry.term();
      unappliedGrants.clear();
    }
    forgetUpTo(appliedIndex);
    long id = entry.type() == EntryType.NORMAL ? grantedId(entry.data()) : 0;
    if (id != 0) {
      unappliedGrants.putLast(id, entry.index());
    }
  }

  @Override
  public boolean isStale(byte[] decision, long appliedIndex) {
    forgetUpTo(appliedIndex);
    LogRequest request;
    try {
      request = LogRequests.parse(decision);
    } catch (IOException impossible) {
      throw new IllegalStateException("the leader's own request cannot be read", impossible);
    }
    List<Long> expired =
        request.hasLeaseRevoke()
            ? List.of(request.getLeaseRevoke().getID())
            : request.getLeaseExpiries().getIdsList();
    // Taking a checkpoint back shortens no lease.
    return expired.stream().anyMatch(id -> mayBeReused(id, LeaseReuseGuard::isRevoking))
        || request.getLeaseCheckpoint().getCheckpointsList().stream()
            .filter(checkpoint -> checkpoint.getRemainingTTL() > 0)
            .anyMatch(checkpoint -> mayBeReused(checkpoint.getID(), Lease::isCheckpointing));
  }

  private boolean mayBeReused(long id, Predicate<Lease> marked) {
    Lease lease = lessor.find(id);
    return unappliedGrants.containsKey(id) || (lease != null && !marked.test(lease));
  }

  private static boolean isRevoking(Lease lease) {
    return lease.deadline() == Lease.REVOKING;
  }

  private void forgetUpTo(long appliedIndex) {
    while (!unappliedGrants.isEmpty() && unappliedGrants.firstEntry().getValue() <= appliedIndex) {
      unappliedGrants.pollFirstEntry();
    }
  }

  /** Returns 0 unless the request grants a lease. Other requests are not parsed. */
  private static long grantedId(byte[] request) {
    CodedInputStream in = CodedInputStream.newInstance(request);
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        int field = WireFormat.getTagFieldNumber(tag);
        if (field == LogRequest.LEASE_GRANT_FIELD_NUMBER) {
          return LogRequests.parse(request).getLeaseGrant().getID();
        } else if (field == LogRequest.PUT_WITH_LEASE_FIELD_NUMBER) {
          return LogRequests.parse(request).getPutWithLease().getGrant().getID();
        }
        in.skipField(tag);
      }
      return 0;
    } catch (IOException unreadable) {
      // Apply reports such an entry, and grants nothing.
      return 0;
    }
  }
}
