package io.kvorum.server.runtime.directory;

import static io.kvorum.client.ShellWords.quote;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FailPoint;
import io.kvorum.files.PrivateFiles;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.migrate.EtcdDatabase;
import io.kvorum.server.migrate.EtcdWalDirectory;
import io.kvorum.server.migrate.RefusedFileException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Replaces etcd's files with Kvorum's, so that a crash at any point loses nothing. Files only move
 * inside {@code member} or inside {@code --wal-dir}, because each may be a mount point.
 *
 * <ol>
 *   <li>The new files are written to {@code member/converting}, and to {@code converting} in a
 *       separate WAL directory. etcd ignores both, and the next attempt deletes them.
 *   <li>{@code member/converting} is renamed to {@code member/.touch}. This one step commits the
 *       conversion and stops etcd from starting ({@link EtcdDirectoryGuard}).
 *   <li>Kvorum's files move into place, and then etcd's move into directories named {@code etcd},
 *       and {@link EtcdPlaceholders} replace them. After a crash, the next start moves the rest.
 *   <li>The empty directory {@code member/.touch/converted} is deleted, which ends the conversion.
 * </ol>
 */
public final class ConversionFiles {
  /** Exists in {@code member} until the member has compared its data with the other members. */
  public static final String UNVERIFIED = "unverified";

  private static final String STAGING = "converting";
  private static final String CONVERTED = "converted";
  private static final String SET_ASIDE = "etcd";

  private final Path root;
  private final Path member;
  private final Path log;
  private final boolean separateLog;
  private final FailPoint failPoint;

  /** Takes the data directory, and {@code --wal-dir} or null. */
  public ConversionFiles(Path root, Path walDirectory, FailPoint failPoint) {
    this.root = root.toAbsolutePath().normalize();
    this.member = this.root.resolve("member");
    this.separateLog = walDirectory != null;
    this.log = separateLog ? walDirectory.toAbsolutePath().normalize() : member.resolve("log");
    this.failPoint = failPoint;
  }

  public Path member() {
    return member;
  }

  public Path snap() {
    return member.resolve("snap");
  }

  public Path etcdWal() {
    return separateLog ? log : member.resolve("wal");
  }

  public Path stagedStore() {
    return staged().resolve("store");
  }

  public Path stagedLog() {
    return separateLog ? log.resolve(STAGING) : staged().resolve("log");
  }

  private Path staged() {
    return member.resolve(STAGING).resolve(CONVERTED);
  }

  private Path committed() {
    return member.resolve(".touch").resolve(CONVERTED);
  }

  /** Whether etcd's files are all that is here. {@link EtcdDirectoryGuard} refuses mixtures. */
  public boolean holdsOnlyEtcd() throws IOException {
    Path database = snap().resolve("db");
    return !CheckedFiles.exists(member.resolve("genesis"))
        && CheckedFiles.exists(database)
        && (!EtcdWalDirectory.list(etcdWal()).isEmpty() || EtcdDatabase.holdsData(database));
  }

  /** Whether a conversion was committed, but not all files are in their places yet. */
  public boolean isInterrupted() throws IOException {
    return CheckedFiles.isDirectory(committed());
  }

  /** Refuses what would make the moves fail after the commit. */
  public void requireMovable() throws IOException {
    if (EtcdWalDirectory.list(etcdWal()).isEmpty()) {
      throw new RefusedFileException(
          etcdWal()
              + " holds no WAL of etcd; set --wal-dir as it was for etcd. If the file is a copied"
              + " snapshot, or the WAL is lost, run kvorum import --skip-hash-check with a new"
              + " --data-dir on "
              + snap().resolve("db")
              + ", which may lack the last writes");
    }
    for (Path directory : etcdDirectories()) {
      if (!CheckedFiles.isSymbolicLink(directory) && MountPoints.contains(directory)) {
        throw new RefusedFileException(
            directory
                + " is a mount point, so it cannot be set aside, and Kvorum would keep its data on"
                + " another volume; mount the volume at the data directory or at member instead");
      }
    }
    List<Path> leftovers = new ArrayList<>(list(log, SegmentedLog::isOwn));
    for (String name : List.of("store", "log", SET_ASIDE)) {
      if (!(separateLog && member.resolve(name).equals(log))) {
        leftovers.addAll(list(member.resolve(name), any -> true));
      }
    }
    leftovers.addAll(list(log.resolve(SET_ASIDE), any -> true));
    if (!leftovers.isEmpty()) {
      throw new RefusedFileException(
          leftovers.getFirst() + " is left from an earlier run of Kvorum; move such files away");
    }
  }

