package io.kvorum.server.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.Change;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.SeedCommit;
import io.kvorum.protocol.internal.SourceChanges;
import io.kvorum.protocol.internal.SourceContact;
import io.kvorum.protocol.internal.SourceLeases;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.internal.StandbyNote;
import io.kvorum.protocol.internal.StandbyPromotion;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StandbyStart;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.server.base.FeatureLevel;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Applies the entries through which a standby follows its source.
 *
 * <p>An entry that was overtaken, for example one of a former leader, has no effect and is refused
 * with {@code LEADER_CHANGED}. No data from the source can make this class throw: a row that does
 * not fit the store marks the standby as diverged.
 *
 * <p>A seed stages its rows above the store's revision, and one entry commits them together with
 * the users. A new session, a divergence or a forced promotion discards them, which leaves the copy
 * that the standby had before.
 */
final class StandbyApplier {
  private static final Result STALE = new Result.Refusal(EtcdError.LEADER_CHANGED);

  private final StandbyState state;
  private final Machine.Parts parts;
  private final Writes writes;
  private final SourceRowWriter rows;

  StandbyApplier(Machine.Parts parts, Writes writes) {
    this.state = parts.standby();
    this.parts = parts;
    this.writes = writes;
    this.rows = new SourceRowWriter(writes, parts.leases());
  }

  /** Tells the leases and the watches about the state, after it has changed or was restored. */
  void announce() {
    parts.leases().suspend(state.get().getActive());
    writes.hold(state.get().getSeeding());
  }

  Result apply(long index, StandbyRequest request) {
    StoredStandby now = state.get();
    if (!now.getActive() && !request.hasStart()) {
      return STALE;
    }
    StoredStandby.Builder next = now.toBuilder();
    boolean current = request.getSession() == now.getSession() && now.getDivergence().isEmpty();
    boolean staging = now.hasSeedPosition();
    remember(request, next);
    boolean applied =
        switch (request.getActionCase()) {
          case START -> start(request.getStart(), next);
          case CLAIM -> claim(request, next);
          case CHANGES -> current && !staging && changes(request.getChanges(), next);
          case BEGIN_SEED -> current && beginSeed(request.getBeginSeed(), next);
          case END_SEED -> current && now.getSeeding() && endSeed(request.getEndSeed(), 0, next);
          case SEED_ROWS -> current && stage(request.getSeedRows(), next);
          case COMMIT_SEED -> current && commit(request.getCommitSeed(), next);
          case LEASES -> !staging && leases(request.getLeases());
          case AUTH -> !staging && auth(request.getAuth());
          case COMPACT -> !now.getSeeding() && writes.compact(request.getCompact()) == null;
          case NOTE -> note(request.getNote(), next);
          case PROMOTE -> promote(request.getPromote(), next);
          case PROMOTE_AND_SKIP -> promoteAndSkip(request, next);
          case ACTION_NOT_SET ->
              throw new EntryException(
                  index, "this version does not know the standby's request; upgrade this member");
        };
    if (!applied) {
      return STALE;
    }
    if (!next.getDivergence().isEmpty()) {
      endSession(next);
    }
    state.set(next);
    announce();
    return new Result.Answer(KeyApplier.header(writes.revision()));
  }

  private static void remember(StandbyRequest request, StoredStandby.Builder next) {
    if (request.hasIdentity()) {
      next.setIdentity(request.getIdentity());
    }
    if (request.hasContact()) {
      SourceContact known = next.getContact();
      SourceContact told = request.getContact();
      next.getContactBuilder()
          .setCaughtUpUnixMillis(
              Math.max(known.getCaughtUpUnixMillis(), told.getCaughtUpUnixMillis()))
          .setHighestRevision(Math.max(known.getHighestRevision(), told.getHighestRevision()));
    }
  }

  /** Drops what the session has left incomplete. */
  private void endSession(StoredStandby.Builder next) {
    if (next.hasSeedPosition()) {
      writes.discardStaged();
    }
    next.clearSession().clearStaged().clearSeedPosition();
  }

  private boolean start(StandbyStart start, StoredStandby.Builder next) {
    boolean empty = start.getSourceCluster() == 0;
    if (start.getRevision() != writes.revision() || (empty && !isUnused())) {
      return false;
    }
    parts.members().enterFeatureLevel(FeatureLevel.STANDBY_AND_QUOTAS);
    next.setStartRevision(empty ? 0 : start.getRevision());
    next.setActive(true)
        .setSeeding(empty || next.getSeeding())
        .setSourceCluster(start.getSourceCluster());
    endSession(next);
    next.setAccepted(start.getAccepted()).clearDivergence().clearProblem();
    next.clearPromotedRevision().clearForced().clearSkippedRevisions();
    return true;
  }

  /** The leader checks this too, but it may not have applied all earlier entries then. */
  private boolean isUnused() {
    MachineState.Builder saved = MachineState.newBuilder();
    List.of(state, parts.leases(), parts.auth()).forEach(part -> part.save(saved));
    try {
      return !saved.hasStandby()
          && saved.getLeasesCount() == 0
          && StoredAuth.parseFrom(saved.getAuth()).getUsersCount() == 0;
    } catch (InvalidProtocolBufferException impossible) {
      throw new IllegalStateException("the users and roles cannot be read", impossible);
    }
  }

  private boolean claim(StandbyRequest request, StoredStandby.Builder next) {
    endSession(next);
    next.setSession(request.getSession()).setSourceCluster(request.getClaim());
    return true;
  }

  private void grant(SourceChanges changes) {
    changes.getGrantsList().stream()
        .filter(grant -> !parts.leases().contains(grant.getID()))
        .forEach(parts.leases()::grant);
  }

