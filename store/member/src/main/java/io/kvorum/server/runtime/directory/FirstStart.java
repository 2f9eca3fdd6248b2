package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.segment.ReadOnlyRevisionLog;
import io.kvorum.raft.log.DryRunDisk;
import io.kvorum.raft.log.FileDisk;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.LogVolume;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.logging.Log;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Removes the files of a first start that did not get as far as Raft, so that they cannot change
 * the next start. A start that fails does this itself, and after a kill the next start does it.
 *
 * <p>The marker records the location of the WAL just before Raft starts ({@link
 * DataDirectory#logBegun}). Files are only deleted if that record is missing, and if the WAL and
 * the store show that the member is blank: it has no vote, no entry and no data.
 */
public final class FirstStart {
  private static final Log LOG = Log.of(FirstStart.class);

  private static final Pattern STATE_FILES =
      Pattern.compile("(genesis|peers|repairs|chains)(\\.copy)?(\\.tmp)?");
  private static final Pattern MARKER_FILES = Pattern.compile("kvorum(\\.copy)?(\\.tmp)?");
  private static final Pattern STORE_FILES = Pattern.compile("MANIFEST|.*\\.(seg|side|tmp)");

  private final Path root;
  private final Path member;
  private final MemberMarker marker;
  private final Path log;

  /** The directories that did not exist before this start, the deepest first. */
  private final List<Path> missing = new ArrayList<>();

  /** Takes the data directory, and the WAL directory or null, before anything is written. */
  public FirstStart(Path root, Path walDirectory) {
    this.root = root;
    this.member = root.resolve("member");
    this.marker = new MemberMarker(member);
    this.log = walDirectory == null ? member.resolve("log") : walDirectory;
    for (Path deepest : List.of(log, member.resolve("store"))) {
      for (Path path = deepest.toAbsolutePath();
          Files.notExists(path, LinkOption.NOFOLLOW_LINKS);
          path = path.getParent()) {
        missing.add(path);
      }
    }
    missing.sort(Comparator.comparingInt(Path::getNameCount).reversed());
  }

  /** Removes what an earlier first start has left, and returns whether there was such a start. */
  public boolean removeLeftovers() throws IOException, DataDirectory.RefusedException {
    if (!DataDirectory.isMember(root)
        || marker.hasStarted()
        || new ConversionFiles(root, null, FailPoint.NONE).isInterrupted()) {
      return false;
    }
    try (var _ = DirectoryLocks.lockMember(root)) {
      if (marker.hasStarted()) {
        return false;
      }
      // In a restored directory, this file would tie the member to the --wal-dir of that start.
      Files.deleteIfExists(member.resolve(WalDamage.STATE_COPY));
      // A WAL with an identity belongs to a member that has started.
      if (!isBlank() || (new WalIdentity(member, log).exists() && Directories.hasLog(log))) {
        return false;
      }
      try (var _ = lockWal(log)) {
        deleteState();
        new EtcdDirectoryGuard(root, log).remove();
      }
      delete(member, MARKER_FILES.asMatchPredicate());
      delete(member, name -> name.startsWith(LostDataGuard.UNANNOUNCED));
      return true;
    }
  }

  /**
   * Deals with the blank WAL of a first start that never found its cluster. It is deleted if its
   * data directory is gone, and moved if {@code --wal-dir} has changed.
   */
  public void releaseBlankWal() throws IOException, DataDirectory.RefusedException {
    if (new ConversionFiles(root, null, FailPoint.NONE).isInterrupted()) {
      return;
    }
    EtcdDirectoryGuard guard = new EtcdDirectoryGuard(root, log);
    if (!DataDirectory.isMember(root)) {
      // A process that starts at the same time writes its genesis before its WAL.
      if (guard.ownsWal() && isBlank(log) && Files.notExists(member.resolve("genesis"))) {
        try (var _ = lockWal(log)) {
          delete(log, SegmentedLog::isOwn);
          new WalIdentity(member, log).delete();
        }
      }
      return;
    }
    if (Directories.hasLog(log)
        || !CheckedFiles.exists(member.resolve(LostDataGuard.UNANNOUNCED))) {
      return;
    }
    try (var _ = DirectoryLocks.lockMember(root)) {
      Path old = Objects.requireNonNullElse(marker.knownLog(), member.resolve("log"));
      boolean own =
          old.equals(member.resolve("log")) || new EtcdDirectoryGuard(root, old).ownsWal();
      if (own && marker.hasStarted() && new FirstStart(root, old).isBlank()) {
        try (var _ = lockWal(old)) {
          moveBlankWal(old, guard);
        }
      }
    }
  }

  private void moveBlankWal(Path old, EtcdDirectoryGuard guard)
      throws IOException, DataDirectory.RefusedException {
    // The second copy of the state knows a vote that a damaged WAL has lost.
    var copy = WalDamage.stateCopy(member, true);
    LogOptions dryRun = LogOptions.defaults().withDisk(new DryRunDisk(new FileDisk()));
    try (var wal = SegmentedLog.open(old, dryRun, LogVolume.UNLIMITED, copy)) {
      if (wal.damage().isPresent()) {
        return;
      }
    }
    guard.requireAbsent();
    var _ = new WalIdentity(member, log).verify();
    Directories.make(log);
    try (var _ = lockWal(log)) {
      guard.guard();
      delete(member, WalDamage.STATE_COPY::equals);
      SegmentedLog.open(log, LogOptions.defaults()).close();
    }
    marker.noteLog(log);
    delete(
        old,
        name ->
            SegmentedLog.isOwn(name)
                || WalIdentity.isOwn(name)
                || name.equals(EtcdDirectoryGuard.WAL_GUARD));
  }

  /** Locks a WAL directory, if it exists, and leaves no lock file behind. */
  private Closeable lockWal(Path wal) throws IOException, DataDirectory.RefusedException {
    if (!CheckedFiles.isDirectory(wal)
        || DirectoryLock.inode(wal).equals(DirectoryLock.inode(member))) {
      return () -> {};
    }
    DirectoryLock lock = DirectoryLocks.lockWal(wal);
    return () -> {
      try (lock) {
        delete(wal, DirectoryLock.NAME::equals);
      }
    };
  }

  /** Removes what this start has created, if it has failed as a first start. */
  public void undo() {
    try {
      if (removeLeftovers() || missing.contains(member.toAbsolutePath())) {
        removeDirectories();
      } else if (!missing.isEmpty() && DataDirectory.isMember(root)) {
        // An empty directory would be in the way of the one that a person moves back.
        try (var _ = DirectoryLocks.lockMember(root)) {
          removeEmptyDirectories();
        }
      }
    } catch (IOException | DataDirectory.RefusedException failed) {
      LOG.debug("the next start cleans up after this one", "error", failed.toString());
    }
  }

  private void removeDirectories() throws IOException, DataDirectory.RefusedException {
    if (DataDirectory.isMember(root)) {
      return;
    }
    Path lock = member.resolve(DirectoryLock.NAME);
    if (CheckedFiles.exists(lock)) {
      try (var _ = DirectoryLocks.lockMember(root)) {
        delete(member, MARKER_FILES.asMatchPredicate().or(DirectoryLock.NAME::equals));
      }
    }
    removeEmptyDirectories();
  }

  private void removeEmptyDirectories() throws IOException, DataDirectory.RefusedException {
    if (missing.contains(log.toAbsolutePath())) {
      lockWal(log).close();
    }
    for (Path directory : missing) {
      try {
        Files.deleteIfExists(directory);
      } catch (DirectoryNotEmptyException inUse) {
        // It holds the certificates of --auto-tls, or the files of another program.
      }
    }
  }

  /** Whether the member began empty, and has since stored no vote, no entry and no data. */
  public boolean isBlank() throws IOException, DataDirectory.RefusedException {
    boolean beganEmpty =
        CheckedFiles.exists(member.resolve(LostDataGuard.UNANNOUNCED))
            || (!marker.namesMember() && new GenesisFile(member).read() == null);
    boolean walLost = marker.hasStarted() && !Directories.hasLog(log);
    if (!beganEmpty || walLost || CheckedFiles.exists(member.resolve(LostDataGuard.LOST_DATA))) {
      return false;
    }
    try {
      RevisionLog.Manifest checkpoint = ReadOnlyRevisionLog.readCheckpoint(member.resolve("store"));
      return isBlank(log) && checkpoint.index() == 0 && checkpoint.revision() <= 1;
    } catch (IOException unreadable) {
      return false;
    }
  }

  private static boolean isBlank(Path walDirectory) throws IOException {
    ReadOnlyLog wal = ReadOnlyLog.open(walDirectory);
    return wal.hardState().term() == 0
        && wal.lastIndex() == 0
        && wal.appliedIndex() == 0
        && !wal.isEndLost();
  }

  /** Deletes the genesis, the WAL and the store of a blank member. The caller holds the lock. */
  public void deleteState() throws IOException {
    Files.deleteIfExists(member.resolve(WalDamage.STATE_COPY));
    delete(log, SegmentedLog::isOwn);
    delete(member.resolve("store"), STORE_FILES.asMatchPredicate());
    delete(member, STATE_FILES.asMatchPredicate());
  }

  /** Deletes durably, so that a crash cannot change the order of the steps. */
  static void delete(Path directory, Predicate<String> name) throws IOException {
    if (!CheckedFiles.isDirectory(directory)) {
      return;
    }
    try (Stream<Path> files = Files.list(directory);
        FileChannel channel = FileChannel.open(directory)) {
      for (Path file : files.filter(file -> name.test(file.getFileName().toString())).toList()) {
        Files.delete(file);
      }
      channel.force(true);
    }
  }
}
