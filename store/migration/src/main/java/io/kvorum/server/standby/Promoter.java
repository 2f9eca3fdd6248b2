package io.kvorum.server.standby;

import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.internal.StandbyPromotion;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.server.lease.LeaseService;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Promotes a standby without a loss, on whichever member was asked:
 *
 * <ol>
 *   <li>It waits until this member has the source's revision, and compares the data.
 *   <li>It copies the last users and compaction.
 *   <li>It waits until the source has been without a write for the quiet time, which counts from
 *       the last change, and until {@link LeaseCheck} has cleared every lease.
 *   <li>It renews the leases that are about to expire at the source. The source then stays at its
 *       revision until a mirror takes over.
 *   <li>It copies the last leases, reads the source's revision and users again, and proposes the
 *       promotion at exactly that revision.
 * </ol>
 *
 * <p>Leases may end meanwhile. Any other change of the source ends it with {@code
 * FAILED_PRECONDITION}, and the cluster stays a standby.
 */
final class Promoter {
  private static final Duration POLL_TIME = Duration.ofMillis(20);
  private static final Duration SOURCE_POLL_TIME = Duration.ofMillis(200);
  private static final Duration LEASE_CHECK_TIME = Duration.ofMinutes(2);
  private static final Duration HANDOVER_TIME = Duration.ofSeconds(5);
  private static final int ATTEMPTS_MAX = 10;

  /** How long the standby may be without progress while it catches up. */
  private static final Duration STALL_TIME = Duration.ofSeconds(30);

  private final LocalCluster local;
  private final SourceSession session;
  private final RemoteCluster source;
  private final LeaseService leases;
  private final BooleanSupplier cancelled;

  /** The source's revision when it was last asked. This member has it. */
  private long revision;

  Promoter(
      LocalCluster local, SourceSession session, LeaseService leases, BooleanSupplier cancelled) {
    this.local = local;
    this.session = session;
    this.source = session.source();
    this.leases = leases;
    this.cancelled = cancelled;
  }

  /** Promotes the cluster unless the caller has given up by then. */
  void promote(Duration quietTime, boolean checkLeases) throws IOException, InterruptedException {
    SourceCheck check = SourceCheck.of(local, source);
    check.requireNotBehind();
    check.requireSameIdentity();
    if (source.lagBehindAnother(local.clusterId()).isPresent()) {
      throw new IOException(
          "its source is itself a standby, so the primary's last writes and leases cannot be"
              + " checked; promote the source instead, or point --standby-of at the primary and"
              + " use the action follow of `kvorum standby`");
    }
    revision = check.header().getRevision();
    awaitRevision(revision);
    long quietAt = changedAt() + quietTime.toNanos();
    followExpiries();
    KeyHistory.compare(source, local.history(), revision);
    StateFollower state = new StateFollower(local, session);
    state.syncAuth();
    state.syncCompaction();
    boolean switchover = source.follows(local.clusterId());
    if (checkLeases && !switchover) {
      awaitLeases();
    }
    while (quietAt - System.nanoTime() > 0) {
      pause(Duration.ofNanos(Math.min(quietAt - System.nanoTime(), SOURCE_POLL_TIME.toNanos())));
      followExpiries();
    }
    for (int attempt = 1; !handOver(state, switchover); attempt++) {
      if (attempt == ATTEMPTS_MAX) {
        throw stillChanging("its leases keep being revoked");
      }
    }
  }

  private void awaitLeases() throws IOException, InterruptedException {
    LeaseCheck check = new LeaseCheck(local.lessor(), source, leases);
    long began = System.nanoTime();
    for (Set<Long> open = check.poll(); !open.isEmpty(); open = check.poll()) {
      if (System.nanoTime() - began > LEASE_CHECK_TIME.toNanos()) {
        throw new IOException(
            "the clients of %d leases, such as %016x, may still use the source; try again when they have renewed them through the standby, or block the source's port and pass --skip-lease-check"
                .formatted(open.size(), open.iterator().next()));
      }
      // The source gets at most 5,000 questions a second.
      pause(SOURCE_POLL_TIME.multipliedBy(1 + open.size() / 1_000));
      followExpiries();
    }
  }

  /** Returns false if a lease has ended at the last moment. */
  private boolean handOver(StateFollower state, boolean switchover)
      throws IOException, InterruptedException {
    if (!switchover) {
      postponeExpiries();
    }
    followExpiries();
    state.syncLeases();
    if (!source.authStatus().equals(local.authStatus())) {
      throw stillChanging("its users or roles have changed");
    }
    if (source.header().getRevision() != revision) {
      return false;
    }
    session.confirm();
    requireWanted();
    local.propose(
        StandbyRequest.newBuilder()
            .setPromote(StandbyPromotion.newBuilder().setRevision(revision)));
    return true;
  }

  private void postponeExpiries() {
    long began = System.nanoTime();
    List<LeaseTimeToLiveResponse> all =
        source.timesToLive(
            local.lessor().ttls().keySet().stream()
                .filter(id -> local.lessor().keyCount(id) > 0)
                .toList());
    // The remaining steps, and the mirror's first round, each take about as long as these
    // questions.
    long seconds = HANDOVER_TIME.plusNanos(3 * (System.nanoTime() - began)).toSeconds();
    source.renew(
        all.stream()
            .filter(lease -> lease.getTTL() < seconds)
            .map(LeaseTimeToLiveResponse::getID)
            .toList(),
        HANDOVER_TIME);
  }

  /** Catches up with the source, and requires that its new revisions only ended leases. */
  private void followExpiries() throws IOException, InterruptedException {
    long now = source.header().getRevision();
    if (now == revision) {
      return;
    }
    session.confirm();
    awaitRevision(now);
    if (local
        .history()
        .leasesEmptied(revision, now)
        .filter(ids -> source.timesToLive(ids).stream().allMatch(lease -> lease.getTTL() <= 0))
        .isEmpty()) {
      throw stillChanging("it went from revision " + revision + " to " + now);
    }
    revision = now;
  }

  private void awaitRevision(long wanted) throws IOException, InterruptedException {
    long began = System.nanoTime();
    while (local.revision() < wanted) {
      pause(POLL_TIME);
      if (!local.state().getDivergence().isEmpty()) {
        throw new DivergedException(local.state().getDivergence());
      }
      if (System.nanoTime() - Math.max(began, changedAt()) > STALL_TIME.toNanos()) {
        throw new IOException(
            "the standby stays at revision "
                + local.revision()
                + " of "
                + wanted
                + "; see its status");
      }
    }
  }

  private long changedAt() {
    local.lag().memberIsAt(System.nanoTime(), local.revision());
    return local.lag().changedAt();
  }

  private void pause(Duration time) throws IOException, InterruptedException {
    requireWanted();
    Thread.sleep(time);
  }

  private void requireWanted() throws IOException {
    if (cancelled.getAsBoolean()) {
      throw new IOException("the request was cancelled");
    }
  }

  private static IOException stillChanging(String how) {
    return new IOException("the source still changes: " + how + "; stop its clients and try again");
  }
}
