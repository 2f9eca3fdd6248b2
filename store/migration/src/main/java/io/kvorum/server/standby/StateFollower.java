package io.kvorum.server.standby;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.StandbyNote;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.server.migrate.SnapshotReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Copies what no watch reports: leases without keys, compactions, users and roles. It also compares
 * the data.
 */
final class StateFollower {
  private static final Duration ROUND_TIME = Duration.ofSeconds(1);

  private static final Duration SESSION_POLL_TIME = Duration.ofMillis(100);

  /** Proxies close a stream that is idle for a minute. */
  private static final int ROUNDS_PER_PING = 20;

  /** AuthStatus goes through the source's Raft log, so it is asked less often. */
  private static final Duration AUTH_CHECK_TIME = Duration.ofSeconds(5);

  /**
   * Listing many leases costs the source time, so a round pauses this many times as long as that
   * took.
   */
  private static final int PAUSE_FACTOR = 10;

  private static final Duration PAUSE_MAX = Duration.ofSeconds(30);

  /**
   * A lease may be revoked and granted again with another TTL, so each round asks for the TTL of
   * this many known ones.
   */
  private static final int TTLS_PER_ROUND = 32;

  private static final int TTLS_AT_PROMOTION = 1_024;

  private final LocalCluster local;
  private final SourceSession session;
  private final RemoteCluster source;
  private long lastLeaseChecked = Long.MIN_VALUE;

  /** Work that lasts as long as its session is the current one. */
  @FunctionalInterface
  interface Task {
    void runWhile(StateFollower follower, BooleanSupplier current, Runnable worked)
        throws IOException, InterruptedException;
  }

  /** The caller has checked that the session's source continues this cluster's history. */
  StateFollower(LocalCluster local, SourceSession session) {
    this.local = local;
    this.session = session;
    this.source = session.source();
  }

  /**
   * Runs on the leader, in the sessions of {@link KeyFollower}, and ends only with an exception.
   */
  static void run(
      LocalCluster local, Supplier<Optional<SourceSession>> following, Task task, Runnable worked)
      throws IOException, InterruptedException {
    while (true) {
      Optional<SourceSession> session = following.get();
      BooleanSupplier current = () -> following.get().equals(session);
      try {
        if (session.isPresent()) {
          task.runWhile(new StateFollower(local, session.get()), current, worked);
        }
      } catch (StatusRuntimeException failed) {
        if (current.getAsBoolean()) {
          throw failed;
        }
      }
      worked.run();
      Thread.sleep(SESSION_POLL_TIME);
    }
  }

  /** Has a thread of its own, so that no comparison or list of leases delays a revocation. */
  void followUsers(BooleanSupplier current, Runnable worked)
      throws IOException, InterruptedException {
    while (current.getAsBoolean()) {
      syncAuth();
      worked.run();
      Thread.sleep(AUTH_CHECK_TIME);
    }
  }

  void followData(BooleanSupplier current, ComparisonSchedule schedule, Runnable worked)
      throws IOException, InterruptedException {
    for (long round = 0; current.getAsBoolean(); round++) {
      long began = System.nanoTime();
      // In a switchover, the source is still this cluster's standby and may lack the newest leases.
      syncLeases(TTLS_PER_ROUND, local.revision() > local.state().getStartRevision());
      long pauseNanos =
          Math.clamp(
              (System.nanoTime() - began) * PAUSE_FACTOR,
              ROUND_TIME.toNanos(),
              PAUSE_MAX.toNanos());
      syncCompaction();
      if (round % ROUNDS_PER_PING == 0) {
        session.confirm();
      }
      long seeds = local.state().getSeeds();
      if (schedule.isDue(seeds) && verify()) {
        schedule.done(seeds);
      }
      worked.run();
      Thread.sleep(Duration.ofNanos(pauseNanos));
    }
  }

  private boolean verify() throws DivergedException {
    long revision = local.revision();
    StoredStandby before = local.state();

    try {
      // This read makes the source's member apply that revision.
      source.header();
      KeyHistory.compare(source, local.history(), revision);
    } catch (StatusRuntimeException failed) {
      if (EtcdError.COMPACTED.is(failed.getStatus())) {
        return false;
      }
      throw failed;
    }
    if (before.getVerifiedRevision() != revision) {
      local.note(StandbyNote.newBuilder().setVerifiedRevision(revision));
    }
    return true;
  }

  /** Brings the leases up to date for a promotion. */
  void syncLeases() {
    syncLeases(TTLS_AT_PROMOTION, true);
  }

  private void syncLeases(int knownTtls, boolean remove) {
    // In this order, a lease that is only here cannot be one that was granted a moment ago.
    Map<Long, Long> ours = local.lessor().ttls();
    source.header();
    Set<Long> theirs = source.leaseIds();
    List<Long> gone =
        ours.keySet().stream()
            .filter(id -> remove && !theirs.contains(id) && local.lessor().keyCount(id) == 0)
            .toList();
    List<Long> known =
        theirs.stream()
            .filter(id -> ours.containsKey(id) && id > lastLeaseChecked)
            .sorted()
            .limit(knownTtls)
            .toList();
    lastLeaseChecked = known.size() < knownTtls ? Long.MIN_VALUE : known.getLast();
    Map<Long, Long> ttls =
        source.grantedTtls(
            Stream.concat(known.stream(), theirs.stream().filter(id -> !ours.containsKey(id)))
                .toList());
    ttls.entrySet().removeIf(lease -> lease.getValue().equals(ours.get(lease.getKey())));
    if (!ttls.isEmpty() || !gone.isEmpty()) {
      session.confirm();
      local.changeLeases(ttls, gone);
    }
  }

  void syncCompaction() {
    long ours = local.kernel().store().compactRevision();
    long theirs = source.compactedAbove(ours);
    if (theirs > ours && theirs <= local.revision()) {
      session.confirm();
      try {
        local.propose(StandbyRequest.newBuilder().setCompact(theirs));
      } catch (StatusRuntimeException refused) {
        // A promotion on another member may have done it first.
        if (local.kernel().store().compactRevision() < theirs) {
          throw refused;
        }
      }
    }
  }

  /** Only a snapshot has the password hashes, so each change of users or roles costs one. */
  void syncAuth() throws IOException {
    StoredAuth users = local.auth().stored();
    if (!source.authStatus().equals(local.authStatus())) {
      try (SnapshotReader snapshot = local.snapshotOf(source)) {
        session.confirm();
        // Another member may have stored newer users during the download.
        local.catchUp();
        if (local.auth().stored().equals(users)) {
          SourceCheck.requireLaterUsers(users, snapshot.auth());
          local.replaceAuth(snapshot.auth());
        }
      }
    }
  }
}
