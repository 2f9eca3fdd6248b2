package io.kvorum.server.backup;

import com.google.protobuf.ByteString;
import io.kvorum.files.FailPoint;
import io.kvorum.protocol.internal.BackupState;
import io.kvorum.protocol.v1.BackupBeginResponse;
import io.kvorum.protocol.v1.BackupContentHashResponse;
import io.kvorum.protocol.v1.BackupFile;
import io.kvorum.protocol.v1.DescribeResponse;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.Defect;
import io.kvorum.server.backup.repository.FolderStore;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.Hole;
import io.kvorum.server.backup.repository.Kind;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.RepositoryGuard;
import io.kvorum.server.backup.service.ChainMarks;
import io.kvorum.server.cluster.MemberIds;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Ships one backup from a member to a repository.
 *
 * <ol>
 *   <li>A backup of that id that is there already is the answer: the run before was interrupted behind its end.
 *   <li>The best member freezes its state. For a delta it must have the same history ({@link DeltaBase}) and the log behind the newest backup of the chain; when it has not, another member may.
 *   <li>A delta becomes a full backup if its chain cannot be restored, or ends in the future. In a scheduled run, it also does if a full backup is due, or if no member can continue the chain.
 *   <li>A full backup is refused if the repository holds only other clusters' backups ({@link RepositoryGuard}).
 *   <li>The log goes first, because the member keeps only so much of it while writes go on. Its chunks are cut the same way each time, so one that an interrupted run sent is found by its content.
 *   <li>If a full backup would leave a {@link Hole}, a delta closes the previous chain. If no member has the log for that, the full backup goes on.
 *   <li>The segments of a full backup follow ({@link SegmentShipping}). The member keeps them for as long as that takes.
 *   <li>The manifest is published last, with the content hash that the member computed meanwhile.
 * </ol>
 *
 * <p>A member that fails on the way is left for the next best; five attempts. What was sent stays.
 */
final class BackupRun {
  private static final int ATTEMPTS_MAX = 5;
  private static final int OTHERS_NAMED_MAX = 8;
  private static final long PAUSE_MILLIS = 500;

  /** What a follower may lag, and clocks may differ, when the end of what it has is told as a time. */
  static final long TIME_MARGIN_MILLIS = 5_000;

  private final Settings settings;
  private final Repository repository;
  private final ObjectStore objects;
  private final Sources sources;
  private List<PublishedBackup> known = List.of();
  private BackupManifest.Type type;

  /** Whether the member of this full backup had all committed entries when it began. */
  private boolean caughtUp;

  /** Present if this run is the delta that closes a chain. */
  private Optional<Chain> closes = Optional.empty();

  private boolean closing;
  private boolean foundBroken;

  private final AtomicLong sentBytes = new AtomicLong();

  /**
   * What is asked for.
   *
   * @param schedule present in a scheduled run, whose type is a delta
   * @param shared the user allows a repository that holds only other clusters' backups
   * @param compress the user wants compression, also in a repository that has none yet
   * @param continuous whether the chains of a history must join
   * @param scratch a directory for the segments on their way
   * @param failPoint {@code backup.run.segment-kept}, {@code backup.run.log-kept}
   */
  record Settings(BackupManifest.Type type, Optional<FullSchedule> schedule, String id, boolean shared, boolean compress, Predicate<HistoryBackups> continuous, Path scratch, PrintStream err, FailPoint failPoint) {}

  /** @param objects what the repository keeps its objects in */
  BackupRun(Settings settings, Repository repository, ObjectStore objects, Sources sources) {
    this.settings = settings;
    this.repository = repository;
    this.objects = objects;
    this.sources = sources;
    this.type = settings.type;
  }

  PublishedBackup run() throws IOException {
    boolean newDelta = settings.type == BackupManifest.Type.DELTA && (settings.schedule.isPresent() || !repository.hasBackup(settings.id));
    Repository.Listing listing = newDelta ? repository.recentBackups() : repository.backups();
    known = listing.backups();
    listing.warnings().forEach(warning -> settings.err.println("backup: warning: " + warning));
    foundBroken = !listing.damaged().isEmpty();
    Optional<PublishedBackup> there = known.stream().filter(backup -> backup.id().equals(settings.id)).findFirst();
    if (there.isPresent()) {
      requireOwn(there.get());
      requireRestorable(there.get());
      settings.err.println("backup: " + settings.id + " is already complete");
      return there.get();
    }
    try {
      return attempts();
    } catch (BackupException failed) {
      // A delta reads the end of its chain, and may be the first to find that damaged.
      boolean needsFull = failed.reason() == Reason.CONTENT_CORRUPT || (failed.reason() == Reason.DELTA_GAP && settings.schedule.isPresent());
      if (type == BackupManifest.Type.FULL || !needsFull) {
        throw failed;
      }
      foundBroken |= failed.reason() == Reason.CONTENT_CORRUPT;
      becomeFull(failed.problem());
      return attempts();
    }
  }

