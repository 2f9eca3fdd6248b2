package io.kvorum.raft.log;

import java.nio.file.Path;

/**
 * Where a log keeps the second copy of its state, with which it survives damage.
 *
 * @param file lies outside the log's directory. Whoever writes to the log without these options
 *     must delete it, because it would be out of date.
 * @param bootId differs after each boot of the machine, or is 0 if it is unknown
 */
public record StateCopyOptions(Path file, long bootId) {}
