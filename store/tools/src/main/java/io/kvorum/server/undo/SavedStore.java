package io.kvorum.server.undo;

import io.kvorum.client.KeyStream;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.backup.BucketOptions;
import io.kvorum.server.backup.DestinationOptions;
import io.kvorum.server.backup.ForkCheck;
import io.kvorum.server.backup.HistoryReplay;
import io.kvorum.server.backup.HistoryReplay.Sink;
import io.kvorum.server.backup.Restoring;
import io.kvorum.server.backup.Selection;
import io.kvorum.server.backup.TimeCheck;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.ChainSelector;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.base.ScratchDirectory;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import io.kvorum.server.migrate.EtcdImport;
import io.kvorum.server.migrate.SnapshotFile;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The backups, WAL or etcd snapshot that the options name, rebuilt in a scratch directory. */
final class SavedStore implements AutoCloseable {
  @Option(names = "--from-backup", paramLabel = "LOCATION", description = "read this repository")
  String backup;

  @Option(names = "--id", paramLabel = "NAME", description = "the backup (default: the newest)")
  String id;

  @Option(names = "--cluster", paramLabel = "ID", description = "whose backups to read")
  private String cluster;

  @Option(names = "--encryption-key-file", paramLabel = "FILE", description = "the backup's key")
  private Path keyFile;

  @Option(names = "--from-wal", description = "read a member's WAL, if there is no backup")
  boolean wal;

  @Option(names = "--scratch", paramLabel = "DIR", description = "directory for temporary files")
  Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

  @Mixin private BucketOptions bucket;

  /** Whether the revisions are those of the live cluster. */
  boolean own = true;

  /** Whether events carry the previous value. */
  boolean previous;

  long lastGapEnd;
  ScratchDirectory temporary;

  /** The chains of one history, by their first revision. */
  private List<Chain> chains = List.of();

  private final Set<String> warnings = new HashSet<>();
  private Session session;
  private Session.Identity live;
  private KeyRange range;
  private PrintStream err;
  private Repository backups;
  private Path directory;
  private String name;
  private Runnable closeStore = () -> {};
  private ReadView view;

  boolean isGiven() {
    return backup != null || wal;
  }

  void connect(CommandContext shell, Session session, Session.Identity live, KeyRange range)
      throws IOException, InterruptedException {
    this.session = session;
    this.live = live;
    this.range = range;
    err = shell.err();
    temporary = ScratchDirectory.create(scratch, "undo", err);
    directory = Files.createDirectory(temporary.directory().resolve("source"));
    if (backup != null) {
      DestinationOptions location = new DestinationOptions(backup, keyFile, bucket);
      id = location.backupId(id, false);
      backups = location.read(shell.environment());
      var all = backups.backups().backups();
      var groups = HistoryBackups.group(id == null ? all : Chain.endingAt(all, id).backups());
      var chosen =
          groups.stream()
              .filter(group -> cluster == null || ChainSelector.isNamed(group, cluster))
              .reduce((earlier, later) -> isLive(earlier) && !isLive(later) ? earlier : later);
      if (chosen.isPresent()) {
        use(chosen.get(), HistoryBackups.containing(all, chosen.get().backups().getLast()));
      }
    }
  }

  private boolean isLive(HistoryBackups group) {
    return group.mayBeOf(live.clusterId(), live.historyId());
  }

  /**
   * Reads the group, which is all or a part of the history. Only --id admits an abandoned chain.
   */
  private void use(HistoryBackups group, HistoryBackups history)
      throws IOException, InterruptedException {
    boolean same = isLive(history) && history.history().isPresent() && !live.historyId().isEmpty();
    List<Chain> continued = Lineage.of(history, same, session, range);
    boolean abandoned = id != null && !contains(continued, id);
    own = isLive(group) && !abandoned;
    if (!isLive(group)) {
      warn("the backups are of another cluster or history: " + group.name());
    }
    var usable = new ArrayList<>(group.backups());
    if (abandoned) {
      warn("backup " + id + " may have writes that a rollback of the disks has discarded");
      usable = new ArrayList<>(Chain.endingAt(usable, id).backups());
    } else {
      var kept =
          continued.stream().flatMap(it -> it.backups().stream()).collect(Collectors.toSet());
      usable.retainAll(kept);
    }
    chains = new ArrayList<>(Chain.covering(usable, new Target.Latest()));
    if (id == null && !chains.equals(Chain.covering(group.backups(), new Target.Latest()))) {
      warn(
          "backups from before a rollback of the disks are left out; name one with --id to read"
              + " it");
    }
    chains.sort(Comparator.comparingLong(SavedStore::start).thenComparingLong(SavedStore::end));
  }