  /** Whether this run has come across an earlier backup that cannot be restored. */
  boolean foundBroken() {
    return foundBroken;
  }

  /** Whether this run has failed while it wrote the delta that closes the previous chain. */
  boolean failedInClosingDelta() {
    return closing;
  }

  private PublishedBackup attempts() throws IOException {
    for (int attempt = 1; ; attempt++) {
      Source source = null;
      try {
        source = sources.best(readBefore());
        Optional<PublishedBackup> published = run(source);
        return published.isPresent() ? published.get() : run(source).orElseThrow();
      } catch (Source.LostException lost) {
        if (attempt >= ATTEMPTS_MAX) {
          throw new BackupException(Reason.SOURCE_UNAVAILABLE, lost.getMessage(), lost);
        }
        settings.err.println("backup: " + lost.getMessage() + "; trying again");
        failed(source);
        pause();
      } catch (BackupException gap) {
        if (gap.reason() == Reason.DELTA_GAP && attempt < ATTEMPTS_MAX && readOlderBackups()) {
          continue;
        }
        failed(source);
        boolean ofThisMember = gap.reason() == Reason.DELTA_GAP || gap.reason() == Reason.SOURCE_UNAVAILABLE;
        if (!ofThisMember || source == null || !sources.others()) {
          throw gap;
        }
        if (gap.reason() != Reason.DELTA_GAP || settings.schedule.isEmpty()) {
          settings.err.println("backup: " + gap.problem() + "; trying another member");
        }
      } finally {
        if (source != null) {
          source.close();
        }
      }
    }
  }

  private void requireRestorable(PublishedBackup there) throws IOException {
    Defect problem = repository.broken(known).get(there.id());
    if (problem != null) {
      throw new BackupException(Reason.CONTENT_CORRUPT, "backup " + there.id() + " already exists, but cannot be restored: " + problem.text() + "; take a backup with another --id");
    }
  }

  private void becomeFull(String why) throws IOException {
    settings.err.println("backup: taking a full backup, because " + why);
    type = BackupManifest.Type.FULL;
    readOlderBackups();
  }

  /** Returns the chain that this backup continues, or empty for a full backup. */
  private Optional<Chain> base(String cluster, String historyId, Instant now) throws IOException {
    if (type == BackupManifest.Type.FULL || closes.isPresent()) {
      return closes;
    }
    PublishedBackup last = DeltaBase.newest(known, cluster, historyId);
    Defect problem = repository.notContinuable(known).get(last.id());
    if (problem != null && readOlderBackups()) {
      last = DeltaBase.newest(known, cluster, historyId);
      problem = repository.notContinuable(known).get(last.id());
    }
    if (problem != null) {
      // An archived file ends a chain too, but breaks no backup.
      foundBroken |= repository.broken(known).containsKey(last.id());
      becomeFull("the newest chain is broken: " + problem.text() + adviceIfMissing(List.of(problem)));
      return Optional.empty();
    }
    Chain chain = DeltaBase.endingAt(known, last);
    Instant began = chain.full().manifest().startedAt();
    if (settings.schedule.filter(schedule -> schedule.isDue(began, now)).isPresent()) {
      becomeFull("the previous one is from " + began);
      return Optional.empty();
    }
    return Optional.of(chain);
  }

  /** Returns a sentence about deletion by age, if that can explain one of these problems. */
  static String adviceIfMissing(Collection<Defect> problems) {
    return problems.stream().anyMatch(Defect::missingFile) ? ". If something deletes old files in the destination, use kvorum backup prune instead" : "";
  }

  /** In a shared or copied repository, the chain to continue may not be the one that was written last. Returns whether there were more backups. */
  private boolean readOlderBackups() throws IOException {
    int before = known.size();
    known = repository.backups().backups();
    return known.size() > before;
  }

