package io.kvorum.server.standby;

import io.grpc.Status;
import io.kvorum.mvcc.ReadView;
import io.kvorum.protocol.internal.SeedCommit;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.protocol.internal.StoredLease;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.logging.Log;
import io.kvorum.server.migrate.SnapshotReader;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Loads a snapshot of the source, on the leader:
 *
 * <ol>
 *   <li>It downloads the snapshot, and refuses one that may come from another history.
 *   <li>It grants the snapshot's leases, and stages the rows that this cluster lacks.
 *   <li>One entry makes the rows visible, replaces the users and compacts.
 * </ol>
 *
 * <p>Until that entry, the cluster serves its old copy and can be promoted by force. After a
 * failure, the next session discards the staged rows and starts again.
 *
 * @param entries proposes an entry in the leader's session
 */
record Seeder(LocalCluster local, SourceSession session, Consumer<StandbyRequest.Builder> entries) {
  private static final Log LOG = Log.of(Seeder.class);

  /**
   * Returns when this member has the snapshot's revision.
   *
   * @param proven whether this session has shown that the source has this cluster's history
   */
  void seed(boolean proven) throws IOException {
    if (!local.supports(FeatureLevel.STAGED_SEEDS)) {
      throw new IOException(
          "the standby needs a snapshot, which it loads once all its members are upgraded to"
              + " feature level "
              + FeatureLevel.STAGED_SEEDS);
    }
    RemoteCluster source = session.source();
    LOG.info("downloading a snapshot of the source", "source", source.address().text());
    StoredAuth users = local.auth().stored();
    source.header();
    try (SnapshotReader snapshot = local.snapshotOf(source);
        ReadView view = local.kernel().store().view()) {
      session.confirm();
      SeedPlan plan = SeedPlan.of(view, snapshot::forEachRow, snapshot.compactRevision());
      StoredStandby state = local.state();
      if (!proven) {
        SnapshotEvidence evidence =
            SnapshotEvidence.of(view, snapshot::forEachRow, snapshot.compactRevision());
        if (!state.getSeeding()) {
          evidence.requireContinuation(state.getAccepted());
        }
      }
      if (!state.getSeeding() && !state.getAccepted()) {
        SourceCheck.requireLaterUsers(users, snapshot.auth());
      }
      requireDiskSpace(plan.newBytes());
      store(snapshot, plan);
      LOG.info(
          "loaded a snapshot of the source",
          "from-revision",
          view.revision(),
          "revision",
          plan.revision());
    }
  }

  /** A full disk would raise NOSPACE, which would also stop the writes after a promotion. */
  private void requireDiskSpace(long bytes) {
    long missing = bytes - local.kernel().store().diskSpace().headroomBytes();
    if (missing > 0) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription(
              "its snapshot does not fit beside this cluster's data; enlarge the volumes by more"
                  + " than "
                  + MemoryShares.mebibytes(missing))
          .asRuntimeException();
    }
  }

  private void store(SnapshotReader snapshot, SeedPlan plan) throws IOException {
    local.changeLeases(
        snapshot.leases().stream()
            .filter(lease -> local.lessor().ttl(lease.getId()) != lease.getTtl())
            .collect(Collectors.toMap(StoredLease::getId, StoredLease::getTtl)),
        List.of());
    RowBatcher batcher =
        new RowBatcher(
            rows -> entries.accept(StandbyRequest.newBuilder().setSeedRows(rows)),
            LocalCluster.ENTRY_BYTES);
    plan.forEachRow(batcher::add);
    batcher.flush();
    SeedCommit.Builder commit =
        SeedCommit.newBuilder()
            .setRevision(plan.revision())
            .setCompactRevision(snapshot.compactRevision());
    if (!snapshot.auth().equals(local.auth().stored())) {
      commit.setAuth(snapshot.auth().toByteString());
    }
    entries.accept(StandbyRequest.newBuilder().setCommitSeed(commit));
  }
}
