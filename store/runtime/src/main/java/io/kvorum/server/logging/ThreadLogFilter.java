package io.kvorum.server.logging;

import java.util.List;
import java.util.logging.Filter;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * Suppresses the log lines of one thread, and of all threads that descend from it, until it is
 * closed. Only one instance may be open at a time.
 */
public final class ThreadLogFilter implements Filter, AutoCloseable {
  @SuppressWarnings("ThreadLocalUsage") // It marks threads for this instance alone.
  private final InheritableThreadLocal<Boolean> quiet = new InheritableThreadLocal<>();

  private final List<Handler> handlers = List.of(Logger.getLogger("").getHandlers());

  private ThreadLogFilter() {}

  /** Starts suppressing the log lines of the calling thread. */
  public static ThreadLogFilter muteCurrentThread() {
    ThreadLogFilter threads = new ThreadLogFilter();
    threads.quiet.set(true);
    threads.handlers.forEach(handler -> handler.setFilter(threads));
    return threads;
  }

  @Override
  public boolean isLoggable(LogRecord line) {
    return quiet.get() == null;
  }

  @Override
  public void close() {
    handlers.forEach(handler -> handler.setFilter(null));
  }
}