  /** The member of the newest full backup; empty for none. */
  private String readBefore() {
    return known.stream()
        .map(PublishedBackup::manifest)
        .filter(manifest -> manifest.type() == BackupManifest.Type.FULL)
        .reduce((_, newer) -> newer)
        .map(manifest -> manifest.source().memberId())
        .orElse("");
  }

  private void failed(Source source) {
    if (source != null) {
      sources.failed(source);
    }
  }

  private static void pause() throws IOException {
    try {
      Thread.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** Returns nothing if the delta has become a full backup, which must begin again. */
  private Optional<PublishedBackup> run(Source source) throws IOException {
    Instant started = repository.now();
    DescribeResponse member = source.describe();
    String cluster = MemberIds.hex(member.getHeader().getClusterId());
    if (settings.schedule.isPresent() && member.getLeader() == 0) {
      // Its backup would count as a success, although the others may have gone on without it.
      throw new Source.LostException(source.endpoint + ": the member has no leader, so its data may be outdated");
    }
    Optional<Chain> chain = base(cluster, member.getHistoryId(), started);
    BackupManifest.Span before = chain.map(c -> c.last().manifest().span()).orElse(null);
    if (before != null && member.getLeader() == member.getHeader().getMemberId() && member.getLastIndex() < before.toIndex()) {
      // A leader has all committed entries of its history, so this member does not merely lag.
      throw DeltaBase.otherHistory(chain.get().last().id());
    }
    caughtUp = chain.isEmpty() && !known.isEmpty() && member.getLeader() != 0 && source.catchUp();
    // The timers of several hosts write to directories of the same name, and each chain needs its own WAL.
    boolean perHost = settings.schedule.isPresent() && objects instanceof FolderStore;
    String place = ChainMarks.nameOf(perHost ? repository.id() : objects.uri("repository.json"));
    String run = place + "/" + settings.id;
    try (RunningBackup running = before == null ? RunningBackup.begin(source, run, 0, 0) : RunningBackup.begin(source, run, before.toIndex(), before.term())) {
      if (chain.isPresent()) {
        DeltaBase.check(repository, chain.get(), running);
        if (closes.isEmpty() && member.getLeader() != 0 && endsInFuture(chain.get().last(), running.begun)) {
          becomeFull("the newest chain ends in the future, at " + before.toTime());
          return Optional.empty();
        }
      } else if (!settings.shared) {
        RepositoryGuard.requireOwn(known, cluster, history(running.begun));
      }
      warnOfOtherClusters(cluster);
      if (settings.compress && !repository.compresses()) {
        repository.enableCompression();
        settings.err.println("backup: the destination is compressed from now on; versions of Kvorum before 0.4.0 cannot use it");
      }
      if (member.getStandby().getStalled()) {
        settings.err.println("backup: warning: this standby is stalled, so the backup may lack its source's writes of the last " + member.getStandby().getLagMillis() / 1_000 + " seconds; see kvorum standby");
      }
      BackupManifest manifest = ship(running, chain, started, member.getLeader() != 0);
      PublishedBackup published = repository.publish(manifest);
      if (closes.isEmpty()) {
        complete(running, place, source);
      }
      return Optional.of(published);
    } catch (BackupException failed) {
      throw DiskFullErrors.ofDestination(failed, objects.location(), member.getSizes().getHistory());
    }
  }

  /** A time is in the future only if it is so for both the member and this process. */
  private Instant now(BackupBeginResponse begun) {
    return Instant.ofEpochMilli(Math.max(begun.getTimeMillis(), repository.now().toEpochMilli()));
  }

  private boolean endsInFuture(PublishedBackup last, BackupBeginResponse begun) throws IOException {
    Instant now = now(begun);
    return !begun.getHistoryId().isEmpty() && Chain.isClearlyAfter(last.manifest().span().toTime(), now)
        && !BackupTimes.isBehind(now, HistoryBackups.containing(repository.backups().backups(), last));
  }

  /** Published is published: what can still fail concerns the next delta. */
  private void complete(RunningBackup running, String place, Source source) {
    try {
      running.complete(place);
    } catch (IOException failed) {
      settings.err.println(
          "backup: warning: backup " + settings.id + " is complete, but " + source.endpoint + " was not told to keep its log for the next delta (" + failed.getMessage()
              + "). If the next delta fails with DeltaGap, take a full backup");
    }
  }

  /** Two clusters in one destination work, but a restore then needs a choice, and the user may not have meant it. */
  private void warnOfOtherClusters(String cluster) {
    List<String> others = known.stream().map(backup -> backup.manifest().source().clusterId()).distinct().filter(id -> !id.equals(cluster)).limit(OTHERS_NAMED_MAX).toList();
    if (!others.isEmpty()) {
      settings.err.println("backup: warning: this is cluster " + cluster + ", and the destination also holds backups of cluster " + String.join(", ", others) + "; a restore may need --cluster");
    }
  }

  /** The id of another history's backup is taken; it does not mean that this cluster has been backed up. Without a member to ask, the backup counts as this cluster's. */
  private void requireOwn(PublishedBackup there) throws IOException {
    DescribeResponse member;
    try (Source source = sources.best("")) {
      member = source.describe();
    } catch (Source.LostException unreachable) {
      settings.err.println("backup: warning: cannot check that backup " + there.id() + " is of this cluster: " + unreachable.getMessage());
      return;
    }
    HistoryBackups owner = HistoryBackups.containing(known, there);
    if (!owner.mayBeOf(MemberIds.hex(member.getHeader().getClusterId()), member.getHistoryId())) {
      throw new BackupException(Reason.IN_USE, "backup " + there.id() + " already exists and is of another cluster or history (" + owner.name() + "); choose another --id");
    }
  }

  private BackupManifest ship(RunningBackup running, Optional<Chain> chain, Instant started, boolean hasLeader) throws IOException {
    BackupBeginResponse begun = running.begun;
    Optional<PublishedBackup> last = chain.map(Chain::last);
    long fromIndex = last.map(backup -> backup.manifest().span().toIndex()).orElse(begun.getCheckpointIndex());
    long fromRevision = last.map(backup -> backup.manifest().span().toRevision()).orElse(begun.getCheckpointRevision());
    Optional<HistoryBackups> earlier =
        HistoryBackups.group(known).stream().filter(group -> chain.isEmpty() && group.history().isPresent() && group.history().equals(history(begun))).findFirst();
    int timeline = earlier.map(history -> DeltaBase.timeline(history, caughtUp, begun, started)).orElse(0);
    BackupManifest.Source source =
        new BackupManifest.Source(
            MemberIds.hex(begun.getHeader().getClusterId()), MemberIds.hex(begun.getHeader().getMemberId()), begun.getMemberName(),
            begun.getVersion() + (timeline == 0 ? "" : BackupManifest.Source.TIMELINE + timeline),
            begun.getFeatureLevel(),
            history(begun));
    LogShipping log = new LogShipping(repository, begun.getIndex() - fromIndex, fromRevision, begun.getRevision(), source.mayHaveBeenStandby(), chain.map(Chain::lastHex).orElse(""), settings);
    running.log(fromIndex + 1, log);
    log.end();
    sentBytes.addAndGet(log.sentBytes());
    Instant now = now(begun);
    BackupTimes claimed = times(begun, log, last, hasLeader);
    BackupTimes times = earlier.map(history -> claimed.checkedAgainst(history, begun, now, hasLeader)).orElse(claimed);
    Optional<PublishedBackup> end = earlier.filter(settings.continuous).map(history -> history.chains().getLast().getLast());
    if (end.isPresent() && (Hole.opens(end.get().manifest().span(), fromIndex, times.from()) || endsInFuture(end.get(), begun))) {
      closing = true;
      close(end.get(), running, started, hasLeader);
      closing = false;
      // A misdated backup must not claim the times that the closing delta has just covered.
      times = Chain.isClearlyAfter(times.from(), now) ? claimed.checkedAgainst(HistoryBackups.containing(repository.backups().backups(), end.get()), begun, now, hasLeader) : times;
    }
    List<BackupManifest.Segment> segments = chain.isPresent() ? List.of() : segments(running);
    Optional<BackupManifest.State> state = chain.isPresent() ? Optional.empty() : Optional.of(state(running));
    if (!running.hasContentHash()) {
      settings.err.println("backup: waiting for the member's content hash");
    }
    BackupContentHashResponse hash = running.contentHash();
    long bytes =
        segments.stream().mapToLong(BackupManifest.Segment::bytes).sum()
            + log.chunks().stream().mapToLong(BackupManifest.LogChunk::bytes).sum()
            + state.map(BackupManifest.State::bytes).orElse(0L);
    return new BackupManifest(
        settings.id,
        type,
        source,
        started,
        repository.now(),
        new BackupManifest.Span(
            fromIndex, begun.getIndex(), begun.getTerm(), fromRevision, begun.getRevision(), times.from(), times.to(), Math.max(0, begun.getCompactRevision())),
        new BackupManifest.ContentHash(Integer.toUnsignedLong(hash.getHash()), hash.getHashRevision(), Math.max(0, hash.getCompactRevision())),
        last.map(backup -> new BackupManifest.Previous(backup.id(), backup.sha256())),
        segments,
        log.chunks(),
        state,
        bytes,
        sentBytes.get());
  }

  /** The full backup's state is already frozen, so no checkpoint can come between the two backups. */
  private void close(PublishedBackup end, RunningBackup running, Instant started, boolean hasLeader) throws IOException {
    Set<String> taken = known.stream().map(PublishedBackup::id).collect(Collectors.toSet());
    String id =
        Stream.iterate(started, time -> time.plusSeconds(1)).map(time -> ClusterBackupCommand.generatedId(time, PublishedBackup.CLOSING)).dropWhile(taken::contains).findFirst().orElseThrow();
    Settings asDelta = new Settings(BackupManifest.Type.DELTA, Optional.empty(), id, settings.shared, false, settings.continuous, settings.scratch, settings.err, settings.failPoint);
    BackupRun delta = new BackupRun(asDelta, repository, objects, sources.fresh());
    try {
      delta.closes = Optional.of(DeltaBase.endingAt(known, end));
      try {
        DeltaBase.check(repository, delta.closes.get(), running);
        repository.publish(delta.ship(running, delta.closes, started, hasLeader));
      } catch (BackupException failed) {
        if (failed.reason() != Reason.DELTA_GAP && failed.reason() != Reason.SOURCE_UNAVAILABLE) {
          throw failed;
        }
        // Another member may have the log.
        delta.known = known;
        delta.attempts();
      }
      settings.err.println("backup: closed the previous chain with delta " + id);
    } catch (BackupException failed) {
      if (failed.reason() == Reason.DESTINATION_UNAVAILABLE) {
        throw failed;
      }
      settings.err.println("backup: warning: cannot close the chain of backup " + end.id() + ": " + failed.problem());
    }
  }

  private static Optional<BackupManifest.History> history(BackupBeginResponse begun) {
    return begun.getHistoryId().isEmpty() ? Optional.empty() : Optional.of(new BackupManifest.History(begun.getHistoryId(), begun.getHistoryOrigin()));
  }

  /**
   * From: of the checkpoint's entry; when the log does not tell, of the first one behind it. To: what a member has when it is frozen is all that was committed a margin of time before; and
   * all before the millisecond of its last entry. A member without a leader may have been cut off for long, so only its last entry counts.
   */
  private static BackupTimes times(BackupBeginResponse begun, LogShipping log, Optional<PublishedBackup> last, boolean hasLeader) {
    long frozen = begun.getTimeMillis() - TIME_MARGIN_MILLIS;
    long checkpoint = begun.getCheckpointTimeMillis();
    long first = checkpoint > 0 ? checkpoint : log.firstMillis() > 0 ? log.firstMillis() : frozen;
    Instant from = last.map(backup -> backup.manifest().span().toTime()).orElse(Instant.ofEpochMilli(first));
    Instant to = Instant.ofEpochMilli(Math.max(hasLeader ? frozen : 0, log.lastMillis() - 1));
    return new BackupTimes(from, to.isBefore(from) ? from : to);
  }

  private BackupManifest.State state(RunningBackup running) throws IOException {
    BackupBeginResponse begun = running.begun;
    BackupState.Builder state = BackupState.newBuilder().setGenesis(begun.getGenesis());
    if (begun.getCheckpointIndex() > 0) {
      BackupFile manifest = begun.getFiles(0);
      state.setManifestName(manifest.getName()).setManifest(ByteString.copyFrom(running.read(manifest)));
    }
    Repository.Kept kept = repository.put(Kind.STATE, Content.of(state.build().toByteArray()));
    sentBytes.addAndGet(kept.sentBytes());
    return new BackupManifest.State(kept.hex(), kept.bytes(), kept.compressedBytes());
  }

  private List<BackupManifest.Segment> segments(RunningBackup running) throws IOException {
    BackupBeginResponse begun = running.begun;
    if (begun.getCheckpointIndex() == 0) {
      return List.of();
    }
    return new SegmentShipping(repository, known, running, settings, sentBytes::addAndGet).ship(begun.getFilesList().subList(1, begun.getFilesCount()));
  }
}
