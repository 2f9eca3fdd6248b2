package io.kvorum.discovery;

/** Creates the library's threads, which must not keep the application's JVM alive. */
final class DaemonThreads {
  private DaemonThreads() {}

  static Thread create(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }
}
