package io.kvorum.server.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.mvcc.segment.SegmentedRevisionLog;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.BackupState;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredMember;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.ObjectReference;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.migrate.Progress;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Makes a member's store from a chain of backups.
 *
 * <ol>
 *   <li>The full backup's segments and its checkpoint's manifest are fetched, each compared with its hash, and installed as a member installs a snapshot.
 *   <li>The log of the chain is applied, as a member does, up to the target: for a revision, up to the entry that made it; for a time, up to the first entry that a leader's clock says is
 *       later; else all of it.
 *   <li>The content hash is taken. At the end of a backup it must be the one that the live member told.
 *   <li>For a new cluster the revision is moved on and marked compacted, and a checkpoint at log index 1 makes it durable: every member of the new cluster begins with the same one.
 * </ol>
 *
 * <p>Older releases could attach a delta to a chain of another history, also under the same history id if a disk was rolled back. Only the hash at the end of a backup shows that. If the target
 * is in a delta, the chain is therefore first replayed to the end of that delta.
 */
public final class Restoring {
  /** What the store allocates ahead of its data. */
  static final long RESERVE_BYTES = MvccOptions.DEFAULT.reserveBytes();

  private static final long FIRST_INDEX = 1;
  private static final long FIRST_TERM = 1;

  private final Repository repository;
  private final Chain chain;
  private final Target target;
  private final PrintStream err;
  private final WorkListener listener;
  private final RestoreProgress work;
  private final Map<Long, Long> revisions = new HashMap<>();

  /**
   * What came of it.
   *
   * @param revision of the state that was asked for
   * @param hash its content hash
   * @param index the last entry of the old cluster's log that counts
   * @param compared whether the hash was compared with what the live member told
   * @param state everything beside the history
   */
  public record Restored(long revision, ReadView.HashResult hash, long index, boolean compared, MachineState state) {}

  /** @param target that the chain covers */
  public Restoring(Repository repository, Chain chain, Target target, PrintStream err) {
    this(repository, chain, target, err, WorkListener.NONE);
  }

  /** Like the other constructor, with a listener for the progress. */
  public Restoring(Repository repository, Chain chain, Target target, PrintStream err, WorkListener work) {
    this.listener = work;
    this.work = new RestoreProgress(err, work);
    this.repository = repository;
    this.chain = chain;
    this.target = target;
    this.err = err;
  }

  /**
   * Restores into an empty directory, as of the target.
   *
   * @param received for temporary files; made, and gone again at the end
   * @throws BackupException {@code CONTENT_CORRUPT}, {@code HASH_MISMATCH}, {@code NOT_FOUND}
   */
  public Restored run(Path store, Path received) throws IOException {
    Chain needed = upToTarget();
    if (!(target instanceof Target.Latest) && needed.backups().size() > 1) {
      err.println("checking the chain up to the end of backup " + needed.last().id() + " first");
      new Restoring(repository, needed, new Target.Latest(), err, listener).buildAndDiscard(received);
    }
    Restored restored = new Restoring(repository, needed, target, err, listener).build(store, received);
    if (restored.state().getStandby().getSeeding()) {
      throw new BackupException(Reason.NOT_FOUND, "at that point the cluster was a standby that was loading a snapshot, so it had no consistent data; choose an earlier or later one");
    }
    if (target instanceof Target.AtRevision at && restored.revision() != at.revision()) {
      throw new BackupException(
          Reason.NOT_FOUND,
          "the cluster was never at " + target + ", because a reseed or a forced promotion skipped it; choose revision " + restored.revision() + ", or one from before that event");
    }
    return restored;
  }

  /** Returns the revision after each of these entries of a chain, by index. Only a replay shows it. */
  static Map<Long, Long> revisionsAt(Repository repository, Chain chain, List<Long> indexes, Path scratch, PrintStream err, WorkListener work) throws IOException {
    long last = indexes.stream().max(Long::compare).orElse(0L);
    Chain needed = new Chain(chain.backups().stream().takeWhile(backup -> backup.manifest().span().fromIndex() < last).toList());
    Restoring replay = new Restoring(repository, needed, new Target.Latest(), err, work);
    indexes.forEach(index -> replay.revisions.put(index, chain.full().manifest().span().fromRevision()));
    if (!needed.backups().isEmpty()) {
      replay.buildAndDiscard(scratch);
    }
    return replay.revisions;
  }

  private void buildAndDiscard(Path scratch) throws IOException {
    Files.createDirectories(scratch);
    try {
      build(scratch.resolve("store"), scratch.resolve("received"));
    } finally {
      FileTrees.delete(scratch);
    }
  }

  /** The chain up to the backup in which the replay stops. */
  private Chain upToTarget() {
    int before = (int) chain.backups().stream().takeWhile(backup -> !stopsIn(backup.manifest())).count();
    return new Chain(chain.backups().subList(0, Math.min(before + 1, chain.backups().size())));
  }

