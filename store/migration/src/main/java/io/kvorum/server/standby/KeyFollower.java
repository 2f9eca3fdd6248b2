package io.kvorum.server.standby;

import io.grpc.Status;
import io.kvorum.protocol.internal.SourceChanges;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.internal.StandbyNote;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/**
 * Copies the source's keys, on the leader. One instance is one session:
 *
 * <ol>
 *   <li>It checks the source's identity, keys and users against this cluster's, unless the cluster
 *       has nothing to lose.
 *   <li>It claims the session, after which no entry of an earlier session has an effect.
 *   <li>It loads a snapshot if the cluster has no data, or if the source has compacted past it.
 *   <li>It lets {@link StateFollower} use the session, and watches the source. If a revision is
 *       compacted or too large for a watch, it goes back to step 3.
 * </ol>
 *
 * <p>Only one entry is in flight. Any failure ends the session, because the outcome of that entry
 * is unknown.
 */
final class KeyFollower {
  private static final Log LOG = Log.of(KeyFollower.class);
  private static final Duration POLL_TIME = Duration.ofSeconds(1);

  /**
   * If the watch does not deliver a revision that the source has had for this many polls, a
   * snapshot brings it.
   */
  private static final int STALL_POLLS = 10;

  /** etcd puts up to this many revisions into one response. */
  private static final int ETCD_BATCH_REVISIONS = 1_000;

  /** etcd needs quadratic time in the events of a fragment, and minutes for a large delete. */
  private static final int FRAGMENTED_DELETES_MAX = 10_000;

  private final LocalCluster local;
  private final SourceSession session;
  private final RemoteCluster source;
  private final long id;
  private final Runnable worked;

  /**
   * Prepares a session.
   *
   * @param id random, and not 0
   * @param worked is called whenever the session makes progress or has none to make
   */
  KeyFollower(LocalCluster local, SourceSession session, long id, Runnable worked) {
    this.local = local;
    this.session = session;
    this.source = session.source();
    this.id = id;
    this.worked = worked;
  }

  /**
   * Ends only with an exception.
   *
   * @param following holds the session while its source is checked and no snapshot is being loaded
   */
  void run(AtomicReference<Optional<SourceSession>> following, ComparisonSchedule schedule)
      throws IOException {
    local.catchUp();
    SourceCheck check = SourceCheck.of(local, source);
    boolean proven = check.proveKeys();
    if (!local.state().getSeeding() || check.revision() > 1) {
      check.requireSameIdentity();
    }
    session.confirm();
    propose(
        StandbyRequest.newBuilder()
            .setClaim(check.header().getClusterId())
            .setIdentity(check.identity()));
    if (local.revision() != check.revision()) {
      throw Status.UNAVAILABLE
          .withDescription("an earlier session stored more revisions during the check")
          .asRuntimeException();
    }
    Seeder seeder = new Seeder(local, session, this::propose);
    if (proven) {
      new StateFollower(local, session).syncAuth();
      local.note(StandbyNote.newBuilder().setVerifiedRevision(check.revision()));
      schedule.done(local.state().getSeeds());
    } else {
      seeder.seed(false);
    }
    while (true) {
      following.set(Optional.of(session));
      try {
        String reason = follow(check.identity().getHistory().isEmpty());
        LOG.warn(
            "the standby needs a snapshot of the source",
            "reason",
            reason,
            "revision",
            local.revision());
      } finally {
        following.set(Optional.empty());
      }
      seeder.seed(true);
    }
  }

  /**
   * Returns why a watch can go no further. etcd gets to send fragments only for a backlog of large
   * values.
   */
  private String follow(boolean etcd) throws IOException {
    long fragmentsUntil = etcd ? 0 : Long.MAX_VALUE;
    while (true) {
      boolean fragments = local.revision() < fragmentsUntil;
      try {
        if (!watch(fragments, fragments ? fragmentsUntil : Long.MAX_VALUE)) {
          return "the watch does not deliver the next revision";
        }
      } catch (EventStream.CompactedException compacted) {
        return compacted.getMessage();
      } catch (EventStream.TooLargeException tooLarge) {
        fragmentsUntil =
            Math.min(source.header().getRevision(), local.revision() + ETCD_BATCH_REVISIONS);
        if (fragments
            || local.history().keyCount() - source.keyCount(fragmentsUntil)
                > FRAGMENTED_DELETES_MAX) {
          return "a revision is too large for a watch";
        }
      }
    }
  }

  /** Returns true when the cluster has revision {@code until}, and false if the watch stalls. */
  private boolean watch(boolean fragments, long until)
      throws IOException, EventStream.CompactedException {
    long revision = local.revision();
    RowBatcher batcher = new RowBatcher(this::store, LocalCluster.ENTRY_BYTES);
    try (EventStream stream =
        EventStream.open(
            source, revision + 1, fragments, MemoryShares.ofProcess().standbyRevisionBytes())) {
      // A watch may start at the compacted revision, but that revision may have lost events.
      long floor = source.compactedAbove(revision);
      if (floor > revision) {
        throw new EventStream.CompactedException(floor);
      }
      session.confirm();
      LOG.info("following the source", "source", source.address().text(), "revision", revision);
      long owed = 0;
      for (long idlePolls = 0; revision < until; worked.run()) {
        List<Event> events = stream.next(POLL_TIME);
        revision = store(events, revision, batcher);
        idlePolls = events.isEmpty() ? idlePolls + 1 : 0;
        if (session.hasEnded()) {
          session.confirm();
        }
        if (idlePolls > 0 && idlePolls % STALL_POLLS == 0) {
          long now = source.header().getRevision();
          if (owed > revision && idlePolls > STALL_POLLS) {
            return false;
          }
          owed = now;
        }
      }
      return true;
    }
  }

  /** Returns the last revision that was stored. */
  private long store(List<Event> events, long after, RowBatcher batcher) throws IOException {
    long revision = after;
    for (Event event : events) {
      long main = event.getKv().getModRevision();
      if (main == after || (main != revision && main != revision + 1)) {
        throw new IOException("the watch delivered revision " + main + " after " + revision);
      }
      revision = main;
      batcher.add(
          SourceRow.newBuilder()
              .setPair(event.getKv())
              .setDelete(event.getType() == Event.EventType.DELETE)
              .build());
    }
    batcher.flush();
    return revision;
  }

  private void store(SourceChanges.Builder changes) {
    Set<Long> unknown =
        changes.getRowsList().stream()
            .map(row -> row.getPair().getLease())
            .filter(lease -> lease != 0 && !local.lessor().contains(lease))
            .collect(Collectors.toSet());
    Map<Long, Long> ttls = source.ttlsForCopies(unknown);
    propose(
        StandbyRequest.newBuilder().setChanges(changes.addAllGrants(LocalCluster.grants(ttls))));
  }

  private void propose(StandbyRequest.Builder request) {
    local.propose(request.setSession(id));
    if (!request.hasClaim()) {
      worked.run();
    }
  }
}
