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

  /** The last owner that a grant has made the largest one. */
  private volatile Account largest;

  /** The capacity is the number of leases that fit into the heap at the moment. */
  public LeaseOwners(Ledger ledger, LongSupplier capacity) {
    this.ledger = ledger;
    this.largest = ledger.nobody();
    this.leases = ledger.pool(Resource.LEASES, () -> poolCapacity(capacity.getAsLong()));
    this.renewals = ledger.pool(Resource.RENEWALS, KeepAliveStream.PIPELINED_MAX);
  }

  /**
   * With shares, the leases get half of the room, so that grants are refused well before puts. An
   * owner may have more than a full share from before the shares, or from before the index grew.
   * That excess comes out of the other half, because it would leave nothing for other clients.
   */
  private long poolCapacity(long fitting) {
    if (!ledger.isEnforced()) {
      return fitting;
    }
    long half = fitting / 2;
    return half + Math.clamp(largest.held(Resource.LEASES) - Pool.share(half, 0), 0, half);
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
    // All leases of a user share one copy of the name.
    lease.user = owner.client().user();
    charge(lease, owner);
  }

  private void charge(Lease lease, Account owner) {
    lease.owner = owner;
    leases.take(owner, 1);
    if (owner.held(Resource.LEASES) > largest.held(Resource.LEASES)) {
      largest = owner;
    }
  }

  /** Gives a lease without a user to the client that was granted it. Raft thread only. */
  void assign(Lease lease, Account owner) {
    if (lease.owner == ledger.nobody()) {
      leases.release(lease.owner, 1);
      charge(lease, owner);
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
