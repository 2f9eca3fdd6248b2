package io.kvorum.server.lease;

import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.v1.Holding;
import io.kvorum.server.apply.PutCost;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.ForwardingProposals;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Resource;
import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * Refuses, before they are proposed, the grants of a client that has its share of the leases, and
 * further keys for a full lease. All writes wait while a revocation deletes a lease's keys.
 * Requests that are already in progress can exceed both limits.
 */
public final class LeaseShares extends ForwardingProposals {
  private final Lessor lessor;
  private final LeaseOwners owners;
  private final Ledger ledger;
  private final LongSupplier keysMax;

  public LeaseShares(Proposals log, Lessor lessor, LongSupplier keysMax) {
    super(log);
    this.lessor = lessor;
    this.owners = lessor.owners();
    this.ledger = owners.ledger();
    this.keysMax = keysMax;
    ledger.report(
        Resource.LEASE_KEYS,
        () ->
            owners.mostKeys().entrySet().stream()
                .map(most -> holding(most.getKey(), most.getValue())));
  }

  private Holding holding(Account owner, int keys) {
    return Resource.LEASE_KEYS
        .holding(keys, keysMax.getAsLong(), owner.refused(Resource.LEASE_KEYS))
        .setClient(owner.client().toProto())
        .build();
  }

  @Override
  public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    if (request.hasLeaseGrant() || request.hasPutWithLease()) {
      grant(request, completion);
      return;
    }
    Status refusal = ledger.isEnforced() ? roomForKeys(request) : Status.OK;
    if (refusal.isOk()) {
      log.propose(request, completion);
    } else {
      completion.failed(refusal.asRuntimeException());
    }
  }

  private <T> void grant(LogRequest.Builder request, Completion<T> completion) {
    Account client = ledger.current();
    if (ledger.isEnforced() && !owners.leases().admits(client, 1)) {
      completion.failed(owners.leases().refusal(client).asRuntimeException());
      return;
    }
    long id =
        (request.hasLeaseGrant() ? request.getLeaseGrant() : request.getPutWithLease().getGrant())
            .getID();
    log.propose(
        request,
        completion.mapped(response -> {
          Lease lease = lessor.find(id);
          if (lease != null) {
            owners.assign(lease, client);
          }
          return response;
        }));
  }

  private Status roomForKeys(LogRequest.Builder request) {
    for (PutRequest put : PutCost.puts(request)) {
      Lease lease = put.getLease() == 0 ? null : lessor.find(put.getLease());
      if (lease != null && lease.keyCount() >= keysMax.getAsLong()) {
        byte[] key = put.getKey().toByteArray();
        if (!Arrays.equals(lease.keyAtOrAfter(key), key)) {
          lease.owner.countRefusal(Resource.LEASE_KEYS);
          String user = request.getHeader().getUsername();
          // A caller without a user must not learn the name of one.
          Client caller = new Client(user, lease.owner.client().address());
          return Resource.LEASE_KEYS.exceeded(caller.describe(), keysMax.getAsLong());
        }
      }
    }
    return Status.OK;
  }
}
