package io.kvorum.server.logging;

import java.util.List;
import java.util.logging.Filter;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * While it is open, the log has no lines of the thread that opened it, nor of those that descend
 * from that thread. One at a time.
 */
public final class ThreadLogFilter implements Filter, AutoCloseable {
  @SuppressWarnings("ThreadLocalUsage") // It marks threads for this instance alone.
  private final InheritableThreadLocal<Boolean> quiet = new InheritableThreadLocal<>();

  private final List<Handler> handlers = List.of(Logger.getLogger("").getHandlers());

  private ThreadLogFilter() {}

  /** Begins with the calling thread. */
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
