package io.kvorum.server.load;

import io.kvorum.protocol.internal.MemberLoad;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Counts the load of the last minute by client, method and prefix. Threads count in separate
 * stripes, so their locks are rarely contended. Every interval, the heaviest rows of all stripes
 * move into a ring. Thread-safe.
 */
public final class LoadTable {
  public static final long INTERVAL_SECONDS = 2;
  static final int WINDOW_SECONDS_MAX = 60;
  static final int STRIPE_ROWS = 1_024;
  static final int INTERVAL_ROWS = 384;
  static final int REPORT_ROWS = 2_048;

  private static final int STRIPES = 16;

  /** Bounds the rows while they are merged, although the sources are bounded too. */
  private static final int MERGED_ROWS = 32_768;

  private static final long HEAVY_BYTES = 64 << 10;
  private static final long HEAVY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Stripe[] stripes = new Stripe[STRIPES];
  private final LongSupplier nanoClock;

  /** The newest comes first. */
  private final Deque<Interval> intervals = new ArrayDeque<>();

  private long intervalBegan;

  private static final class Stripe {
    Rows rows = new Rows(STRIPE_ROWS);
  }

  private record Interval(long began, Rows rows) {}

  public LoadTable(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.intervalBegan = nanoClock.getAsLong();
    for (int i = 0; i < STRIPES; i++) {
      stripes[i] = new Stripe();
    }
  }

  /** See {@link Counts} for the latency and the outcome. */
  void add(RowKey key, int requests, long receivedBytes, long sentBytes, long nanos, int outcome) {
    boolean heavy = receivedBytes + sentBytes >= HEAVY_BYTES || nanos >= HEAVY_NANOS;
    Stripe stripe = stripes[(int) (Thread.currentThread().threadId() % STRIPES)];
    synchronized (stripe) {
      stripe.rows.at(key, heavy).add(requests, receivedBytes, sentBytes, nanos, outcome);
    }
  }

  /** Ends an interval. Call it every {@link #INTERVAL_SECONDS}. */
  public synchronized void rotate() {
    Rows merged = new Rows(MERGED_ROWS);
    for (Stripe stripe : stripes) {
      Rows ended;
      synchronized (stripe) {
        ended = stripe.rows;
        stripe.rows = new Rows(STRIPE_ROWS);
      }
      merged.addAll(ended, "");
    }
    intervals.addFirst(new Interval(intervalBegan, merged.heaviest(INTERVAL_ROWS)));
    intervalBegan = nanoClock.getAsLong();
    if (intervals.size() > WINDOW_SECONDS_MAX / INTERVAL_SECONDS) {
      intervals.removeLast();
    }
  }

  /** Reports the current interval and enough earlier ones, for one user or, if empty, for all. */
  synchronized MemberLoad.Builder report(int windowSeconds, String user) {
    Rows merged = new Rows(MERGED_ROWS);
    for (Stripe stripe : stripes) {
      synchronized (stripe) {
        merged.addAll(stripe.rows, user);
      }
    }
    long now = nanoClock.getAsLong();
    long began = intervalBegan;
    for (Interval interval : intervals) {
      if (now - began >= TimeUnit.SECONDS.toNanos(windowSeconds)) {
        break;
      }
      merged.addAll(interval.rows, user);
      began = interval.began;
    }
    MemberLoad.Builder load = MemberLoad.newBuilder().setWindowNanos(Math.max(1, now - began));
    merged.heaviest(REPORT_ROWS).all().forEach((key, counts) -> load.addRows(counts.toProto(key)));
    return load;
  }
}
