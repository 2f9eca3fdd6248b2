package io.kvorum.server.lease;

import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Counts the leases for their owners. Every member learns the user of a grant from the log. Without
 * authentication, only the member that received the grant knows its client, until it restarts.
 * Thread-safe.
 */
public final class LeaseOwners {
  /** Leases with fewer keys are not reported, so that a report need not look at every lease. */
  private static final int REPORTED_KEYS_MIN = 100;

  private final Ledger ledger;
  private final Pool leases;
  private final Pool renewals;
  private final Set<Lease> withManyKeys = ConcurrentHashMap.newKeySet();

  /** The capacity is the number of leases that fit into the heap at the moment. */
  public LeaseOwners(Ledger ledger, LongSupplier capacity) {
    this.ledger = ledger;
    this.leases = ledger.pool(Resource.LEASES, capacity);
    this.renewals = ledger.pool(Resource.RENEWALS, KeepAliveStream.PIPELINED_MAX);
  }

  Ledger ledger() {
    return ledger;
  }

  Pool leases() {
    return leases;
  }

  Pool renewals() {
    return renewals;
  }

  void added(Lease lease, String user) {
    Account owner = user.isEmpty() ? ledger.nobody() : ledger.account(Client.ofUser(user));
    lease.owner = owner;
    // All leases of a user share one copy of the name.
    lease.user = owner.client().user();
    leases.take(owner, 1);
  }

  /** Gives a lease without a user to the client that was granted it. Raft thread only. */
  void assign(Lease lease, Account owner) {
    if (lease.owner == ledger.nobody()) {
      leases.release(lease.owner, 1);
      lease.owner = owner;
      leases.take(owner, 1);
    }
  }

  void attached(Lease lease) {
    if (lease.keyCount() == REPORTED_KEYS_MIN) {
      withManyKeys.add(lease);
    }
  }

  void removed(Lease lease) {
    leases.release(lease.owner, 1);
    withManyKeys.remove(lease);
  }

  /** Returns the number of keys on each owner's largest lease. */
  Map<Account, Integer> mostKeys() {
    return withManyKeys.stream()
        .collect(Collectors.toMap(lease -> lease.owner, Lease::keyCount, Math::max));
  }
}
