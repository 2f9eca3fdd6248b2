package io.kvorum.server.migrate;

import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import java.io.Console;
import java.io.PrintStream;
import java.util.Locale;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** Tells in plain lines how far a long piece of work is: bytes, rate, time left. At most one line in two seconds (ten for what runs unattended), and one at the end. */
public final class Progress {
  private static final long INTERVAL_NANOS = 2_000_000_000L;
  private static final long QUIET_INTERVAL_NANOS = 10_000_000_000L;
  private static final double NANOS_PER_SECOND = 1e9;
  private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB"};
  private static final double UNIT = 1_000;
  private static final long SECONDS_SHOWN_MAX = 300;

  private final PrintStream out;
  private final String what;
  private final LongSupplier nanoTime;
  private final long intervalNanos;
  private final boolean json;
  private final long started;
  private long total;
  private long told;
  private long done;
  private LongConsumer listener = bytes -> {};

  /**
   * @param what the work, as the lines begin
   * @param total bytes, 0 when not known
   */
  public Progress(PrintStream out, String what, long total, LongSupplier nanoTime) {
    this(out, what, total, nanoTime, INTERVAL_NANOS, false);
  }

  /** As the constructor; with a line in ten seconds when nobody looks at a terminal. The operator's Jobs ask for lines of JSON. */
  public static Progress unattended(PrintStream out, String what, long total, LongSupplier nanoTime) {
    Console console = System.console();
    boolean json = "true".equals(System.getenv("KVORUM_PROGRESS_JSON"));
    return new Progress(out, what, total, nanoTime, console != null && console.isTerminal() ? INTERVAL_NANOS : QUIET_INTERVAL_NANOS, json);
  }

  Progress(PrintStream out, String what, long total, LongSupplier nanoTime, long intervalNanos, boolean json) {
    this.json = json;
    this.intervalNanos = intervalNanos;
    this.out = out;
    this.what = what;
    this.total = total;
    this.nanoTime = nanoTime;
    this.started = nanoTime.getAsLong();
    this.told = started;
  }

  /** Also reports this work as a step to the listener. */
  public Progress reportingTo(WorkListener work, WorkStep step) {
    work.begin(step, total);
    listener = bytes -> work.advance(step, bytes);
    return this;
  }

  /** Replaces the total by an estimate. */
  public synchronized void expect(long totalBytes) {
    total = totalBytes;
  }

  /** That many bytes more. Any thread. */
  public synchronized void advance(long bytes) {
    done += bytes;
    listener.accept(bytes);
    long now = nanoTime.getAsLong();
    if (now - told >= intervalNanos) {
      told = now;
      double rate = done / ((now - started) / NANOS_PER_SECOND);
      String left = total > done && rate > 0 ? ", " + duration(Math.round((total - done) / rate)) + " left" : "";
      print(what + ": " + size(done) + (total > 0 ? " of " + size(total) : ""), ", " + size(rate) + "/s" + left);
    }
  }

  /** No part needs escaping, because none comes from a user. */
  private void print(String amount, String rate) {
    out.println(json ? "{\"progress\":{\"amount\":\"" + amount + "\",\"text\":\"" + amount + rate + "\"}}" : amount + rate);
  }

  private static String duration(long seconds) {
    return seconds <= SECONDS_SHOWN_MAX ? seconds + " s" : Math.round(seconds / 60.0) + " min";
  }

  /** The work is over. */
  public synchronized void end() {
    double seconds = (nanoTime.getAsLong() - started) / NANOS_PER_SECOND;
    print(what + ": " + size(done) + " in " + String.format(Locale.ROOT, "%.1f", seconds) + " s", "");
  }

  public static String size(double bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= UNIT && unit < UNITS.length - 1) {
      value /= UNIT;
      unit++;
    }
    return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", value, UNITS[unit]);
  }
}
