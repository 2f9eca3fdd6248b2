package io.kvorum.server.runtime.directory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Warns about file systems on which preallocating a file reserves no space. If other programs fill
 * such a disk, the member fails in the middle of a write.
 */
final class PreallocationWarning {
  private static final Map<String, String> REMEDIES =
      Map.of(
          "zfs",
          "give it a dataset of its own with a reservation (zfs set reservation=SIZE DATASET)",
          "btrfs",
          "give it a file system of its own, or limit the other subvolumes with quotas (btrfs"
              + " qgroup limit)");

  private PreallocationWarning() {}

  /** Returns at most one warning for each type of file system. */
  static List<String> warnings(Path root, Path store, Path log) {
    Map<String, String> places = new LinkedHashMap<>();
    place(store, "the data directory " + root, places);
    place(log, "the log in " + log, places);
    return places.entrySet().stream()
        .map(place -> warning(place.getKey(), place.getValue()))
        .filter(Objects::nonNull)
        .toList();
  }

  private static void place(Path directory, String what, Map<String, String> places) {
    try {
      places.putIfAbsent(Files.getFileStore(directory).type(), what);
    } catch (IOException unknown) {
      // Below a root that is no mount point, as in a chroot, nobody can say what file system it is.
    }
  }

  /**
   * Returns the warning, or null if the file system reserves space.
   *
   * @param type the kernel's name for the file system type
   * @param place describes the directory in the message
   */
  static String warning(String type, String place) {
    String remedy = REMEDIES.get(type);
    return remedy == null
        ? null
        : place
            + " is on "
            + type
            + ", which does not reserve space for preallocated files. If something else fills the"
            + " disk, this member stops and cannot start until there is free space again."
            + " Acknowledged writes are kept. To prevent this, "
            + remedy;
  }
}
