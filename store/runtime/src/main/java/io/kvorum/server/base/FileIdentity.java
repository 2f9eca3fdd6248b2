package io.kvorum.server.base;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/**
 * Stays equal while a file is rewritten in place, when readers can see it half-written. It changes
 * when a rename or a new link replaces the file, which writers do once they have finished.
 */
public record FileIdentity(Path realPath, String inode) {
  public static FileIdentity of(Path file) throws IOException {
    Object inode = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    // A pipe in /dev/fd has no real path.
    return new FileIdentity(Files.isRegularFile(file) ? file.toRealPath() : file, "" + inode);
  }
}
