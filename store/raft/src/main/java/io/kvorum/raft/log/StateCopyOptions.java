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
 */
public record StateCopyOptions(Path file, long bootId, boolean forced) {
  public StateCopyOptions(Path file, long bootId) {
    this(file, bootId, false);
  }
}