  private boolean stopsIn(BackupManifest backup) {
    return switch (target) {
      case Target.Latest _ -> false;
      case Target.AtRevision at -> backup.span().toRevision() >= at.revision();
      case Target.AtTime at -> backup.span().toIndex() > Math.max(chain.misdatedIndex(), at.earlierIndex()) && backup.log().stream().anyMatch(chunk -> chunk.lastTime().isAfter(at.time()));
    };
  }

  private Restored build(Path store, Path received) throws IOException {
    BackupState state = state();
    try (MvccStore opened = VersionedStore.open(store, MvccOptions.DEFAULT.reportingTo(work))) {
      if (!state.getManifest().isEmpty()) {
        Files.createDirectories(received);
        try {
          fetch(state, opened, received);
          opened.install(received);
          work.end();
        } finally {
          FileTrees.delete(received);
        }
      }
      return replay(opened, io.kvorum.protocol.internal.Genesis.parseFrom(state.getGenesis()));
    } catch (StoreCorruptException damaged) {
      // The store verifies the backup's bytes as it receives them, so this damage is of the local disk.
      throw new BackupException(Reason.FAILED, damaged.getMessage() + "; check the disk of that directory, and run the command again", damaged);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private BackupState state() throws IOException {
    BackupManifest.State object = chain.full().manifest().state().orElseThrow();
    try {
      return BackupState.parseFrom(readWhole(repository, object));
    } catch (InvalidProtocolBufferException damaged) {
      throw new BackupException(Reason.CONTENT_CORRUPT, "state/" + object.hex() + ": the file does not contain the state of a backup", damaged);
    }
  }

  /** An object that a manifest names; one that is missing is damage. */
  static InputStream open(Repository repository, ObjectReference object) throws IOException {
    try {
      return repository.read(object);
    } catch (BackupException missing) {
      throw damageIfMissing(missing);
    }
  }

  /** As {@link #open}, for an object that is needed in memory. */
  static byte[] readWhole(Repository repository, ObjectReference object) throws IOException {
    try {
      return repository.readWhole(object);
    } catch (BackupException missing) {
      throw damageIfMissing(missing);
    }
  }

  private static BackupException damageIfMissing(BackupException failed) {
    return failed.reason() == Reason.NOT_FOUND ? new BackupException(Reason.CONTENT_CORRUPT, failed.getMessage(), failed) : failed;
  }

  private void fetch(BackupState state, MvccStore store, Path received) throws IOException {
    List<BackupManifest.Segment> segments = chain.full().manifest().segments();
    Progress progress = Progress.unattended(err, "segments", segments.stream().mapToLong(BackupManifest.Segment::bytes).sum(), System::nanoTime).reportingTo(work, WorkStep.DOWNLOAD);
    try {
      SegmentRestore.run(repository, state, segments, store, received, progress);
    } catch (StoreCorruptException damaged) {
      boolean ofBackup = damaged.file().endsWith(state.getManifestName()) || segments.stream().map(BackupManifest.Segment::name).anyMatch(damaged.file()::endsWith);
      throw ofBackup ? new BackupException(Reason.CONTENT_CORRUPT, damaged.getMessage(), damaged) : damaged;
    }
    progress.end();
  }

  private Restored replay(MvccStore store, io.kvorum.protocol.internal.Genesis genesis) throws IOException {
    LogReplay replay = new LogReplay(store, Genesis.of(genesis), target, chain.misdatedIndex(), revisions);
    Progress progress = Progress.unattended(err, "log", chain.log().stream().mapToLong(BackupManifest.LogChunk::bytes).sum(), System::nanoTime);
    for (PublishedBackup backup : chain.backups()) {
      if (target instanceof Target.Latest && backup.equals(chain.last()) && compactsAfterDeltas()) {
        try (ReadView view = store.view()) {
          work.begin(WorkStep.HASH, store.sizeBytes());
          compare(view.hash(0), replay.index());
        }
      }
      work.begin(WorkStep.APPLY, 0);
      if (!replay(backup, replay, progress)) {
        break;
      }
      long expected = backup.manifest().span().toRevision();
      if (store.revision() != expected && backup.manifest().previous().isPresent()) {
        throw mixed(backup, "its log leads to revision " + store.revision() + ", but the member was at " + expected);
      }
    }
    progress.end();
    replay.finish();
    try (ReadView view = store.view()) {
      work.begin(WorkStep.HASH, store.sizeBytes());
      ReadView.HashResult hash = view.hash(0);
      work.end();
      return new Restored(view.revision(), hash, replay.index(), compare(hash, replay.index()), replay.state());
    }
  }

  /** Whether the last backup has a compaction, which can remove the evidence against an earlier delta from the final hash. */
  private boolean compactsAfterDeltas() {
    List<PublishedBackup> backups = chain.backups();
    return backups.size() > 2 && backups.get(backups.size() - 2).manifest().span().compactRevision() != chain.last().manifest().span().compactRevision();
  }

  /** Applies the log of one backup, and returns whether the target needs more. */
  private boolean replay(PublishedBackup backup, LogReplay replay, Progress progress) throws IOException {
    for (BackupManifest.LogChunk chunk : backup.manifest().log()) {
      byte[] content = readWhole(repository, chunk);
      progress.advance(content.length);
      work.advance(WorkStep.DOWNLOAD, content.length);
      // Older releases noted too low a revision for the chunks of a standby.
      long lastRevision = backup.manifest().source().mayHaveBeenStandby() ? backup.manifest().span().toRevision() : chunk.lastRevision();
      if (!replay.apply(content, lastRevision)) {
        return false;
      }
    }
    return true;
  }

  /** The refusal of a delta that does not continue the backup before it. */
  static BackupException mixed(PublishedBackup delta, String evidence) {
    String previous = delta.manifest().previous().orElseThrow().id();
    return new BackupException(
        Reason.HASH_MISMATCH,
        "the chain mixes two histories and cannot be restored: backup " + delta.id() + " does not continue backup " + previous + " (" + evidence
            + "), probably because the cluster was restored or its disks were rolled back between them. Restore backup " + previous + " or a full backup with --id");
  }

  /** Whether the live member told a hash of this very state. */
  private boolean compare(ReadView.HashResult found, long index) throws BackupException {
    boolean compared = false;
    for (var backup : chain.backups()) {
      BackupManifest.ContentHash told = backup.manifest().contentHash();
      // A standby's entry is applied only up to the target.
      boolean partly = target instanceof Target.AtRevision at && at.revision() < told.revision();
      if (backup.manifest().span().toIndex() == index && !partly) {
        if (told.revision() != found.hashRevision() || told.compactRevision() != Math.max(0, found.compactRevision()) || told.hash() != Integer.toUnsignedLong(found.hash())) {
          throw new BackupException(
              Reason.HASH_MISMATCH,
              "the content hash of backup " + backup.id() + " is " + Integer.toUnsignedLong(found.hash()) + " at revision " + found.hashRevision() + " compacted at "
                  + found.compactRevision() + "; the member had " + told.hash() + " at revision " + told.revision() + " compacted at " + told.compactRevision()
                  + (backup.equals(chain.full()) ? "" : ". The chain may mix two histories, if the cluster was restored or its disks were rolled back between two of its backups. Restore an earlier backup or a full backup with --id"));
        }
        compared = true;
      }
    }
    return compared;
  }

  /**
   * Makes what was restored the beginning of a new cluster.
   *
   * @param store where it was restored
   * @param origin of the restored history; the new history gets its own id when its first member starts
   * @param due what its first start does to the revisions
   */
  public static void found(Path store, Restored restored, Genesis genesis, long origin, MachineState due) throws IOException {
    MachineState state = newIdentity(restored.state(), genesis).toBuilder().setHistoryOrigin(origin).mergeFrom(due).build();
    try (RevisionLog log = SegmentedRevisionLog.open(store, MvccOptions.DEFAULT)) {
      log.checkpoint(new RevisionLog.Manifest(FIRST_INDEX, FIRST_TERM, restored.revision(), log.manifest().compactRevision(), state.toByteArray()));
    }
  }

  /** Leases, users, roles, quotas and alarms stay; an alarm is the new member's of the same name, or the first one's. Members, versions and the place in the log are the new cluster's. */
  private static MachineState newIdentity(MachineState old, Genesis genesis) {
    MachineState.Builder state = MachineState.newBuilder();
    new Members(genesis).save(state);
    state.setAuth(old.getAuth()).addAllLeases(old.getLeasesList()).addAllUsedForceSettings(old.getUsedForceSettingsList());
    if (old.getQuotasCount() > 0) {
      state.addAllQuotas(old.getQuotasList()).setFeatureLevel(FeatureLevel.STANDBY_AND_QUOTAS);
    }
    Map<Long, String> names = old.getMembersList().stream().collect(Collectors.toMap(StoredMember::getId, StoredMember::getName));
    Map<String, Long> ids = genesis.founders().stream().collect(Collectors.toMap(member -> member.name(), member -> member.id(), (a, b) -> a));
    old.getAlarmsList().stream()
        .map(alarm -> alarm.toBuilder().setMemberID(ids.getOrDefault(names.getOrDefault(alarm.getMemberID(), ""), genesis.founders().getFirst().id())).build())
        .distinct()
        .forEach(state::addAlarms);
    return state.build();
  }
}