  private List<Path> etcdDirectories() throws IOException {
    return list(member, Set.of("wal", "snap")::contains).reversed().stream()
        .filter(directory -> !directory.equals(log))
        .toList();
  }

  /** Deletes what an attempt has staged. */
  public void discard() throws IOException {
    for (Path staging : List.of(stagedLog(), member.resolve(STAGING))) {
      if (CheckedFiles.exists(staging)) {
        FileTrees.delete(staging);
      }
    }
  }

  public void stage() throws IOException {
    PrivateFiles.makeDirectories(stagedStore());
    PrivateFiles.makeDirectories(stagedLog());
    failPoint.reached("convert.step");
  }

  /** Commits the staged store and log, which must be durable. */
  public void commit(Genesis genesis) throws IOException {
    new GenesisFile(staged()).write(genesis);
    new MemberMarker(staged()).markConverted(genesis, separateLog ? log : null);
    String note = "This member was converted from etcd, and has not compared its hash yet.\n";
    PrivateFiles.replace(staged().resolve(UNVERIFIED), note.getBytes(UTF_8));
    for (Path directory :
        List.of(stagedStore(), stagedLog(), stagedLog().getParent(), staged().getParent())) {
      force(directory);
    }
    // The guard of an earlier member survives rm -rf member/*.
    EtcdDirectoryGuard.removeMemberGuard(member);
    move(member.resolve(STAGING), committed().getParent());
  }

  /** Moves all files of a committed conversion that are not in their places yet. */
  public void finish() throws IOException, DataDirectory.RefusedException {
    DirectoryLock lock = DirectoryLocks.lockMember(root);
    try (lock) {
      requireSameLog();
      new EtcdDirectoryGuard(root, log).guard();
      if (separateLog && CheckedFiles.exists(stagedLog())) {
        moveInto(log.resolve(SET_ASIDE), list(log, EtcdWalDirectory::isEtcdFile));
        moveInto(log, list(stagedLog(), any -> true));
        delete(stagedLog());
      }
      moveInto(member, list(committed(), any -> true));
      for (Path directory : etcdDirectories()) {
        setAside(directory);
      }
      new EtcdPlaceholders(member).write();
      delete(committed());
    }
  }

  /** Keeps the directory and a file in it at all times, because a unit may test after a crash. */
  private void setAside(Path directory) throws IOException {
    Path kept = member.resolve(SET_ASIDE).resolve(directory.getFileName());
    if (CheckedFiles.isSymbolicLink(directory)) {
      moveInto(kept.getParent(), List.of(directory));
    } else if (!CheckedFiles.isSymbolicLink(kept)) {
      // Files that came here during an interruption must not replace those that are kept.
      List<Path> present = CheckedFiles.list(kept);
      List<Path> files =
          list(
              directory,
              name ->
                  !EtcdPlaceholders.NAMES.contains(name) && !present.contains(kept.resolve(name)));
      if (directory.equals(snap())) {
        moveInto(kept, files);
        keepDatabase(snap().resolve("db"), kept.resolve("db"));
      } else {
        new EtcdPlaceholders(member).writeWal();
        moveInto(kept, files);
      }
    }
  }

  private void keepDatabase(Path database, Path kept) throws IOException {
    if (!CheckedFiles.exists(kept, LinkOption.NOFOLLOW_LINKS)) {
      try {
        Files.createLink(kept, database);
        force(kept.getParent());
      } catch (FileSystemException noHardLinks) {
        move(database, kept);
      }
    }
    failPoint.reached("convert.step");
    if (CheckedFiles.isSymbolicLink(database)
        || (EtcdDatabase.holdsData(database) && Files.mismatch(database, kept) == -1)) {
      new EtcdPlaceholders(member).replaceDatabase();
    }
  }

