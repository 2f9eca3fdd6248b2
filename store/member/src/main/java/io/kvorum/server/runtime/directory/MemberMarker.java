package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.server.base.Version;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.runtime.directory.DataDirectory.RefusedException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Properties;

/**
 * What the {@link MarkerFile} of a data directory records: its format, its member and the place of
 * its WAL.
 *
 * @param member the directory that holds the file
 */
public record MemberMarker(Path member) {
  /** The format of a new directory. */
  private static final int FORMAT = 1;

  /**
   * The format from feature level 4 on, and the newest that this version opens. Older releases
   * would drop that level's state from the checkpoint, so they must refuse it.
   */
  private static final int FORMAT_OF_LEVEL_4 = 2;

  /** In the marker: where the log is. */
  private static final String LOG = "log";

  /** In the marker: {@code member/log} is a link or a mount point. */
  private static final String LOG_MOUNTED = "log-mounted";

  private static final String INSIDE = "inside";

  /** Takes the data directory. */
  public static MemberMarker of(Path root) {
    return new MemberMarker(root.resolve("member"));
  }

  private MarkerFile file() {
    return new MarkerFile(member);
  }

  boolean exists() throws IOException {
    return file().exists();
  }

  /** Marks an empty directory, and returns whether it was one. A newer format is refused. */
  boolean createIfAbsent(Path root, Path log) throws IOException, RefusedException {
    Path marker = member.resolve(MarkerFile.NAME);
    if (exists()) {
      requireKnownFormat();
      return false;
    }
    if (Directories.hasLog(log)) {
      throw new RefusedException(
          root
              + " is half-initialised: "
              + log
              + " holds a member's WAL, but the marker file "
              + marker
              + " is missing; mount or put back the whole data directory,"
              + " or give a new member a WAL directory of its own");
    }
    for (Path part : List.of(member.resolve("store"), member.resolve("genesis"))) {
      if (CheckedFiles.exists(part)
          && (!CheckedFiles.isDirectory(part) || Directories.hasVisibleFiles(part))) {
        throw new RefusedException(
            root
                + " is half-initialised: "
                + part
                + " exists, but not the marker file "
                + marker
                + "; put the whole directory back, or "
                + StartException.REPLACE);
      }
    }
    reset();
    try (FileChannel channel = FileChannel.open(root, StandardOpenOption.READ)) {
      channel.force(true);
    }
    return true;
  }

  /** Writes the marker of a new directory. */
  void reset() throws IOException {
    file().write(newContent());
  }

