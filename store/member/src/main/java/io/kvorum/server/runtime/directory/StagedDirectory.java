package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.MemberIds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * A data directory in the making: everything is written to {@code DIR.importing} beside it and renamed when it is whole and durable, so that a member never starts on half of it. What a
 * killed attempt left behind is removed by the next one.
 *
 * <p>A directory that exists may be a mount point, which no rename can replace or reach from outside. Then all is written to {@code DIR/.importing}, and {@code member} is moved up.
 */
public final class StagedDirectory implements AutoCloseable {
  private static final String SUFFIX = ".importing";
  private static final int DELETE_ATTEMPTS = 5;

  private final Path target;
  private final Path staging;
  private final Thread onSignal = new Thread(this::abandon, "staging-cleanup");
  private DataDirectory directory;
  private boolean finished;
  private boolean abandoned;

  private StagedDirectory(Path target, Path staging) {
    this.target = target;
    this.staging = staging;
  }

  /**
   * Begins.
   *
   * @param target must not exist, or hold only hidden files and directories without data
   * @throws DataDirectory.RefusedException when it is not, or another process is at it
   */
  public static StagedDirectory create(Path target) throws IOException, DataDirectory.RefusedException {
    Path whole = target.toAbsolutePath().normalize();
    if (CheckedFiles.exists(whole) && !(CheckedFiles.isDirectory(whole) && isBlank(whole))) {
      throw new DataDirectory.RefusedException("data-dir " + target + " is not empty");
    }
    for (Path part : Stream.of("member", "member/wal", "member/snap", "member/log", "member/store").map(whole::resolve).toList()) {
      if (CheckedFiles.exists(part) && !Files.getAttribute(part, "unix:dev").equals(Files.getAttribute(whole, "unix:dev"))) {
        throw new DataDirectory.RefusedException(part + " is a mount point, which cannot be replaced; use another data-dir, and then move its files here");
      }
    }
    Path beside = beside(whole);
    Path inside = whole.resolve(SUFFIX);
    for (Path left : List.of(beside, inside)) {
      if (CheckedFiles.exists(left)) {
        requireLeftover(left);
        DataDirectory.open(left, null).close();
        FileTrees.delete(left);
      }
    }
    Path staging = Files.isWritable(whole) || CheckedFiles.exists(whole) && !Directories.isEmpty(whole) ? inside : beside;
    StagedDirectory staged = new StagedDirectory(whole, staging);
    staged.open();
    return staged;
  }

  /** An attempt writes only into {@code member}, and no WAL. */
  private static void requireLeftover(Path left) throws IOException, DataDirectory.RefusedException {
    if (CheckedFiles.list(left).stream().anyMatch(entry -> !entry.endsWith("member")) || Directories.hasLog(left.resolve("member/log"))) {
      throw new DataDirectory.RefusedException(left + " is needed for temporary files, but holds data that no restore or import has left there; move it away");
    }
  }

  /** Hidden entries at the top stay as they are. Below, only directories and empty hidden files may exist, so that replacing {@code member} loses nothing. */
  private static boolean isBlank(Path root) throws IOException {
    try (Stream<Path> entries = Files.list(root)) {
      for (Path entry : entries.filter(path -> !isHidden(path) && !path.endsWith("lost+found")).toList()) {
        try (Stream<Path> files = Files.walk(entry)) {
          for (Path file : (Iterable<Path>) files::iterator) {
            if (!CheckedFiles.isDirectory(file, LinkOption.NOFOLLOW_LINKS) && !(isHidden(file) && Files.size(file) == 0)) {
              return false;
            }
          }
        } catch (UncheckedIOException unreadable) {
          throw unreadable.getCause();
        }
      }
    }
    return true;
  }

  private static boolean isHidden(Path path) {
    return path.getFileName().toString().startsWith(".");
  }

  /** Refuses to start a new, empty cluster in a directory that a restore or an import was meant to fill. */
  public static void requireNoUnfinished(Path target) throws IOException, DataDirectory.RefusedException {
    Path whole = target.toAbsolutePath().normalize();
    for (Path left : List.of(beside(whole), whole.resolve(SUFFIX))) {
      if (CheckedFiles.exists(left) && !DataDirectory.isMember(whole)) {
        throw new DataDirectory.RefusedException(
            "a restore or import into " + target + " has not finished, so this member would start empty; run that command again, or delete " + left + " to start without its data");
      }
    }
  }

  private static Path beside(Path whole) {
    return whole.resolveSibling(whole.getFileName() + SUFFIX);
  }

  private synchronized void open() throws IOException, DataDirectory.RefusedException {
    Runtime.getRuntime().addShutdownHook(onSignal);
    directory = DataDirectory.open(staging, null);
  }

  /** Runs on SIGINT and SIGTERM, while the command may still create files, which can make an attempt fail. */
  private synchronized void abandon() {
    abandoned = true;
    if (directory == null) {
      // Opening failed, so what is there may be another process's.
      return;
    }
    for (int attempt = 0; !finished && attempt < DELETE_ATTEMPTS && !Files.notExists(staging); attempt++) {
      try {
        FileTrees.delete(staging);
      } catch (IOException changed) {
        // The next run removes what the last attempt leaves.
      }
    }
  }

  /** Where the store goes. */
  public Path store() {
    return directory.store();
  }

  /** For files that are fetched; nothing of it may be left at the end. */
  public Path received() {
    return directory.received();
  }

  /** Writes a small file beside the store. */
  public void note(String name, String text) throws IOException {
    PrivateFiles.replace(directory.member().resolve(name), text.getBytes(StandardCharsets.UTF_8));
  }

  /** Says whose it is, makes it durable and puts it in its place. */
  public synchronized void finish(Genesis genesis) throws IOException, DataDirectory.RefusedException {
    if (abandoned) {
      throw new IOException("interrupted by a signal");
    }
    directory.guardAgainstEtcd();
    new EtcdPlaceholders(directory.member()).write();
    new GenesisFile(directory.member()).write(genesis);
    directory.identify(MemberIds.hex(genesis.clusterId()), MemberIds.hex(genesis.memberId()));
    for (Path path : List.of(directory.store(), directory.member(), staging)) {
      force(path);
    }
    if (staging.startsWith(target)) {
      Path member = target.resolve("member");
      if (CheckedFiles.exists(member) && isBlank(target)) {
        FileTrees.delete(member);
      }
      Files.move(directory.member(), member, StandardCopyOption.ATOMIC_MOVE);
      Files.delete(staging);
    } else {
      Files.move(staging, target, StandardCopyOption.ATOMIC_MOVE);
    }
    finished = true;
    force(staging.getParent());
  }

  private static void force(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Gives the lock back; removes what was not finished. */
  @Override
  public void close() throws IOException {
    directory.close();
    try {
      Runtime.getRuntime().removeShutdownHook(onSignal);
    } catch (IllegalStateException shuttingDown) {
      return;
    }
    if (!finished) {
      FileTrees.delete(staging);
    }
  }
}
