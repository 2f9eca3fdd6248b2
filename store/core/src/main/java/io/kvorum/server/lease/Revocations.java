package io.kvorum.server.lease;

import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.internal.ExpiredLeases;
import io.kvorum.protocol.internal.LeaseExpiries;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.RoundRobin;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/** Ends leases whose deadline has passed, through the log. Belongs to the executor's one thread. */
final class Revocations {
  /** No revocation is proposed while those in flight delete this many keys, because other writes wait behind them. A lease counts as at least one key. */
  static final int KEYS_IN_FLIGHT = 512;

  /** One entry takes leases until they have this many keys. A few entries are in flight, so that the log and apply overlap. */
  static final int KEYS_PER_ENTRY = KEYS_IN_FLIGHT / 4;

  /** When a revocation that failed is proposed again. */
  static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Lessor lessor;
  private final Proposals proposals;
  private final Executor executor;
  private final BooleanSupplier batching;
  private final LeaseTimes deadlines = new LeaseTimes(Lease::deadline);

  /** Leases that have expired and wait for their turn. Owners take turns, so that a pile of leaked leases does not keep a dead lock holder's key alive. */
  private final RoundRobin<Account, Lease> overdue = new RoundRobin<>();

  private final LongAdder expired = new LongAdder();
  private long keysInFlight;
  private boolean pumping;

  /** The term whose deadlines are kept here. A revocation is appended in this term or not at all. */
  private long term;

  Revocations(Lessor lessor, Proposals proposals, Executor executor, BooleanSupplier batching) {
    this.batching = batching;
    this.lessor = lessor;
    this.proposals = proposals;
    this.executor = executor;
  }

  /** Forgets everything for a new term; answers of earlier proposals no longer count. */
  void begin(long newTerm) {
    deadlines.clear();
    overdue.clear();
    keysInFlight = 0;
    term = newTerm;
  }

  void keep(Lease lease) {
    deadlines.add(lease);
  }

  void forgetGone() {
    deadlines.forgetGone(lessor.size());
  }

  /** Leases whose deadline is looked after, and some that are gone. */
  int tracked() {
    return deadlines.size();
  }

  /** Leases that were ended because their time was over, since the start. Any thread. */
  long expired() {
    return expired.sum();
  }

  /** Whether {@link #check} would find a lease whose deadline has passed. */
  boolean anyDue() {
    return deadlines.anyDue(lessor.now());
  }

  /** Takes up what is due, as far as there is room. */
  void check() {
    long now = lessor.now();
    for (Lease lease : deadlines.due(now, Integer.MAX_VALUE)) {
      if (lease.expire(now)) {
        overdue.add(lease.owner, lease);
      } else {
        deadlines.add(lease);
      }
    }
    pump();
  }

  /** Not re-entered when a proposal completes at once: the loop that is under way takes the next. */
  private void pump() {
    if (pumping) {
      return;
    }
    pumping = true;
    while (keysInFlight < KEYS_IN_FLIGHT && !overdue.isEmpty()) {
      revokeNext();
    }
    pumping = false;
  }

  private void revokeNext() {
    int keysMax = batching.getAsBoolean() ? KEYS_PER_ENTRY : 1;
    List<Lease> leases = new ArrayList<>();
    int keys = 0;
    while (keys < keysMax && !overdue.isEmpty()) {
      Lease lease = overdue.remove();
      if (!lease.gone()) {
        leases.add(lease);
        keys += Math.max(1, lease.keyCount());
      }
    }
    if (!leases.isEmpty()) {
      revoke(leases, keys);
    }
  }

  private void revoke(List<Lease> leases, int keys) {
    keysInFlight += keys;
    long asked = term;
    LogRequest.Builder request = LogRequest.newBuilder();
    if (leases.size() == 1) {
      request.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leases.getFirst().id()));
    } else {
      request.setLeaseExpiries(LeaseExpiries.newBuilder().addAllIds(leases.stream().map(Lease::id).toList()));
    }
    proposals.proposeAsLeader(
        term,
        request,
        Completion.of(
            answer -> {
              expired.add(answer instanceof ExpiredLeases several ? several.getIdsCount() : 1);
              executor.execute(() -> ended(asked, leases, keys));
            },
            _ -> executor.execute(() -> ended(asked, leases, keys))));
  }

  private void ended(long asked, List<Lease> leases, int keys) {
    if (asked != term) {
      return;
    }
    keysInFlight -= keys;
    for (Lease lease : leases) {
      if (!lease.gone()) {
        deadlines.add(lease, lessor.now() + RETRY_NANOS);
      }
    }
    if (lessor.leadTerm() == term) {
      pump();
    }
  }
}
