package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FileErrors;
import io.kvorum.files.SetAside;
import io.kvorum.files.WriteGuard;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Version;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.RepairLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A member's data directory: {@code member/} with a marker that says whose it is, {@code log/}, {@code store/} and {@code received/}, all of mode 0700 with files of mode 0600;
 * what an earlier version or somebody else made for it is tightened. While open it is locked against any other process, and against this one.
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

  /** The format of a new directory. */
  static final int FORMAT = 1;

  /** The format from feature level 4 on, and the newest that this version opens. Older releases would drop that level's state from the checkpoint, so they must refuse it. */
  static final int FORMAT_OF_LEVEL_4 = 2;

  /** In the marker: where the log is. */
  private static final String LOG = "log";

  /** In the marker: {@code member/log} is a link or a mount point. */
  private static final String LOG_MOUNTED = "log-mounted";

  private static final String INSIDE = "inside";
  static final String MARKER = MarkerFile.NAME;

  private boolean formatRaised;
  static final String LOCK = DirectoryLock.NAME;

  /** At the top of each ext4 volume, a blank one too. */
  private static final String LOST_AND_FOUND = "lost+found";

  private final Path root;
  private final Path logDirectory;
  private final DirectoryLock lock;

  /** The same as {@link #lock} while the WAL directory has no lock of its own. */
  private DirectoryLock logLock;

  /** Likewise for the store, which another data directory can reach only through a link or a mount. */
  private DirectoryLock storeLock;

  private Optional<Object> storeInode = Optional.empty();
  private final boolean created;
  private final List<String> warnings;

  private DataDirectory(Path root, Path logDirectory, DirectoryLock lock, boolean created, List<String> warnings) {
    this.root = root;
    this.logDirectory = logDirectory;
    this.lock = lock;
    this.logLock = lock;
    this.storeLock = lock;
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
    make(root);
    make(member);
    DirectoryLock channel = lock(root, member.resolve(LOCK));
    boolean opened = false;
    try {
      boolean created = mark(root, member, log);
      if (!canRepairLog(member, log)) {
        checkLog(root, member, log);
      }
      if (CheckedFiles.isSymbolicLink(member.resolve("store")) && !CheckedFiles.exists(member.resolve("store"))) {
        throw new RefusedException(member.resolve("store") + " is a broken link; mount the missing volume, or correct the link");
      }
      make(log);
      make(member.resolve("store"));
      FilePermissionFixer owners = new FilePermissionFixer();
      owners.restrictAll(member.toRealPath());
      owners.restrict(log, DataDirectory::belongsInLog, member);
      DataDirectory directory = new DataDirectory(root, log, channel, created, owners.warnings());
      directory.lockParts();
      opened = true;
      return directory;
    } finally {
      if (!opened) {
        channel.close();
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
    check(member);
    Path log = Optional.ofNullable(walDirectory != null ? walDirectory : logOf(member)).orElse(member.resolve("log"));
    if (walDirectory == null && log.endsWith("member/wal") && hasLog(member.resolve("wal"))) {
      // In a copy, the marker still names the WAL of the original.
      log = member.resolve("wal");
    }
    // A copy of a directory may lack the empty lock file. The marker then stands in, so that there is a channel to close.
    Path lock = Stream.of(LOCK, MARKER, MARKER + ".copy").map(member::resolve).filter(Files::exists).findFirst().orElseThrow();
    DataDirectory directory = new DataDirectory(root, log, new DirectoryLock(root, lock, true), false, List.of());
    try {
      if (CheckedFiles.exists(log.resolve(LOCK)) && !Files.isSameFile(log, member)) {
        directory.logLock = new DirectoryLock(log, log.resolve(LOCK), true);
      }
      new DirectoryCheck(directory).beforeReading();
      return directory;
    } catch (IOException | RefusedException | RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  private void lockParts() throws IOException, RefusedException {
    try {
      storeInode = DirectoryLock.inode(store());
      if (!Files.isSameFile(logDirectory, member())) {
        logLock = lock(logDirectory, logDirectory.resolve(LOCK));
      }
      if (CheckedFiles.isSymbolicLink(store()) || MountPoints.contains(store())) {
        // A visible file would make an empty store look restored.
        storeLock = lock(store(), store().resolve("." + LOCK));
      }
    } catch (IOException | RefusedException e) {
      close();
      throw e;
    }
  }

  private static boolean belongsInLog(String name) {
    return SegmentedLog.isOwn(name) || WalIdentity.isOwn(name) || List.of(EtcdDirectoryGuard.WAL_GUARD, LOCK, SetAside.NAME).contains(name);
  }

  public WalIdentity walIdentity() {
    return new WalIdentity(member(), logDirectory);
  }

  /** Refuses a directory whose log is gone, or in which etcd has run. */
  public void requireLog() throws IOException, RefusedException {
    new EtcdDirectoryGuard(root, logDirectory).requireAbsent();
    checkLog(root, member(), logDirectory);
  }

  /** A member that has a log must not begin another one because a volume is not mounted or an option was left out: what was acknowledged would be gone. */
  private static void checkLog(Path root, Path member, Path log) throws IOException, RefusedException {
    String known = new MarkerFile(member).read().getProperty(LOG);
    if (known != null && !hasLog(log)) {
      String found = CheckedFiles.isDirectory(log) && !isEmpty(log, EtcdDirectoryGuard.WAL_GUARD, LOCK, WalIdentity.NAME, WalIdentity.NAME + ".copy") ? " has no log files" : " is empty";
      String place = known.equals(INSIDE) ? member.resolve("log").toString() : known;
      throw new RefusedException(root + " has its log in " + place + ", but " + log + found + "; mount the missing volume, or set --wal-dir as before");
    }
  }

  /** Whether a log that is missing here is lost, rather than on a volume that is not mounted, and the member knows what it held. */
  private static boolean canRepairLog(Path member, Path log) throws IOException, RefusedException {
    Path known = logOf(member);
    boolean mounted = known == null ? log.equals(member.resolve("log")) : CheckedFiles.exists(log.resolve(EtcdDirectoryGuard.WAL_GUARD));
    if (known == null && new MarkerFile(member).read().containsKey(LOG_MOUNTED)) {
      mounted &= new WalIdentity(member, log).exists();
    }
    return mounted && CheckedFiles.exists(member.resolve(WalDamage.STATE_COPY));
  }

  public static boolean hasLog(Path directory) throws IOException {
    return CheckedFiles.list(directory).stream().anyMatch(file -> SegmentedLog.isOwn(file.getFileName().toString()));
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

  /** Notes where the log is, just before Raft starts. From then on, a first start is not undone ({@link FirstStart}). */
  public void logBegun() throws IOException, RefusedException {
    logGuard().check();
    if (!hasStarted(root)) {
      walIdentity().delete();
    }
    noteLog(member(), logDirectory);
    try {
      Properties content = new MarkerFile(member()).read();
      boolean mounted = CheckedFiles.isSymbolicLink(member().resolve("log")) || (CheckedFiles.exists(member().resolve("log")) && MountPoints.contains(member().resolve("log")));
      if (mounted ? content.setProperty(LOG_MOUNTED, "true") == null : content.remove(LOG_MOUNTED) != null) {
        new MarkerFile(member()).write(content);
      }
      walIdentity().pair(new SecureRandom());
    } catch (IOException failed) {
      if (!FileErrors.isDiskFull(failed)) {
        throw failed;
      }
      LOGGER.warn("cannot record the identity of the WAL on a full disk; the next start tries again", "wal-dir", logDirectory.toString());
    }
  }

  static void noteLog(Path member, Path log) throws IOException, RefusedException {
    Properties content = new MarkerFile(member).read();
    String place = log.equals(member.resolve("log")) ? INSIDE : log.toAbsolutePath().normalize().toString();
    if (!place.equals(content.getProperty(LOG))) {
      content.setProperty(LOG, place);
      new MarkerFile(member).write(content);
    }
  }

  /** Whether Raft has been started on a member's directory. A newer format is refused. */
  static boolean hasStarted(Path root) throws IOException, RefusedException {
    check(root.resolve("member"));
    return new MarkerFile(root.resolve("member")).read().containsKey(LOG);
  }

  /** Whether the marker or a genesis says which member this is. */
  static boolean hasIdentity(Path root) throws IOException, RefusedException {
    Path member = root.resolve("member");
    return new MarkerFile(member).read().containsKey("member-id") || new GenesisFile(member).read() != null;
  }

  /** Whether this is the first start, or the member began empty or was converted and has not joined its cluster yet. */
  public boolean awaitsFirstLeader() throws IOException, RefusedException {
    return !hasStarted(root) || CheckedFiles.exists(member().resolve(LostDataGuard.UNANNOUNCED)) || CheckedFiles.exists(member().resolve(ConversionFiles.UNVERIFIED));
  }

  /** Turns the directory of a blank member into that of an unfinished first start. */
  public void forgetIdentity() throws IOException {
    walIdentity().delete();
    new MarkerFile(member()).write(newMarker());
  }

  /** Where a member's log is, as far as it is noted; null for inside of the directory. */
  public static Path knownLog(Path root) throws IOException, RefusedException {
    return logOf(root.resolve("member"));
  }

  /** As {@link #knownLog}, for the directory that holds the marker. */
  static Path logOf(Path member) throws IOException, RefusedException {
    String known = new MarkerFile(member).read().getProperty(LOG, INSIDE);
    try {
      return known.equals(INSIDE) ? null : Path.of(known);
    } catch (InvalidPathException e) {
      throw new MarkerFile(member).damaged();
    }
  }

  static void make(Path directory) throws IOException {
    if (!CheckedFiles.isDirectory(directory)) {
      try {
        Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      } catch (NotDirectoryException e) {
        throw new IOException("a part of the path " + directory + " is not a directory", e);
      } catch (FileAlreadyExistsException e) {
        throw new IOException("cannot create the directory " + directory + ", because " + e.getFile() + " is a file or a broken link; mount the missing volume, or correct the path", e);
      }
    }
  }

  static DirectoryLock lock(Path root, Path file) throws IOException, RefusedException {
    return new DirectoryLock(root, file, false);
  }

  /** Guards the writes to {@link #member} and {@link #store}. */
  public WriteGuard guard() {
    return () -> {
      lock.check();
      // A missing store is damage, which a repair handles.
      Optional<Object> found = DirectoryLock.inode(store());
      if (found.isPresent() && !found.equals(storeInode)) {
        throw DirectoryLock.replaced(store());
      }
    };
  }

  /** Guards the writes of the log, which keeps its state copy in {@link #member}. */
  public WriteGuard logGuard() {
    return () -> {
      lock.check();
      if (logDirectory.equals(member().resolve("log"))) {
        logLock.renewIfDeleted();
      }
      logLock.check();
    };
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

  /** Returns whether the directory is new. */
  private static boolean mark(Path root, Path member, Path log) throws IOException, RefusedException {
    Path marker = member.resolve(MARKER);
    if (new MarkerFile(member).exists()) {
      check(member);
      return false;
    }
    if (hasLog(log)) {
      throw new RefusedException(
          root + " is half-initialised: " + log + " holds a member's WAL, but the marker file " + marker + " is missing; mount or put back the whole data directory,"
              + " or give a new member a WAL directory of its own");
    }
    for (Path part : List.of(member.resolve("store"), member.resolve("genesis"))) {
      if (CheckedFiles.exists(part) && (!CheckedFiles.isDirectory(part) || hasVisibleFiles(part))) {
        throw new RefusedException(root + " is half-initialised: " + part + " exists, but not the marker file " + marker + "; put the whole directory back, or replace this member");
      }
    }
    new MarkerFile(member).write(newMarker());
    try (FileChannel channel = FileChannel.open(root, StandardOpenOption.READ)) {
      channel.force(true);
    }
    return true;
  }

  /** File systems and provisioning tools leave hidden files, such as {@code .snapshot} and {@code .keep}. A member has none in its store. */
  public static boolean hasVisibleFiles(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).anyMatch(name -> !name.startsWith(".") && !name.equals(LOST_AND_FOUND));
    }
  }

  private static Properties newMarker() {
    Properties content = new Properties();
    content.setProperty("format", Integer.toString(FORMAT));
    content.setProperty("created-by", "kvorum " + Version.kvorum());
    return content;
  }

  /**
   * Writes the marker of a member that has a log from the beginning.
   *
   * @param walDirectory absolute and normalized, or null for inside
   */
  static void markConverted(Path member, Genesis genesis, Path walDirectory) throws IOException {
    Properties content = newMarker();
    content.setProperty("cluster-id", MemberIds.hex(genesis.clusterId()));
    content.setProperty("member-id", MemberIds.hex(genesis.memberId()));
    content.setProperty(LOG, walDirectory == null ? INSIDE : walDirectory.toString());
    new MarkerFile(member).write(content);
  }

  /**
   * Notes in the marker whose data this is; once noted it must stay so.
   *
   * @param cluster the cluster's id, hexadecimal
   * @param id the member's id, hexadecimal
   * @throws RefusedException when the directory was mixed up with another member's
   */
  public void identify(String cluster, String id) throws IOException, RefusedException {
    requireIdentity(cluster, id);
    Properties content = new MarkerFile(member()).read();
    if (!content.containsKey("member-id")) {
      content.setProperty("cluster-id", cluster);
      content.setProperty("member-id", id);
      new MarkerFile(member()).write(content);
    }
  }

  void requireIdentity(String cluster, String id) throws IOException, RefusedException {
    Properties content = new MarkerFile(member()).read();
    String known = content.getProperty("cluster-id", cluster) + " " + content.getProperty("member-id", id);
    if (!known.equals(cluster + " " + id)) {
      throw new RefusedException(root + " is marked as data of cluster and member " + known + ", but holds data of " + cluster + " " + id + "; do not mix the files of different members");
    }
  }

  /** Raises the marker's format if the cluster's feature level needs that. It must happen before a checkpoint has that level. */
  public synchronized void noteFeatureLevel(int level) {
    if (level < FeatureLevel.STANDBY_AND_QUOTAS || formatRaised) {
      return;
    }
    try {
      lock.check();
      Properties content = new MarkerFile(member()).read();
      if (!Integer.toString(FORMAT_OF_LEVEL_4).equals(content.setProperty("format", Integer.toString(FORMAT_OF_LEVEL_4)))) {
        content.setProperty("created-by", "kvorum " + Version.kvorum());
        new MarkerFile(member()).write(content);
      }
      formatRaised = true;
    } catch (IOException | RefusedException failed) {
      throw new UncheckedIOException(new IOException("cannot raise the format in " + member().resolve(MARKER) + ": " + failed.getMessage(), failed));
    }
  }

  /** Notes that the member's data is that of another cluster from now on. */
  public void reidentify(String cluster, String id) throws IOException, RefusedException {
    Properties content = new MarkerFile(member()).read();
    content.setProperty("cluster-id", cluster);
    content.setProperty("member-id", id);
    new MarkerFile(member()).write(content);
  }

  private static void check(Path member) throws IOException, RefusedException {
    Properties content = new MarkerFile(member).read();
    int format = Integer.parseInt(content.getProperty("format"));
    if (format > FORMAT_OF_LEVEL_4) {
      throw new RefusedException(
          member.getParent() + " has format " + format + ", written by " + content.getProperty("created-by", "a newer version")
              + "; this version understands up to " + FORMAT_OF_LEVEL_4);
    }
  }

  /** Whether a directory holds nothing but what a new file system has, and entries of these names. */
  public static boolean isEmpty(Path directory, String... ignored) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).allMatch(name -> name.equals(LOST_AND_FOUND) || List.of(ignored).contains(name));
    }
  }

  /** Names of other files in the root, which are left alone. */
  public List<String> strangers() throws IOException {
    try (Stream<Path> files = Files.list(root)) {
      return files.map(file -> file.getFileName().toString()).filter(name -> !name.equals("member") && !name.equals("fixtures") && !name.equals(LOST_AND_FOUND)).sorted().toList();
    }
  }

  /** What its user should know: who else may read, and whether space is reserved. */
  public List<String> warnings() throws IOException {
    List<String> all = new ArrayList<>(warnings);
    Map<String, String> places = new LinkedHashMap<>();
    place(store(), "the data directory " + root, places);
    place(logDirectory, "the log in " + logDirectory, places);
    places.forEach((type, place) -> all.add(PreallocationWarning.warning(type, place)));
    all.removeIf(Objects::isNull);
    return all;
  }

  private static void place(Path directory, String what, Map<String, String> places) {
    try {
      places.putIfAbsent(Files.getFileStore(directory).type(), what);
    } catch (IOException unknown) {
      // Below a root that is no mount point, as in a chroot, nobody can say what file system it is.
    }
  }

  /** Whether a restore or an import has filled the store, and no member has started on it yet. */
  public boolean isFreshlyRestored() throws IOException, RefusedException {
    return !new MarkerFile(member()).read().containsKey(LOG) && hasVisibleFiles(store());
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
    return new MarkerFile(root.resolve("member")).exists();
  }

  @Override
  public void close() throws IOException {
    try (lock; var _ = storeLock) {
      logLock.close();
    }
  }
}
