package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FileErrors;
import io.kvorum.files.SetAside;
import io.kvorum.files.WriteGuard;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.RepairLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A member's data directory: {@code member/} with a {@link MemberMarker} that says whose it is, {@code log/}, {@code store/} and {@code received/}, all of mode 0700 with files of mode 0600;
 * what an earlier version or somebody else made for it is tightened. While open it is locked ({@link DirectoryLocks}) against any other process, and against this one.
 *
 * <p>Opening, in this order:
 *
 * <ol>
 *   <li>etcd's own data ({@link EtcdDirectoryGuard}) is refused. A starting member converts it before ({@link io.kvorum.server.runtime.EtcdConversion}).
 *   <li>The directory is made and locked; a second process is refused.
 *   <li>A marker of a newer format is refused, and so is a directory with a log or a store but no marker.
 *   <li>Without a marker one is written, forced, renamed into place, and the directory is forced. A crash before leaves an empty directory.
 *   <li>The WAL directory is locked too. {@link DirectoryCheck} then proves that the two belong together.
 * </ol>
 */
public final class DataDirectory implements AutoCloseable {
  private static final Log LOGGER = Log.of(DataDirectory.class);

  private final Path root;
  private final Path logDirectory;
  private final MemberMarker marker;
  private final DirectoryLocks locks;
  private final boolean created;
  private final List<String> warnings;
  private boolean formatRaised;

  private DataDirectory(Path root, Path logDirectory, DirectoryLocks locks, boolean created, List<String> warnings) {
    this.root = root;
    this.logDirectory = logDirectory;
    this.marker = MemberMarker.of(root);
    this.locks = locks;
    this.created = created;
    this.warnings = warnings;
  }

  /** The directory cannot be used; one line for the user. */
  public static final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    final DataState state;

    public RefusedException(String message) {
      this(message, DataState.REFUSED);
    }