  private static boolean contains(List<Chain> chains, String id) {
    return chains.stream().flatMap(it -> it.backups().stream()).anyMatch(it -> it.id().equals(id));
  }

  private void warn(String text) {
    if (warnings.add(text)) {
      err.println("warning: " + text);
    }
  }

  private static long start(Chain chain) {
    return chain.full().manifest().span().fromRevision();
  }

  private static long end(Chain chain) {
    return chain.last().manifest().span().toRevision();
  }

  /** Returns the revision of the checkpoint that precedes the first one from a time on, or 1. */
  long startBefore(Instant time) {
    var older =
        chains.stream().takeWhile(it -> it.full().manifest().span().fromTime().isBefore(time));
    return older.mapToLong(SavedStore::start).max().orElse(1);
  }

  Source openSnapshot(Path snapshot, long revision) throws IOException, InterruptedException {
    try (SnapshotFile file = SnapshotFile.open(snapshot)) {
      if (!file.hasDigest()) {
        err.println("warning: the snapshot has no checksum, so it may be damaged");
      }
      new EtcdImport(err, System::nanoTime, !file.hasDigest())
          .run(file, MachineState.getDefaultInstance(), directory.resolve("store"));
    }
    own = false;
    openStore("the snapshot");
    return at(range, revision > 0 ? revision : view.revision());
  }

  /** Chooses the state as {@link Source#live} does. Its keys can be read until the next call. */
  Source open(long revision, long millis) throws IOException, InterruptedException {
    String time = millis == 0 ? null : Instant.ofEpochMilli(millis).toString();
    Selection chosen;
    try {
      chosen = Selection.of(backups, id, id == null, cluster, revision, time, err);
    } catch (BackupException failed) {
      boolean placed = revision > 0 || (millis > 0 && own);
      if (failed.reason() != BackupException.Reason.NOT_FOUND || chains.isEmpty() || !placed) {
        throw failed;
      }
      return askMembers(revision, millis, failed.getMessage());
    }
    use(chosen.history(), chosen.history());
    Path received = directory.resolve("received");
    TimeCheck.Result checked;
    try {
      checked = TimeCheck.run(backups, chosen, id != null, received, err, WorkListener.NONE);
    } catch (IllegalArgumentException doubt) {
      Instant end = chosen.history().backups().getLast().manifest().span().toTime();
      if (own && id == null && millis > end.toEpochMilli()) {
        return askMembers(0, millis, "only a misdated backup reaches to that time");
      }
      throw new IllegalArgumentException(
          doubt.getMessage() + "; for undo, write --revision as --rev", doubt);
    }
    checked.warning().ifPresent(warning -> err.println("warning: " + warning));
    chosen = checked.selection();
    String last = chosen.chain().last().id();
    if (!contains(chains, last)) {
      String why = "backup " + last + " is from before a rollback of the disks, so it needs --id";
      if (!own || (revision == 0 && millis == 0)) {
        throw new IOException(why);
      }
      return askMembers(revision, millis, why);
    }
    Restoring restoring = new Restoring(backups, chosen.chain(), chosen.target(), err);
    long index = restoring.run(directory.resolve("store"), received).index();
    if (id == null) {
      ForkCheck.run(backups, chosen, index, err);
      id = last;
    }
    openStore("backup " + id);
    Source found = at(range, view.revision());
    return millis == 0 ? found : new Source(name, found.revision(), millis, found.keys());
  }

  private Source askMembers(long revision, long millis, String why)
      throws IOException, InterruptedException {
    try {
      revision = Source.live("", session, range, revision, millis).revision();
    } catch (IOException unknown) {
      throw new IOException(why + "; " + unknown.getMessage(), unknown);
    }
    return at(range, revision);
  }

  private void openStore(String name) throws IOException {
    MvccStore store = VersionedStore.open(directory.resolve("store"), MvccOptions.DEFAULT);
    this.name = name;
    closeStore = store::close;
    view = store.view();
  }

