package io.kvorum.server.runtime.directory;

import io.kvorum.raft.log.StateCopyOptions.Place;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Tells whether a directory still has the writes that were not fsynced. It loses them when the
 * machine boots, but also when its volume is detached, or replaced by a snapshot or a copy.
 */
final class PageCacheId {
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  private PageCacheId() {}

  /** Returns a number that changes with each of these events, or 0 if they cannot be noticed. */
  static long of(Path directory) {
    try {
      Object mount = mount(directory);
      return hash(Files.readString(BOOT_ID) + mount + DirectoryLock.inode(directory));
    } catch (IOException | UnsupportedOperationException unknown) {
      return 0;
    }
  }

  /**
   * The inode counts without its device, whose number can change when a volume is attached again.
   */
  static Place placeOf(Path directory) {
    try {
      return new Place(
          hash(Files.readString(BOOT_ID)), (Long) Files.getAttribute(directory, "unix:ino"));
    } catch (IOException | UnsupportedOperationException unknown) {
      return Place.UNKNOWN;
    }
  }

  private static long hash(String id) {
    UUID digest = UUID.nameUUIDFromBytes(id.getBytes(StandardCharsets.UTF_8));
    return digest.getLeastSignificantBits() & Long.MAX_VALUE;
  }

  /**
   * ext4 and XFS create a directory in sysfs, with a new inode, whenever they mount a device.
   * Unlike the id of a bind mount, it stays the same when a container restarts.
   */
  private static Object mount(Path directory) throws IOException {
    String type = Files.getFileStore(directory).type();
    if (type.equals("tmpfs") || type.equals("overlay")) {
      // These cannot be detached and attached again.
      return type;
    }
    long device = (Long) Files.getAttribute(directory, "unix:dev");
    long major = (device >> 8) & 0xfff;
    long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
    Path name =
        Files.readSymbolicLink(Path.of("/sys/dev/block", major + ":" + minor)).getFileName();
    return Files.getAttribute(Path.of("/sys/fs", type).resolve(name), "unix:ino");
  }
}
