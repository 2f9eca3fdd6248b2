package io.kvorum.server.runtime;

import java.util.Map;

/**
 * File systems on which a file that is allocated ahead of time reserves no space, so that a disk
 * that others fill ends a member in the middle of a write.
 */
final class PreallocationWarning {
  private static final Map<String, String> WAYS_OUT =
      Map.of(
          "zfs",
          "give it a dataset of its own with a reservation (zfs set reservation=SIZE DATASET)",
          "btrfs",
          "give it a file system of its own, or limit the other subvolumes with quotas (btrfs"
              + " qgroup limit)");

  private PreallocationWarning() {}

  /**
   * @param type of the file system, as the kernel names it
   * @param place what is kept there
   * @return null where space is reserved
   */
  static String warning(String type, String place) {
    String wayOut = WAYS_OUT.get(type);
    return wayOut == null
        ? null
        : place
            + " is on "
            + type
            + ", which does not reserve space for preallocated files. If something else fills the"
            + " disk, this member stops and cannot start until there is free space again."
            + " Acknowledged writes are kept. To prevent this, "
            + wayOut;
  }
}