  /** Reads keys at a revision from the open store, the live history or a replay, in this order. */
  Source at(KeyRange keys, long revision) throws IOException, InterruptedException {
    long oldestLive = holds(revision) ? Long.MAX_VALUE : oldestLive();
    if (revision >= oldestLive) {
      return Source.live("the history", session, keys, revision, 0);
    } else if (!holds(revision) && isGiven()) {
      replay(revision, revision, (_, _) -> {});
    }
    if (!holds(revision)) {
      throw uncovered(revision, oldestLive);
    }
    var rows = view.scan(keys.key().toByteArray(), keys.end().toByteArray(), revision);
    KeyStream pairs = () -> rows.hasNext() ? KeyValue.parseFrom(rows.next().toByteArray()) : null;
    return new Source(name, revision, timeOf(revision), pairs);
  }

  private long oldestLive() throws IOException, InterruptedException {
    return own ? new LiveHistory(session, range, false).oldest() : Long.MAX_VALUE;
  }

  private boolean holds(long revision) {
    return view != null && view.compactRevision() <= revision && revision <= view.revision();
  }

  private long timeOf(long revision) throws IOException, InterruptedException {
    var ending = chains.stream().filter(chain -> end(chain) == revision).findFirst();
    return ending.isPresent()
        ? ending.get().last().manifest().span().toTime().toEpochMilli()
        : own ? Source.timeOf(session, revision) : 0;
  }

  private IOException uncovered(long revision, long oldestLive)
      throws IOException, InterruptedException {
    var edges = new TreeSet<>(chains.stream().map(SavedStore::end).toList());
    edges.addAll(own ? List.of(oldestLive) : List.of());
    edges.addAll(view == null ? List.of() : List.of(view.compactRevision(), view.revision()));
    String text =
        "revision " + revision + " is compacted or missing; the nearest that can be read:";
    for (Long near : Arrays.asList(edges.lower(revision), edges.higher(revision))) {
      if (near != null) {
        long millis = timeOf(near);
        text += " --rev=" + near + (millis > 0 ? " (" + Instant.ofEpochMilli(millis) + ")" : "");
      }
    }
    return new TooOldException(text + (view == null ? "; or use --from-backup or --from-wal" : ""));
  }

  /** Reports the changes that the live history lacks, and returns the revision after them. */
  long changes(long first, long limit, Sink sink) throws IOException, InterruptedException {
    long last = Math.min(limit, oldestLive());
    long newest = chains.stream().mapToLong(SavedStore::end).max().orElse(0);
    for (boolean more = true; more && first <= last; more = first <= newest) {
      long oldest = Math.min(last, replay(first, last, sink));
      if (oldest > first) {
        err.println("warning: nothing has the revisions " + first + " to " + (oldest - 1));
        lastGapEnd = oldest;
      }
      first = Math.max(first, Math.min(last, view.revision()) + 1);
    }
    return first;
  }

  /** Replays the chain that has the first revision, or else the next, and returns its oldest. */
  private long replay(long first, long last, Sink sink) throws IOException {
    discard();
    FileTrees.delete(directory);
    var replay =
        new HistoryReplay(Files.createDirectory(directory), range, first, last, previous, sink);
    closeStore = replay::close;
    if (backup == null) {
      name = "the WAL";
      replay.readMember(session);
    } else if (chains.isEmpty()) {
      throw new IOException("--from-backup has no full backup of that cluster; try --from-wal");
    } else {
      Chain newest = Collections.max(chains.reversed(), Comparator.comparingLong(SavedStore::end));
      var reaching = chains.stream().filter(chain -> end(chain) >= first);
      Chain chain = reaching.reduce((a, b) -> start(b) <= first ? b : a).orElse(newest);
      name = "backup " + chain.last().id() + (last > end(chain) ? " and the WAL" : "");
      replay.read(backups, chain, err);
      if (own && end(chain) == end(newest)) {
        replay.follow(backups, chain, session, err);
      }
    }
    view = replay.view();
    return replay.oldest();
  }

  private void discard() {
    if (view != null) {
      view.close();
      view = null;
    }
    closeStore.run();
    closeStore = () -> {};
  }

  @Override
  public void close() throws IOException {
    try (var _ = temporary;
        var _ = backups) {
      discard();
    }
  }
}
