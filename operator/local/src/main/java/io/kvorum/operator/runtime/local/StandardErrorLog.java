package io.kvorum.operator.runtime.local;

import java.time.temporal.ChronoUnit;
import java.util.logging.ConsoleHandler;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * Prints Kvorum's log records to standard error, in the programs that run without Quarkus. Their
 * launcher selects JBoss's log manager, which prints nothing until somebody adds a handler. The
 * records of libraries stay hidden, because the programs report those failures in their own words.
 */
public final class StandardErrorLog extends Formatter {
  private StandardErrorLog() {}

  /** Replaces the handlers of the root logger. */
  public static void install() {
    Logger root = Logger.getLogger("");
    for (Handler handler : root.getHandlers()) {
      root.removeHandler(handler);
    }
    ConsoleHandler handler = new ConsoleHandler();
    handler.setFormatter(new StandardErrorLog());
    handler.setFilter(entry -> String.valueOf(entry.getLoggerName()).startsWith("io.kvorum."));
    root.addHandler(handler);
    root.setLevel(Level.INFO);
  }

  @Override
  public String format(LogRecord entry) {
    String cause = entry.getThrown() == null ? "" : ": " + entry.getThrown();
    return "%s %s %s%n"
        .formatted(
            entry.getInstant().truncatedTo(ChronoUnit.MILLIS),
            entry.getLevel().getName(),
            (formatMessage(entry) + cause).replaceAll("[\\p{Cc}\\p{Cf}]", "?"));
  }
}
