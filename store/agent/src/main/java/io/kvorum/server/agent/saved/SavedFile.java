package io.kvorum.server.agent.saved;

import com.google.protobuf.ByteString;
import io.kvorum.files.CheckedFiles;
import io.kvorum.server.logging.Log;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * The file operations of a {@link SavedState}. One thread writes, and any thread can delete.
 *
 * <p>A snapshot is written to a temporary file, fsynced and renamed, so a crash leaves the old file
 * or the new one. Changes are appended without fsync, because a reader ignores a torn end. Only the
 * owner can read the files.
 */
public final class SavedFile {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final Log LOG = Log.of(SavedState.class);

  /** Writes the content of a new file. */
  interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  private final Path path;
  private final Path temporary;

  /** Counts the deletions, so that a write that began before one cannot bring the file back. */
  private long generation;

  public SavedFile(Path path) {
    this.path = path;
    this.temporary = path.resolveSibling(path.getFileName() + ".new");
  }

  Path path() {
    return path;
  }

  synchronized long generation() {
    return generation;
  }

  /**
   * Removes what a crash has left, and returns whether the file exists.
   *
   * @throws IOException if the file is another user's, who could have forged it
   */
  boolean recover() throws IOException {
    Files.deleteIfExists(temporary);
    if (!CheckedFiles.exists(path, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    createTemporary().close();
    try {
      if (!CheckedFiles.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
          || !Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(temporary))) {
        throw new IOException("it is not a regular file of the agent's user");
      }
      return true;
    } finally {
      Files.delete(temporary);
    }
  }

  private FileChannel createTemporary() throws IOException {
    return FileChannel.open(
        temporary,
        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  /** Replaces the file unless it has been deleted since this generation, and returns the size. */
  long replace(long since, Content content) throws IOException {
    Files.deleteIfExists(temporary);
    long bytes;
    try (FileChannel channel = createTemporary()) {
      OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
      content.writeTo(out);
      out.flush();
      channel.force(true);
      bytes = channel.size();
    }
    synchronized (this) {
      if (generation == since) {
        Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
      } else {
        Files.deleteIfExists(temporary);
      }
    }
    syncDirectory();
    return bytes;
  }

  /** Appends to the file, which must exist. */
  void append(ByteString records) throws IOException {
    try (OutputStream out =
        Files.newOutputStream(path, StandardOpenOption.APPEND, LinkOption.NOFOLLOW_LINKS)) {
      records.writeTo(out);
    }
  }

  /** Deletes the file, and any snapshot that is being written. */
  public synchronized void delete() {
    generation++;
    try {
      Files.deleteIfExists(path);
      Files.deleteIfExists(temporary);
    } catch (IOException e) {
      LOG.error(
          "cannot delete an outdated file; delete it before the agent restarts",
          "file",
          path.toString(),
          "error",
          e.toString());
    }
  }

  void syncDirectory() throws IOException {
    try (FileChannel directory = FileChannel.open(path.toAbsolutePath().getParent())) {
      directory.force(true);
    }
  }
}
