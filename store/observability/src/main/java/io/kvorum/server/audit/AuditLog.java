package io.kvorum.server.audit;

import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * A bounded queue of events, and the thread that writes them. Adding an event never waits for the
 * output.
 *
 * <ol>
 *   <li>A line that cannot be written is tried again every {@value #RETRY_MILLIS} ms. Later events
 *       wait in the queue, as they do while a write hangs.
 *   <li>An event that does not fit into the queue is dropped and counted. An empty queue takes an
 *       event of any size, which the request size limits. Refusals fit only into its first half.
 *   <li>When the output works again, a line says how many events were dropped.
 *   <li>Closing writes what is queued, for at most {@link #CLOSE_WAIT}.
 * </ol>
 */
final class AuditLog implements MetricSource, AutoCloseable {
  static final long HUNG_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Log LOG = Log.of(AuditLog.class);
  private static final long RETRY_MILLIS = 200;
  private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);

  private final String member;
  private final AuditOutput output;
  private final long queueBytesMax;
  private final LongSupplier nanoTime;
  private final Thread writer;
  private final LongAdder written = new LongAdder();
  private final LongAdder writeErrors = new LongAdder();

  // The monitor guards the writes to these four.
  private List<AuditEvent> queue = new ArrayList<>();
  private volatile long queuedBytes;
  private volatile long dropped;
  private boolean closed;

  /** Why the last write failed; empty if it succeeded. */
  private volatile String writeError = "";

  private volatile boolean writing;
  private volatile long writingSinceNanos;

  // Only the timer uses these three.
  private boolean warned;
  private long warnedNanos;
  private long warnedDropped;

  private AuditLog(String member, AuditOutput output, long queueBytesMax, LongSupplier nanoTime) {
    this.member = member;
    this.output = output;
    this.queueBytesMax = queueBytesMax;
    this.nanoTime = nanoTime;
    this.writer = Thread.ofPlatform().daemon().name("audit-log").unstarted(this::run);
  }

  static AuditLog start(
      String member, AuditOutput output, long queueBytesMax, LongSupplier nanoTime) {
    AuditLog log = new AuditLog(member, output, queueBytesMax, nanoTime);
    log.add(new Fields().text("method", "AuditLogStarted"), List.of());
    log.writer.start();
    return log;
  }

  void add(Fields fields, List<Fields> operations) {
    add(fields, operations, queueBytesMax);
  }

  /** Anyone can cause refusals, so they must not take the room of changes that have happened. */
  void addRefusal(Fields fields, List<Fields> operations) {
    add(fields, operations, queueBytesMax / 2);
  }

  private void add(Fields fields, List<Fields> operations, long limitBytes) {
    AuditEvent event = new AuditEvent(Instant.now(), fields, operations);
    long bytes = event.heapBytes();
    synchronized (this) {
      if (closed || (queuedBytes > 0 && queuedBytes + bytes > limitBytes)) {
        dropped = dropped + 1;
      } else {
        queuedBytes = queuedBytes + bytes;
        queue.add(event);
      }
      notifyAll();
    }
  }

  /** Whether further events are in danger. Half of the queue is kept for calls that have begun. */
  boolean isFailing() {
    return !problem().isEmpty();
  }

  private String problem() {
    String error = writeError;
    if (!error.isEmpty()) {
      return error;
    }
    if (writing && nanoTime.getAsLong() - writingSinceNanos >= HUNG_NANOS) {
      return "a write has not returned for 5 seconds";
    }
    return queuedBytes > queueBytesMax / 2 ? "the output is slower than the events" : "";
  }

  /** Tells the member's log about problems, once a minute. The writer cannot while it hangs. */
  void report() {
    String problem = problem();
    long droppedNow = dropped;
    long now = nanoTime.getAsLong();
    if (problem.isEmpty() && droppedNow == warnedDropped) {
      if (warned) {
        LOG.info("the audit log is written again");
      }
      warned = false;
    } else if (!warned || now - warnedNanos >= WARNING_NANOS || problem.isEmpty()) {
      LOG.warn(
          "cannot write the audit log in time; check the disk or the reader of --audit-log-path",
          "error",
          problem,
          "dropped-events",
          droppedNow - warnedDropped);
      warned = true;
      warnedNanos = now;
      warnedDropped = droppedNow;
    }
  }

  private void run() {
    try {
      long reported = 0;
      boolean last = false;
      while (!last) {
        List<AuditEvent> batch;
        synchronized (this) {
          while (queue.isEmpty() && dropped == reported && !closed) {
            wait();
          }
          batch = queue;
          queue = new ArrayList<>();
          last = closed;
        }
        beginWrite();
        output.refresh();
        writing = false;
        for (int i = 0; i < batch.size(); i++) {
          AuditEvent event = batch.set(i, null);
          write(event);
          written.increment();
          release(event.heapBytes());
        }
        long missing = dropped - reported;
        if (missing > 0) {
          write(new Fields().text("method", "AuditEventsDropped").number("count", missing));
          reported += missing;
        }
      }
      write(new Fields().text("method", "AuditLogStopped"));
    } catch (InterruptedException givenUp) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException bug) {
      writeError = bug.toString();
      LOG.error("the audit log has stopped; restart this member", bug);
    } finally {
      output.close();
    }
  }

  private synchronized void release(long bytes) {
    queuedBytes = queuedBytes - bytes;
  }

  private void write(Fields fields) throws InterruptedException {
    write(new AuditEvent(Instant.now(), fields, List.of()));
  }

  private void write(AuditEvent event) throws InterruptedException {
    for (int index = 0; index < event.lines(); index++) {
      byte[] line = event.line(member, index);
      while (!tryWrite(line)) {
        Thread.sleep(RETRY_MILLIS);
      }
    }
  }

  private boolean tryWrite(byte[] line) {
    beginWrite();
    try {
      output.write(line);
      writeError = "";
      return true;
    } catch (IOException | UncheckedIOException e) {
      writeError = e.toString();
      writeErrors.increment();
      return false;
    } finally {
      writing = false;
    }
  }

  private void beginWrite() {
    writingSinceNanos = nanoTime.getAsLong();
    writing = true;
  }

  @Override
  public void collect(MetricsText out) {
    out.counter("kvorum_audit_events_total", "Events written to the audit log.", written.sum())
        .counter(
            "kvorum_audit_dropped_events_total",
            "Events that were lost because the queue of the audit log was full.",
            dropped)
        .counter(
            "kvorum_audit_write_errors_total", "Failed writes to the audit log.", writeErrors.sum())
        .gauge(
            "kvorum_audit_queue_bytes",
            "Memory of the events that wait to be written.",
            queuedBytes)
        .gauge(
            "kvorum_audit_failing",
            "1 while the output of the audit log fails, hangs or is too slow.",
            isFailing() ? 1 : 0);
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    try {
      if (!writer.join(CLOSE_WAIT)) {
        LOG.warn("the last events are missing from the audit log", "error", problem());
        // Interrupting a thread in a channel waits for its write, which may never return.
        Thread.ofPlatform().daemon().start(writer::interrupt);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
