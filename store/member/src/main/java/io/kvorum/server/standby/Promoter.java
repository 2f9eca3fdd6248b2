package io.kvorum.server.standby;

import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.StandbyPromotion;
import io.kvorum.protocol.internal.StandbyRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Promotes a standby, on whichever member was asked:
 *
 * <ol>
 *   <li>It reads the source's revision and waits until this member has it.
 *   <li>It copies the last users, leases and compaction, and compares the data.
 *   <li>It waits until the source has been without a change for the quiet time. That time counts
 *       from the last change, not from the request.
 *   <li>It reads the source's revision and users again, and proposes the promotion at exactly that
 *       revision.
 * </ol>
 *
 * <p>Any change of the source in between ends it with {@code FAILED_PRECONDITION}, and the cluster
 * stays a standby.
 */
final class Promoter {
  private static final Duration POLL_TIME = Duration.ofMillis(20);
  private static final Duration SOURCE_POLL_TIME = Duration.ofMillis(200);

  /** How long the standby may be without progress while it catches up. */
  private static final Duration STALL_TIME = Duration.ofSeconds(30);

  private final LocalCluster local;
  private final RemoteCluster source;
  private final LagMeter lag;

  Promoter(LocalCluster local, RemoteCluster source, LagMeter lag) {
    this.local = local;
    this.source = source;
    this.lag = lag;
  }

  /** Promotes the cluster unless the caller has given up by then. */
  void promote(Duration quietTime, BooleanSupplier cancelled)
      throws IOException, InterruptedException {
    ResponseHeader header = source.header();
    long revision = header.getRevision();
    if (header.getClusterId() != local.state().getSourceCluster()) {
      throw new IOException("it is not the cluster that this standby follows; check --standby-of");
    }
    awaitRevision(revision);
    StateFollower state = new StateFollower(local, source);
    state.syncAuth();
    state.syncCompaction();
    KeyHistory.compare(source, local.history(), revision);
    for (long left = quietLeft(quietTime);
        left > 0 && !cancelled.getAsBoolean();
        left = quietLeft(quietTime)) {
      Thread.sleep(Duration.ofNanos(Math.min(left, SOURCE_POLL_TIME.toNanos())));
      requireUnchanged(revision);
    }
    state.syncLeases();
    if (!source.authStatus().equals(local.authStatus())) {
      throw stillChanging("its users or roles have changed");
    }
    requireUnchanged(revision);
    if (cancelled.getAsBoolean()) {
      throw new IOException("the request was cancelled");
    }
    local.propose(
        StandbyRequest.newBuilder()
            .setPromote(StandbyPromotion.newBuilder().setRevision(revision)));
  }

  private long quietLeft(Duration quietTime) {
    lag.memberIsAt(System.nanoTime(), local.revision());
    return lag.changedAt() + quietTime.toNanos() - System.nanoTime();
  }

  private void awaitRevision(long revision) throws IOException, InterruptedException {
    long began = System.nanoTime();
    while (local.revision() < revision) {
      Thread.sleep(POLL_TIME);
      requireUnchanged(revision);
      lag.memberIsAt(System.nanoTime(), local.revision());
      if (System.nanoTime() - Math.max(began, lag.changedAt()) > STALL_TIME.toNanos()) {
        throw new IOException(
            "the standby stays at revision "
                + local.revision()
                + " of "
                + revision
                + "; see its status");
      }
    }
    long ours = local.revision();
    requireUnchanged(revision);
    KeyFollower.requireNotBehind(revision, ours);
  }

  private void requireUnchanged(long revision) throws IOException {
    long now = source.header().getRevision();
    if (now != revision) {
      throw stillChanging("it went from revision " + revision + " to " + now);
    }
  }

  private static IOException stillChanging(String how) {
    return new IOException("the source still changes: " + how + "; stop its clients and try again");
  }
}
