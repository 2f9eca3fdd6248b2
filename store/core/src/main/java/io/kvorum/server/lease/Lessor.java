package io.kvorum.server.lease;

import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.etcdserverpb.LeaseCheckpoint;
import io.kvorum.protocol.etcdserverpb.LeaseCheckpointRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredLease;
import io.kvorum.raft.ProposalGuard;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.apply.LeaseState;
import io.kvorum.server.metrics.Histogram;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.Ledger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The leases of this member: the replicated facts, changed by the raft thread through {@link LeaseState}, and, while this member is the primary lessor, their
 * deadlines.
 *
 * <p>A member becomes primary when it leads <em>and</em> {@link #promote} was called for that term, which happens once it has applied an entry of its own
 * term; then each lease starts again with its full TTL, or what was left at its last checkpoint, plus an extension. It stops being primary the moment the raft
 * thread reports any other term or role. Time never decides anything in the replicated state.
 */
public final class Lessor implements LeaseState, MetricSource {
  /** Largest TTL that can be granted, seconds. */
  public static final long MAX_TTL_SECONDS = 9_000_000_000L;

  /** Of the histogram of TTLs: up to three months. */
  private static final int TTL_BOUNDS = 24;

  private final LeaseTable leases;

  /** Only the Raft thread uses it. */
  private SortedLeases byId = new SortedLeases();

  /** Granted while this member leads, to be taken up by the keeper at its next check. */
  private final Queue<Lease> granted = new ConcurrentLinkedQueue<>();

  private final ExpiredRevisions expiries = new ExpiredRevisions();
  private final LongAdder grants = new LongAdder();
  private final LongAdder revocations = new LongAdder();
  private final Histogram ttls = Histogram.ofAmounts(1, TTL_BOUNDS);
  private final LeaseClock clock;
  private final LeaseOwners owners;
  private volatile long leadTerm;
  private volatile long primaryTerm;
  private volatile boolean suspended;

  /** Until then the former leader may still answer renewals from memory. */
  private volatile long extensionEnds;

  private volatile Runnable leadershipListener = () -> {};

  /** @param nanoClock monotonic nanoseconds; steps of the wall clock must not show in it */
  public Lessor(LongSupplier nanoClock) {
    this(nanoClock, new LeaseOwners(new Ledger(), () -> Long.MAX_VALUE));
  }

  public Lessor(LongSupplier nanoClock, LeaseOwners owners) {
    this.owners = owners;
    this.leases = new LeaseTable(nanoClock.getAsLong());
    this.clock = new LeaseClock(nanoClock);
  }

  LeaseOwners owners() {
    return owners;
  }

  LeaseClock clock() {
    return clock;
  }

  /** The time of deadlines; see {@link LeaseClock}. */
  long now() {
    return clock.now();
  }

  /** Runs on the raft thread or the peer port after each change of role or term. Must not block. */
  void onLeadership(Runnable listener) {
    leadershipListener = listener;
  }

  @Override
  public ProposalGuard proposalGuard() {
    return new LeaseReuseGuard(this);
  }

  @Override
  public boolean contains(long id) {
    return leases.get(id) != null;
  }

  @Override
  public EtcdError grant(LeaseGrantRequest request) {
    return grant(request, "");
  }

  @Override
  public EtcdError grant(LeaseGrantRequest request, String user) {
    if (request.getTTL() > MAX_TTL_SECONDS) {
      return EtcdError.LEASE_TTL_TOO_LARGE;
    }
    if (contains(request.getID())) {
      return EtcdError.LEASE_ALREADY_EXISTS;
    }
    Lease lease = new Lease(request.getID(), request.getTTL(), 0);
    long now = now();
    lease.start(now, Lease.deadlineAfter(now, lease.ttlSeconds()));
    add(lease, user);
    grants.increment();
    ttls.record(lease.ttlSeconds());
    if (leadTerm != 0) {
      granted.add(lease);
    }
    return null;
  }

  private void add(Lease lease, String user) {
    owners.added(lease, user);
    leases.add(lease);
    byId.add(lease);
  }

  /** Any thread. */
  @Override
  public byte[] keyAtOrAfter(long id, byte[] from) {
    Lease lease = leases.get(id);
    return lease == null ? null : lease.keyAtOrAfter(from);
  }

  @Override
  public List<byte[]> keysOf(long id) {
    Lease lease = leases.get(id);
    return lease == null ? List.of() : lease.keys();
  }

  /** How many keys a revocation would delete; 0 for an unknown lease. Any thread. */
  public long keyCount(long id) {
    Lease lease = leases.get(id);
    return lease == null ? 0 : lease.keyCount();
  }

  @Override
  public void revoked(long id) {
    Lease lease = leases.remove(id);
    if (lease != null) {
      revocations.increment();
      owners.removed(lease);
      lease.end();
      byId.revoked();
    }
  }

  @Override
  public void expiredAt(long revision) {
    expiries.add(revision);
  }

  ExpiredRevisions expiries() {
    return expiries;
  }

  @Override
  public void checkpoint(LeaseCheckpointRequest request) {
    for (LeaseCheckpoint checkpoint : request.getCheckpointsList()) {
      Lease lease = leases.get(checkpoint.getID());
      if (lease != null) {
        lease.remainingSeconds(checkpoint.getRemainingTTL());
      }
    }
  }

  @Override
  public void suspend(boolean suspend) {
    if (suspend == suspended) {
      return;
    }
    if (suspend) {
      expiries.clear();
      leases.stream().forEach(lease -> lease.remainingSeconds(0));
    } else {
      // The deadlines have passed meanwhile, so nothing is renewed or revoked before the keeper has started them again.
      primaryTerm = 0;
    }
    suspended = suspend;
    leadershipListener.run();
  }

  /** Whether leases do not expire, because the cluster is a standby. */
  boolean suspended() {
    return suspended;
  }

  /** Returns the granted TTL in seconds, or 0 for an unknown lease. Any thread. */
  public long ttl(long id) {
    Lease lease = leases.get(id);
    return lease == null ? 0 : lease.ttlSeconds();
  }

  /** Returns the granted TTL of each lease in seconds, by id. Any thread. */
  public Map<Long, Long> ttls() {
    Map<Long, Long> ttls = new HashMap<>();
    leases.stream().forEach(lease -> ttls.put(lease.id(), lease.ttlSeconds()));
    return ttls;
  }

  @Override
  public void changed(Change change) {
    if (change.previousLease() != 0 && change.previousLease() != change.lease()) {
      Lease before = leases.get(change.previousLease());
      if (before != null) {
        before.detach(change.key());
      }
    }
    if (!change.delete() && change.lease() != 0) {
      attach(change.key(), change.lease());
    }
  }

  private void attach(byte[] key, long id) {
    Lease lease = leases.get(id);
    if (lease != null) {
      lease.attach(key);
      owners.attached(lease);
    }
  }

  @Override
  public void rebuildAttachments(MvccStore store) {
    leases.stream().forEach(Lease::detachAll);
    store.forEachLeased(this::attach);
  }

  @Override
  public void save(MachineState.Builder checkpoint) {
    checkpoint.clearLeases();
    byId.stream()
        .forEach(
            lease ->
                checkpoint.addLeases(
                    StoredLease.newBuilder().setId(lease.id()).setTtl(lease.ttlSeconds()).setRemainingTtl(lease.remainingSeconds()).setUser(lease.user)));
  }

  @Override
  public byte[] serializeWith(MachineState others) {
    return byId.serializeAfter(others);
  }

  @Override
  public void restore(MachineState checkpoint) {
    List<Lease> before = all();
    before.forEach(owners::removed);
    leases.clear();
    byId = new SortedLeases();
    granted.clear();
    expiries.clear();
    for (StoredLease stored : checkpoint.getLeasesList()) {
      add(new Lease(stored.getId(), stored.getTtl(), stored.getRemainingTtl()), stored.getUser());
    }
    before.forEach(Lease::abandon);
  }

  @Override
  public void leadershipChanged(RaftStatus status) {
    long term = status.isLeader() ? status.term() : 0;
    if (term != leadTerm) {
      boolean led = leadTerm != 0;
      leadTerm = term;
      granted.clear();
      if (led) {
        leases.stream().forEach(Lease::abandon);
      }
    }
    leadershipListener.run();
  }

  @Override
  public void collect(MetricsText out) {
    out.counter("etcd_debugging_lease_granted_total", "The total number of granted leases.", grants.sum())
        .counter("etcd_debugging_lease_revoked_total", "The total number of revoked leases.", revocations.sum())
        .histogram("etcd_debugging_lease_ttl_total", "Bucketed histogram of lease TTLs.", ttls)
        .gauge("kvorum_leases", "Number of leases that exist.", leases.size());
  }

  /** The term in which this member leads, 0 when it does not. */
  long leadTerm() {
    return leadTerm;
  }

  /** Whether this member decides about the lives of leases. */
  boolean primary() {
    long term = leadTerm;
    return term != 0 && primaryTerm == term;
  }

  /** The number of leases. */
  public int size() {
    return leases.size();
  }

  Lease find(long id) {
    return leases.get(id);
  }

  /** Gives the lease its full TTL again, without taking back the extension that covers the former leader's last renewals. False if it has expired. */
  boolean renew(Lease lease) {
    long now = now();
    return lease.renew(now, now < extensionEnds);
  }

  List<Lease> all() {
    return leases.stream().toList();
  }

  /** Forgets which leases were granted so far: the caller looks after all of them. */
  void forgetGranted() {
    granted.clear();
  }

  /** Takes the next lease that was granted since this member leads, or null. */
  Lease nextGranted() {
    return granted.poll();
  }

  /**
   * Starts the clock of every lease, for a term in which this member leads and has applied an entry of its own. One thread at a time.
   *
   * @param extensionMillis added to each deadline: clients could not renew while there was no leader
   */
  void promote(long term, long extensionMillis) {
    long now = now();
    long from = now + TimeUnit.MILLISECONDS.toNanos(extensionMillis);
    extensionEnds = from;
    for (Lease lease : all()) {
      long left = lease.remainingSeconds() > 0 ? lease.remainingSeconds() : lease.ttlSeconds();
      lease.start(now, Lease.deadlineAfter(from, left));
    }
    if (leadTerm == term) {
      primaryTerm = term;
    }
  }
}
