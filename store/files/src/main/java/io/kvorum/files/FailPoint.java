package io.kvorum.files;

/**
 * Called at every durable boundary with its name, so that a test can stop the process or inject a
 * failure exactly there. The production value does nothing.
 */
@FunctionalInterface
public interface FailPoint {
  FailPoint NONE = name -> {};

  /**
   * @param name for example {@code raft.log.before-sync}; the names are listed in
   *     docs/contributing.md
   */
  void reached(String name);
}
