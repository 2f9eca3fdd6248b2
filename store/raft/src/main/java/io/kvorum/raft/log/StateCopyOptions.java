package io.kvorum.raft.log;

import java.nio.file.Path;

/**
 * Where a log keeps the second copy of its state, with which it survives damage.
 *
 * @param file lies outside the log's directory. Whoever writes to the log without these options
 *     must delete it, because it would be out of date.
 * @param bootId differs whenever the file may have lost writes that were not fsynced, as after a
 *     boot of the machine, or is 0 if that is unknown
 * @param forced whether a person has accepted the loss of the newest entries, so that the log also
 *     opens if its files were copied at different moments
 * @param nowMillis the time of this start, or 0. A log that has lost its end goes on in a term
 *     above it. That term is then above all that the member may have forgotten, also after another
 *     restore
 */
public record StateCopyOptions(
    Path file, long bootId, boolean forced, Place place, long nowMillis) {
  /**
   * The boot of a machine, or 0 if it is unknown, and the inode of the file's directory. Another
   * inode in the same boot shows a copy, which has all writes that were not fsynced.
   */
  public record Place(long boot, long inode) {
    public static final Place UNKNOWN = new Place(0, 0);

    boolean isCopyOf(Place original) {
      return boot != 0 && boot == original.boot && inode != original.inode;
    }
  }

  public StateCopyOptions(Path file, long bootId, boolean forced) {
    this(file, bootId, forced, Place.UNKNOWN, 0);
  }

  public StateCopyOptions(Path file, long bootId) {
    this(file, bootId, false);
  }
}