  private static Properties newContent() {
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
  void markConverted(Genesis genesis, Path walDirectory) throws IOException {
    Properties content = newContent();
    content.setProperty("cluster-id", MemberIds.hex(genesis.clusterId()));
    content.setProperty("member-id", MemberIds.hex(genesis.memberId()));
    content.setProperty(LOG, walDirectory == null ? INSIDE : walDirectory.toString());
    file().write(content);
  }

  void requireKnownFormat() throws IOException, RefusedException {
    Properties content = file().read();
    int format = Integer.parseInt(content.getProperty("format"));
    if (format > FORMAT_OF_LEVEL_4) {
      throw new RefusedException(
          member.getParent()
              + " has format "
              + format
              + ", written by "
              + content.getProperty("created-by", "a newer version")
              + "; this version understands up to "
              + FORMAT_OF_LEVEL_4
              + ", so start that version again");
    }
  }

  void raiseFormatForLevel4() throws IOException, RefusedException {
    Properties content = file().read();
    if (!Integer.toString(FORMAT_OF_LEVEL_4)
        .equals(content.setProperty("format", Integer.toString(FORMAT_OF_LEVEL_4)))) {
      content.setProperty("created-by", "kvorum " + Version.kvorum());
      file().write(content);
    }
  }

  /** Whether Raft has been started on the directory. A newer format is refused. */
  boolean hasStarted() throws IOException, RefusedException {
    requireKnownFormat();
    return file().read().containsKey(LOG);
  }

  boolean namesMember() throws IOException, RefusedException {
    return file().read().containsKey("member-id");
  }

  void requireIdentity(String cluster, String id) throws IOException, RefusedException {
    Properties content = file().read();
    String known =
        content.getProperty("cluster-id", cluster) + " " + content.getProperty("member-id", id);
    if (!known.equals(cluster + " " + id)) {
      throw new RefusedException(
          member.getParent()
              + " is marked as data of cluster and member "
              + known
              + ", but holds data of "
              + cluster
              + " "
              + id
              + "; do not mix the files of different members. If a start with"
              + " --force-new-cluster-token was interrupted, repeat it");
    }
  }

  void noteIdentity(String cluster, String id) throws IOException, RefusedException {
    Properties content = file().read();
    content.setProperty("cluster-id", cluster);
    content.setProperty("member-id", id);
    file().write(content);
  }

  /** Where the member's log is, as far as it is noted; null for inside of the directory. */
  public Path knownLog() throws IOException, RefusedException {
    String known = file().read().getProperty(LOG, INSIDE);
    try {
      return known.equals(INSIDE) ? null : Path.of(known);
    } catch (InvalidPathException e) {
      throw file().damaged();
    }
  }

  void noteLog(Path log) throws IOException, RefusedException {
    Properties content = file().read();
    String place =
        log.equals(member.resolve("log")) ? INSIDE : log.toAbsolutePath().normalize().toString();
    if (!place.equals(content.getProperty(LOG))) {
      content.setProperty(LOG, place);
      file().write(content);
    }
  }

  void noteWhetherLogIsMounted() throws IOException, RefusedException {
    Properties content = file().read();
    Path log = member.resolve("log");
    boolean mounted =
        CheckedFiles.isSymbolicLink(log) || (CheckedFiles.exists(log) && MountPoints.contains(log));
    if (mounted
        ? content.setProperty(LOG_MOUNTED, "true") == null
        : content.remove(LOG_MOUNTED) != null) {
      file().write(content);
    }
  }

  /**
   * A member that has a log must not begin another one because a volume is not mounted or an option
   * was left out: what was acknowledged would be gone.
   */
  void requireLog(Path root, Path log) throws IOException, RefusedException {
    String known = file().read().getProperty(LOG);
    if (known != null && !Directories.hasLog(log)) {
      String found =
          CheckedFiles.isDirectory(log)
                  && !Directories.isEmpty(
                      log,
                      EtcdDirectoryGuard.WAL_GUARD,
                      DirectoryLock.NAME,
                      WalIdentity.NAME,
                      WalIdentity.NAME + ".copy")
              ? " has no log files"
              : " is empty";
      String place = known.equals(INSIDE) ? member.resolve("log").toString() : known;
      throw new RefusedException(
          root
              + " has its log in "
              + place
              + ", but "
              + log
              + found
              + "; mount the missing volume, or set --wal-dir as before"
              + adviceForLostVolume(log));
    }
  }

  /** Names the file by which {@link #canRepairLog} knows that the volume is mounted. */
  private String adviceForLostVolume(Path log) throws IOException, RefusedException {
    boolean inside = knownLog() == null;
    if ((inside && !log.equals(member.resolve("log")))
        || !CheckedFiles.exists(member.resolve(WalDamage.STATE_COPY))) {
      return ". If the log is lost, " + StartException.REPLACE;
    }
    return ". If that volume is lost, create the empty file "
        + log.resolve(inside ? WalIdentity.NAME : EtcdDirectoryGuard.WAL_GUARD)
        + ", and the member repairs itself from its peers";
  }

  /**
   * Whether a log that is missing here is lost, rather than on a volume that is not mounted, and
   * the member knows what it held.
   */
  boolean canRepairLog(Path log) throws IOException, RefusedException {
    Path known = knownLog();
    boolean mounted =
        known == null
            ? log.equals(member.resolve("log"))
            : CheckedFiles.exists(log.resolve(EtcdDirectoryGuard.WAL_GUARD));
    if (known == null && file().read().containsKey(LOG_MOUNTED)) {
      mounted &= new WalIdentity(member, log).exists();
    }
    return mounted && CheckedFiles.exists(member.resolve(WalDamage.STATE_COPY));
  }
}