  private boolean changes(SourceChanges changes, StoredStandby.Builder next) {
    grant(changes);
    if (changes.getMore()) {
      next.addStaged(changes.toByteString());
      return true;
    }
    Stream<SourceChanges> whole =
        Stream.concat(
            state.get().getStagedList().stream().map(StandbyApplier::parse), Stream.of(changes));
    Iterator<SourceRow> all = new StagedRows(whole.iterator());
    Optional<String> divergence = next.getSeeding() ? rows.copy(all) : rows.replay(all);
    divergence.ifPresent(next::setDivergence);
    next.clearStaged();
    return true;
  }

  private static SourceChanges parse(ByteString staged) {
    try {
      return SourceChanges.parseFrom(staged);
    } catch (InvalidProtocolBufferException damaged) {
      throw new IllegalStateException("the checkpoint's staged rows cannot be read", damaged);
    }
  }

  private static boolean beginSeed(long floor, StoredStandby.Builder next) {
    // An interrupted seed has left out what its own snapshot had compacted.
    next.setSeeding(true).setSeedFloor(Math.max(next.getSeedFloor(), floor));
    return true;
  }

  private boolean stage(SourceChanges changes, StoredStandby.Builder next) {
    if (!next.hasSeedPosition()) {
      parts.members().enterFeatureLevel(FeatureLevel.STAGED_SEEDS);
      next.clearStaged().setSeedPosition(rows.end());
    }
    grant(changes);
    rows.stage(changes.getRowsList(), next.getSeedPositionBuilder()).ifPresent(next::setDivergence);
    return true;
  }

  private boolean commit(SeedCommit commit, StoredStandby.Builder next) {
    if (!canEndAt(commit.getRevision(), next)) {
      return false;
    }
    parts.members().enterFeatureLevel(FeatureLevel.STAGED_SEEDS);
    // Users come first, so that no key is ever unprotected.
    if (commit.hasAuth()) {
      auth(commit.getAuth());
    }
    return endSeed(commit.getRevision(), commit.getCompactRevision(), next);
  }

  private boolean canEndAt(long revision, StoredStandby.Builder next) {
    return revision >= writes.revision()
        && revision >= next.getSeedFloor()
        && revision >= next.getSeedPosition().getMain();
  }

  private boolean endSeed(long revision, long floor, StoredStandby.Builder next) {
    if (!canEndAt(revision, next)) {
      return false;
    }
    writes.jumpTo(revision, Math.max(floor, next.getSeedFloor()));
    next.setSeeding(false).clearSeedFloor().clearSeedPosition().clearAccepted();
    next.setSeeds(next.getSeeds() + 1);
    return true;
  }

  private boolean leases(SourceLeases request) {
    LeaseState leases = parts.leases();
    for (LeaseGrantRequest grant : request.getGrantsList()) {
      List<byte[]> keys = leases.keysOf(grant.getID());
      leases.revoked(grant.getID());
      leases.grant(grant);
      keys.forEach(
          key -> leases.changed(new Change(false, key, 0, 0, new byte[0], 0, 0, grant.getID(), 0)));
    }
    request.getGoneList().stream()
        .filter(id -> leases.keyAtOrAfter(id, new byte[0]) == null)
        .forEach(leases::revoked);
    return true;
  }

  private boolean auth(ByteString stored) {
    parts.auth().restore(MachineState.newBuilder().setAuth(stored).build());
    return true;
  }

  private static boolean note(StandbyNote note, StoredStandby.Builder next) {
    switch (note.getNoteCase()) {
      case VERIFIED_REVISION -> next.setVerifiedRevision(note.getVerifiedRevision());
      case PROBLEM -> next.setProblem(note.getProblem());
      case DIVERGENCE -> next.setDivergence(note.getDivergence());
      case NOTE_NOT_SET -> {}
    }
    return true;
  }

  private boolean promote(StandbyPromotion promotion, StoredStandby.Builder next) {
    boolean verified =
        promotion.getRevision() == writes.revision() && next.getDivergence().isEmpty();
    if (next.getSeeding() || !(verified || promotion.getForce())) {
      return false;
    }
    if (!promotion.getForce()) {
      next.setVerifiedRevision(writes.revision());
    }
    next.setActive(false).setPromotedRevision(writes.revision());
    endSession(next);
    next.setForced(promotion.getForce()).clearDivergence().clearProblem();
    return true;
  }

  /**
   * Only the entry decides the revision, because members that were upgraded at different times
   * remember different contacts.
   */
  private boolean promoteAndSkip(StandbyRequest request, StoredStandby.Builder next) {
    if (!promote(StandbyPromotion.newBuilder().setForce(true).build(), next)) {
      return false;
    }
    parts.members().enterFeatureLevel(FeatureLevel.STAGED_SEEDS);
    long highest = Math.max(writes.revision(), request.getContact().getHighestRevision());
    rows.skipTo(highest + request.getPromoteAndSkip(), true);
    next.setSkippedRevisions(writes.revision() - next.getPromotedRevision());
    return true;
  }

  /** The rows of several entries, of which only one is decoded at a time. */
  private static final class StagedRows implements Iterator<SourceRow> {
    private final Iterator<SourceChanges> entries;
    private Iterator<SourceRow> rows = Collections.emptyIterator();

    StagedRows(Iterator<SourceChanges> entries) {
      this.entries = entries;
    }

    @Override
    public boolean hasNext() {
      while (!rows.hasNext() && entries.hasNext()) {
        rows = entries.next().getRowsList().iterator();
      }
      return rows.hasNext();
    }

    @Override
    public SourceRow next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return rows.next();
    }
  }
}