  private void requireSameLog() throws IOException, DataDirectory.RefusedException {
    boolean markerMoved = !new MarkerFile(committed()).exists();
    Path known = new MemberMarker(markerMoved ? member : committed()).knownLog();
    boolean same =
        known == null
            ? !separateLog
            : known.equals(log)
                && (CheckedFiles.exists(stagedLog()) || !list(log, SegmentedLog::isOwn).isEmpty());
    if (!same) {
      throw new DataDirectory.RefusedException(
          "the conversion of "
              + root
              + " was interrupted, and needs its WAL in "
              + (known == null ? member.resolve("log") : known)
              + "; mount the missing volume, or set --wal-dir as before");
    }
  }

  /** The shell command that gives the directories back to etcd, and deletes nothing. */
  public String rollbackCommand() throws IOException {
    String name = unusedName();
    Path kept = root.resolve("member." + name);
    // Without etcd's files, the other steps would only take the data away. Unlike test, ls says so.
    List<String> steps = new ArrayList<>(List.of("ls -d " + quote(member.resolve(SET_ASIDE))));
    if (separateLog) {
      String own = quote(log.resolve(name));
      steps.add("mkdir " + own);
      steps.add("find " + quote(log) + "/ -maxdepth 1 -type f -exec mv {} " + own + " ';'");
      steps.add("mv " + quote(log.resolve(SET_ASIDE)) + "/* " + quote(log));
    }
    boolean logInside = separateLog && log.startsWith(member);
    if (MountPoints.contains(member) || (logInside && MountPoints.contains(log))) {
      // A mount point cannot be renamed, so the files move within member.
      String own = quote(member.resolve(kept.getFileName()));
      String spared = logInside ? " ! -name " + quote(member.relativize(log).getName(0)) : "";
      steps.add("mkdir " + own);
      steps.add(
          "find %s/ -mindepth 1 -maxdepth 1 ! -name %s ! -name %s ! -name lost+found%s -exec mv {} %s ';'"
              .formatted(quote(member), SET_ASIDE, kept.getFileName(), spared, own));
      steps.add("mv " + quote(member.resolve(SET_ASIDE)) + "/* " + quote(member));
      return String.join(" && ", steps);
    }
    steps.add("mv -T " + quote(member) + " " + quote(kept));
    steps.add("mv -T " + quote(kept.resolve(SET_ASIDE)) + " " + quote(member));
    if (logInside) {
      steps.add("mv -T " + quote(kept.resolve(member.relativize(log))) + " " + quote(log));
    }
    return String.join(" && ", steps);
  }

  /** Returns the first of kvorum, kvorum.2 and so on that no earlier rollback has used. */
  private String unusedName() throws IOException {
    for (int number = 1; ; number++) {
      String name = number == 1 ? "kvorum" : "kvorum." + number;
      if (!CheckedFiles.exists(root.resolve("member." + name), LinkOption.NOFOLLOW_LINKS)
          && !CheckedFiles.exists(member.resolve("member." + name), LinkOption.NOFOLLOW_LINKS)
          && !CheckedFiles.exists(log.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
        return name;
      }
    }
  }

  /** The directories that hold etcd's files after the conversion. */
  public List<String> setAside() {
    return (separateLog ? Stream.of(member, log) : Stream.of(member))
        .map(directory -> directory.resolve(SET_ASIDE).toString())
        .toList();
  }

  private void moveInto(Path directory, List<Path> files) throws IOException {
    PrivateFiles.makeDirectories(directory);
    force(directory.getParent());
    force(member);
    for (Path file : files) {
      move(file, directory.resolve(file.getFileName()));
    }
  }

  private void move(Path from, Path to) throws IOException {
    failPoint.reached("convert.step");
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    force(to.getParent());
    force(from.getParent());
  }

  private void delete(Path directory) throws IOException {
    failPoint.reached("convert.step");
    Files.delete(directory);
    force(directory.getParent());
  }

  private static List<Path> list(Path directory, Predicate<String> name) throws IOException {
    return CheckedFiles.list(directory).stream()
        .filter(file -> name.test(file.getFileName().toString()))
        .toList();
  }

  private static void force(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
