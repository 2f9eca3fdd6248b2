package io.kvorum.server.migrate;

import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files of etcd's WAL, locked as etcd locks them. While this is open, etcd cannot start on
 * them. Nothing else in this process may open them, because closing any descriptor of a file
 * releases the lock on it.
 */
public final class EtcdWalDirectory implements AutoCloseable {
  private static final Pattern NAME = Pattern.compile("[0-9a-f]{16}-[0-9a-f]{16}\\.wal");

  /** Also matches what a repair has set aside, and the next file, which is prepared in advance. */
  private static final Pattern ANY_NAME = Pattern.compile(NAME + "(\\.broken)?|\\d+\\.tmp");

  private static final int SEQUENCE_DIGITS = 16;

  private final Path path;
  private final List<FileChannel> channels = new ArrayList<>();
  private final List<EtcdWalFile> files = new ArrayList<>();

  private EtcdWalDirectory(Path path) {
    this.path = path;
  }

  /** Whether etcd keeps a file of this name in its WAL directory. */
  public static boolean isEtcdFile(String name) {
    return ANY_NAME.matcher(name).matches();
  }

  /** Lists the WAL files, oldest first. A directory that does not exist has none. */
  public static List<Path> list(Path directory) throws IOException {
    if (!CheckedFiles.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(file -> NAME.matcher(file.getFileName().toString()).matches())
          .sorted()
          .toList();
    }
  }

  /**
   * Opens and locks the files, without changing them.
   *
   * @throws RefusedFileException if one is locked or missing
   */
  public static EtcdWalDirectory lock(Path path) throws IOException {
    return open(path, true);
  }

  /** As {@link #lock}. Without the lock, it opens the files read-only, and etcd may be running. */
  public static EtcdWalDirectory open(Path path, boolean lock) throws IOException {
    EtcdWalDirectory directory = new EtcdWalDirectory(path);
    try {
      List<Path> found = list(path);
      for (Path file : found) {
        directory.add(file, lock);
      }
      for (int i = 1; i < found.size(); i++) {
        if (sequence(found.get(i)) != sequence(found.get(i - 1)) + 1) {
          throw new RefusedFileException(
              "the WAL in "
                  + path
                  + " is damaged: the file after "
                  + found.get(i - 1).getFileName()
                  + " is missing");
        }
      }
      return directory;
    } catch (IOException | RuntimeException failed) {
      directory.close();
      throw failed;
    }
  }

  private static long sequence(Path file) {
    return Long.parseUnsignedLong(file.getFileName().toString(), 0, SEQUENCE_DIGITS, 16);
  }

  private void add(Path file, boolean lock) throws IOException {
    StandardOpenOption access = lock ? StandardOpenOption.WRITE : StandardOpenOption.READ;
    FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, access);
    channels.add(channel);
    if (lock && !tryLock(channel)) {
      throw new RefusedFileException(
          "it is in use by another process (" + file + " is locked); stop etcd first");
    }
    files.add(new EtcdWalFile(file, channel));
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException heldByThisProcess) {
      return false;
    }
  }

  Path path() {
    return path;
  }

  List<EtcdWalFile> files() {
    return files;
  }

  @Override
  public void close() throws IOException {
    for (FileChannel channel : channels) {
      channel.close();
    }
  }
}
