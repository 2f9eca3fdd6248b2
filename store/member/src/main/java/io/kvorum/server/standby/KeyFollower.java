package io.kvorum.server.standby;

import io.kvorum.mvcc.ReadView;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.SourceChanges;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StoredLease;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.logging.Log;
import io.kvorum.server.migrate.SnapshotReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Copies the source's keys, on the leader. One instance is one session:
 *
 * <ol>
 *   <li>It refuses a source that is behind this cluster, and compares the data of a source with
 *       another cluster id.
 *   <li>It claims the session, after which no entry of an earlier session has an effect.
 *   <li>It loads a snapshot if the cluster needs a seed.
 *   <li>It watches from the cluster's own revision, so that the first events show whether the
 *       source still has the same history. If that revision is compacted, it goes back to step 3.
 * </ol>
 *
 * <p>Only one entry is in flight. Any failure ends the session, because the outcome of that entry
 * is unknown.
 */
final class KeyFollower {
  private static final Log LOG = Log.of(KeyFollower.class);
  private static final Duration POLL_TIME = Duration.ofSeconds(1);

  /** The source may have revisions that its watch does not deliver for this long. */
  private static final Duration STALL_TIME = Duration.ofSeconds(60);

  private final LocalCluster local;
  private final RemoteCluster source;
  private final long session;
  private final Runnable worked;

  /**
   * Prepares a session.
   *
   * @param session random, and not 0
   * @param worked is called whenever the session makes progress or has none to make
   */
  KeyFollower(LocalCluster local, RemoteCluster source, long session, Runnable worked) {
    this.local = local;
    this.source = source;
    this.session = session;
    this.worked = worked;
  }

  /** Ends only with an exception. */
  void run() throws IOException {
    local.catchUp();
    long revision = local.revision();
    ResponseHeader header = source.header();
    requireNotBehind(header.getRevision(), revision);
    if (revision > 1 && header.getClusterId() != local.state().getSourceCluster()) {
      compareWithAnotherCluster(header, revision);
    }
    local.propose(request().setClaim(header.getClusterId()));
    if (local.state().getSeeding()) {
      seed();
    }
    while (true) {
      try {
        watch();
      } catch (EventStream.CompactedException compacted) {
        LOG.warn(
            "the source has compacted revisions that this standby lacks, so it loads a snapshot",
            "revision",
            local.revision(),
            "source-compacted",
            compacted.revision());
        seed();
      }
    }
  }

  static void requireNotBehind(long sourceRevision, long revision) throws DivergedException {
    if (sourceRevision < revision) {
      throw new DivergedException(
          "the source is at revision " + sourceRevision + ", but this cluster is at " + revision);
    }
  }

  private void compareWithAnotherCluster(ResponseHeader header, long revision) throws IOException {
    if (local.state().getSeeding() || source.compactedAbove(revision) > revision) {
      throw new IOException(
          "this is cluster "
              + Long.toHexString(header.getClusterId())
              + ", but the standby has followed "
              + Long.toHexString(local.state().getSourceCluster())
              + ", and their data cannot be compared at revision "
              + revision
              + "; check --standby-of");
    }
    KeyHistory.compare(source, local.history(), revision);
  }

  private void seed() throws IOException {
    LOG.info("downloading a snapshot of the source", "source", source.address().text());
    try (SnapshotReader snapshot = local.snapshotOf(source);
        ReadView view = local.kernel().store().view()) {
      SeedPlan plan = SeedPlan.of(view, snapshot::forEachRow, snapshot.compactRevision());
      // Users come first, so that no key is ever unprotected.
      local.replaceAuth(snapshot.auth());
      local.propose(request().setBeginSeed(snapshot.compactRevision()));
      Map<Long, Long> known = local.lessor().ttls();
      local.changeLeases(
          snapshot.leases().stream()
              .filter(lease -> known.getOrDefault(lease.getId(), 0L) != lease.getTtl())
              .collect(Collectors.toMap(StoredLease::getId, StoredLease::getTtl)),
          List.of());
      RowBatcher batcher = new RowBatcher(this::store, LocalCluster.ENTRY_BYTES);
      plan.forEachRow(batcher::add);
      batcher.flush();
      local.propose(request().setEndSeed(plan.revision()));
      LOG.info(
          "loaded a snapshot of the source",
          "from-revision",
          view.revision(),
          "revision",
          plan.revision());
    }
  }

  private void watch() throws IOException, EventStream.CompactedException {
    long start = local.revision();
    long revision = start;
    Set<KeyValue> known = local.history().putsOf(start);
    RowBatcher batcher =
        new RowBatcher(changes -> store(withLeases(changes)), LocalCluster.ENTRY_BYTES);
    try (EventStream stream = EventStream.open(source, start)) {
      LOG.info("following the source", "source", source.address().text(), "revision", start);
      long owed = 0;
      for (long idlePolls = 0; ; ) {
        List<Event> events = stream.next(POLL_TIME);
        for (Event event : events) {
          long main = event.getKv().getModRevision();
          boolean delete = event.getType() == Event.EventType.DELETE;
          if (main == start) {
            if (!delete && !known.contains(event.getKv())) {
              throw new DivergedException(
                  "revision "
                      + start
                      + " of the source has other changes than that of this cluster");
            }
          } else if (main == revision || main == revision + 1) {
            revision = main;
            batcher.add(SourceRow.newBuilder().setPair(event.getKv()).setDelete(delete).build());
          } else {
            throw new IOException("the watch delivered revision " + main + " after " + revision);
          }
        }
        batcher.flush();
        idlePolls = events.isEmpty() ? idlePolls + 1 : 0;
        if (idlePolls > 0 && idlePolls % STALL_TIME.dividedBy(POLL_TIME) == 0) {
          if (owed > revision) {
            throw new IOException("the watch has not delivered revision " + (revision + 1));
          }
          owed = source.header().getRevision();
        }
        worked.run();
      }
    }
  }

  private SourceChanges.Builder withLeases(SourceChanges.Builder changes) {
    Set<Long> unknown =
        changes.getRowsList().stream()
            .map(row -> row.getPair().getLease())
            .filter(id -> id != 0 && !local.lessor().contains(id))
            .collect(Collectors.toSet());
    Map<Long, Long> ttls = source.grantedTtls(unknown);
    unknown.forEach(id -> ttls.putIfAbsent(id, LocalCluster.UNKNOWN_TTL_SECONDS));
    return changes.addAllGrants(LocalCluster.grants(ttls));
  }

  private void store(SourceChanges.Builder changes) {
    local.propose(request().setChanges(changes));
    worked.run();
  }

  private StandbyRequest.Builder request() {
    return StandbyRequest.newBuilder().setSession(session);
  }
}