    RefusedException(String message, DataState state) {
      super(message);
      this.state = state;
    }
  }

  /**
   * Opens or makes the directory.
   *
   * @param walDirectory where the log is kept, null for inside
   * @throws RefusedException when it belongs to something else, is newer, locked or half-initialised
   */
  public static DataDirectory open(Path root, Path walDirectory) throws IOException, RefusedException {
    Path member = root.resolve("member");
    Path log = walDirectory == null ? member.resolve("log") : walDirectory;
    if (CheckedFiles.exists(root) && !CheckedFiles.isDirectory(root)) {
      throw new RefusedException(root + " is not a directory");
    }
    new EtcdDirectoryGuard(root, log).requireAbsent();
    Directories.make(root);
    Directories.make(member);
    DirectoryLocks locks = DirectoryLocks.exclusive(root, log);
    boolean opened = false;
    try {
      MemberMarker marker = new MemberMarker(member);
      boolean created = marker.createIfAbsent(root, log);
      if (!marker.canRepairLog(log)) {
        marker.requireLog(root, log);
      }
      if (CheckedFiles.isSymbolicLink(member.resolve("store")) && !CheckedFiles.exists(member.resolve("store"))) {
        throw new RefusedException(member.resolve("store") + " is a broken link; mount the missing volume, or correct the link");
      }
      Directories.make(log);
      Directories.make(member.resolve("store"));
      FilePermissionFixer owners = new FilePermissionFixer();
      owners.restrictAll(member.toRealPath());
      owners.restrict(log, DataDirectory::belongsInLog, member);
      locks.lockParts();
      DataDirectory directory = new DataDirectory(root, log, locks, created, owners.warnings());
      opened = true;
      return directory;
    } finally {
      if (!opened) {
        locks.close();
      }
    }
  }

  /**
   * Opens the directory of a stopped member without writing to it, so it may be on a read-only mount. No member can start on it until it is closed.
   *
   * @param walDirectory where the log is kept, null for where the member had it
   * @throws RefusedException when it is newer, or a member runs on it
   */
  public static DataDirectory openReadOnly(Path root, Path walDirectory) throws IOException, RefusedException {
    Path member = root.resolve("member");
    MemberMarker marker = new MemberMarker(member);
    marker.requireKnownFormat();
    Path log = Optional.ofNullable(walDirectory != null ? walDirectory : marker.knownLog()).orElse(member.resolve("log"));
    if (walDirectory == null && log.endsWith("member/wal") && Directories.hasLog(member.resolve("wal"))) {
      // In a copy, the marker still names the WAL of the original.
      log = member.resolve("wal");
    }
    DataDirectory directory = new DataDirectory(root, log, DirectoryLocks.shared(root, log), false, List.of());
    try {
      new DirectoryCheck(directory).beforeReading();
      return directory;
    } catch (IOException | RefusedException | RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  private static boolean belongsInLog(String name) {
    return SegmentedLog.isOwn(name) || WalIdentity.isOwn(name) || List.of(EtcdDirectoryGuard.WAL_GUARD, DirectoryLock.NAME, SetAside.NAME).contains(name);
  }

  MemberMarker marker() {
    return marker;
  }

  public WalIdentity walIdentity() {
    return new WalIdentity(member(), logDirectory);
  }

  /** Refuses a directory whose log is gone, or in which etcd has run. */
  public void requireLog() throws IOException, RefusedException {
    new EtcdDirectoryGuard(root, logDirectory).requireAbsent();
    marker.requireLog(root, logDirectory);
  }

  /** Repairs the marker and the genesis from their copies, or the copies from them. A full disk only postpones that, because reads use whichever file is intact. */
  public void repairIdentity(RepairLog repairs) {
    try {
      for (Optional<Path> repaired : List.of(new MarkerFile(member()).repair(), new GenesisFile(member()).repair())) {
        repaired.ifPresent(file -> repairs.repaired(RepairLog.Part.IDENTITY, file.getFileName().toString(), "rewritten from its second copy", 0));
      }
    } catch (IOException failed) {
      LOGGER.warn("cannot keep two intact copies of this member's identity; the next start tries again", "error", String.valueOf(failed.getMessage()));
    }
  }

  /** Stops etcd from starting here. Call it before the directory gets a member's data, and at each later start. */
  public void guardAgainstEtcd() {
    new EtcdDirectoryGuard(root, logDirectory).guard();
  }

  /** Shows scripts written for etcd that the directory has data. A failure, on a full disk for example, does not stop the member. */
  private void writePlaceholders() {
    try {
      new EtcdPlaceholders(member()).write();
    } catch (IOException failed) {
      LOGGER.warn("cannot write member/snap/db and member/wal, so scripts may take this member for an empty one; the next start tries again", "error", failed.toString());
    }
  }

  /** Notes where the log is, just before Raft starts. From then on, a first start is not undone ({@link FirstStart}). */
  public void logBegun() throws IOException, RefusedException {
    logGuard().check();
    if (!marker.hasStarted()) {
      walIdentity().delete();
    }
    marker.noteLog(logDirectory);
    try {
      marker.noteWhetherLogIsMounted();
      walIdentity().pair(new SecureRandom());
    } catch (IOException failed) {
      if (!FileErrors.isDiskFull(failed)) {
        throw failed;
      }
      LOGGER.warn("cannot record the identity of the WAL on a full disk; the next start tries again", "wal-dir", logDirectory.toString());
    }
    writePlaceholders();
    // The locks can be renewed from now on, because this notes the files that identify the directories.
    logGuard().check();
  }

  /** Whether this is the first start, or the member began empty or was converted and has not joined its cluster yet. */
  public boolean awaitsFirstLeader() throws IOException, RefusedException {
    return !marker.hasStarted() || CheckedFiles.exists(member().resolve(LostDataGuard.UNANNOUNCED)) || CheckedFiles.exists(member().resolve(ConversionFiles.UNVERIFIED));
  }

  /** Turns the directory of a blank member into that of an unfinished first start. */
  public void forgetIdentity() throws IOException {
    walIdentity().delete();
    marker.reset();
  }

  /** Guards the writes to {@link #member} and {@link #store}. */
  public WriteGuard guard() {
    return locks::checkMemberAndStore;
  }

  /** Guards the writes of the log, which keeps its state copy in {@link #member}. */
  public WriteGuard logGuard() {
    return locks::checkMemberAndLog;
  }

  /** Stops the member if a directory was replaced, because its further writes would go to files that the next start does not read. */
  public void stopIfReplaced(Consumer<Throwable> stop) {
    try {
      guard().check();
      logGuard().check();
    } catch (WriteGuard.ReplacedException replaced) {
      stop.accept(new StartException("data directory refused", replaced.getMessage()));
    } catch (IOException unknown) {
      // The scrubbers log such errors.
    }
  }

  /**
   * Notes in the marker whose data this is; once noted it must stay so.
   *
   * @param cluster the cluster's id, hexadecimal
   * @param id the member's id, hexadecimal
   * @throws RefusedException when the directory was mixed up with another member's
   */
  public void identify(String cluster, String id) throws IOException, RefusedException {
    marker.requireIdentity(cluster, id);
    if (!marker.namesMember()) {
      marker.noteIdentity(cluster, id);
    }
  }

  /** Raises the marker's format if the cluster's feature level needs that. It must happen before a checkpoint has that level. */
  public synchronized void noteFeatureLevel(int level) {
    if (level < FeatureLevel.STANDBY_AND_QUOTAS || formatRaised) {
      return;
    }
    try {
      locks.checkMember();
      marker.raiseFormatForLevel4();
      formatRaised = true;
    } catch (IOException | RefusedException failed) {
      throw new UncheckedIOException(new IOException("cannot raise the format in " + member().resolve(MarkerFile.NAME) + ": " + failed.getMessage(), failed));
    }
  }

  /** Notes that the member's data is that of another cluster from now on. */
  public void reidentify(String cluster, String id) throws IOException, RefusedException {
    marker.noteIdentity(cluster, id);
  }

  /** Names of other files in the root, which are left alone. */
  public List<String> strangers() throws IOException {
    try (Stream<Path> files = Files.list(root)) {
      return files.map(file -> file.getFileName().toString()).filter(name -> !name.equals("member") && !name.equals("fixtures") && !name.equals(Directories.LOST_AND_FOUND)).sorted().toList();
    }
  }

  /** What its user should know: who else may read, and whether space is reserved. */
  public List<String> warnings() throws IOException {
    List<String> all = new ArrayList<>(warnings);
    all.addAll(PreallocationWarning.warnings(root, store(), logDirectory));
    return all;
  }

  /** Whether a restore or an import has filled the store, and no member has started on it yet. */
  public boolean isFreshlyRestored() throws IOException, RefusedException {
    return !marker.hasStarted() && Directories.hasVisibleFiles(store());
  }

  public boolean isNew() {
    return created;
  }

  public Path member() {
    return root.resolve("member");
  }

  public Path log() {
    return logDirectory;
  }

  public Path store() {
    return member().resolve("store");
  }

  /** Where a warm-up keeps its scratch members. */
  public Path warmUp() {
    return member().resolve("warm-up");
  }

  /** Where a received snapshot's files are collected. */
  Path received() {
    return member().resolve("received");
  }

  /** Whether there is a member's data, without opening it. */
  public static boolean isMember(Path root) throws IOException {
    return MemberMarker.of(root).exists();
  }

  @Override
  public void close() throws IOException {
    locks.close();
  }
}
