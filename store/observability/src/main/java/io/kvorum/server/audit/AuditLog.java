package io.kvorum.server.audit;

import io.grpc.Status;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The thread that writes the events of an {@link AuditQueue}. Adding an event never waits for the
 * output.
 *
 * <ol>
 *   <li>A line that cannot be written is tried again every {@value #RETRY_MILLIS} ms. Later events
 *       wait in the queue, as they do while a write hangs.
 *   <li>A client that has used up its share is refused further changes, if {@link #refusesClients}.
 *       Otherwise its events are dropped, and a later line says how many.
 *   <li>Refusals beyond their budget are only counted, by client.
 *   <li>Closing writes what is queued, for at most {@link #CLOSE_WAIT}.
 * </ol>
 */
final class AuditLog implements MetricSource, AutoCloseable {
  static final long HUNG_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Log LOG = Log.of(AuditLog.class);
  private static final long RETRY_MILLIS = 200;
  private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);

  private static final int COUNTED_CLIENTS_MAX = 16;
  private static final long SUMMARY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The heap bytes of the refusals that a stream takes between two summaries. */
  private static final long STREAM_REFUSAL_BYTES = 256 << 10;

  private static final Status NOT_WRITABLE =
      Status.UNAVAILABLE.withDescription(
          "kvorum: this member refuses changes because it cannot write its audit log; use another"
              + " endpoint, and check the member's log");

  private final String member;
  private final AuditOutput output;
  private final Ledger ledger;
  private final boolean strict;
  private final LongSupplier nanoTime;
  private final Thread writer;
  private final LongAdder written = new LongAdder();
  private final LongAdder writeErrors = new LongAdder();
  private final LongAdder refusedChanges = new LongAdder();
  private final LongAdder droppedRefusals = new LongAdder();

  // The monitor guards this group.
  private final AuditQueue queue;
  private final Map<Client, Long> unwrittenRefusals = new HashMap<>();
  private long refusalBytes;
  private long summarizedNanos;
  private boolean summaryDue;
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

  private AuditLog(
      String member,
      AuditOutput output,
      Ledger ledger,
      long queueBytes,
      boolean strict,
      LongSupplier nanoTime) {
    this.member = member;
    this.output = output;
    this.ledger = ledger;
    this.queue = new AuditQueue(ledger, queueBytes);
    this.strict = strict;
    this.nanoTime = nanoTime;
    this.summarizedNanos = nanoTime.getAsLong();
    this.writer = Thread.ofPlatform().daemon().name("audit-log").unstarted(this::run);
  }

  /**
   * Starts the thread.
   *
   * @param strict whether the mode is {@code refuse}
   */
  static AuditLog start(
      String member,
      AuditOutput output,
      Ledger ledger,
      long queueBytes,
      boolean strict,
      LongSupplier nanoTime) {
    AuditLog log = new AuditLog(member, output, ledger, queueBytes, strict, nanoTime);
    log.addOwn(new Fields().text("method", "AuditLogStarted"), List.of());
    log.writer.start();
    return log;
  }

  /** Whether a change may be acknowledged only after its event is written. */
  boolean isStrict() {
    return strict;
  }

  /** In the mode {@code drop}, a broken output must not stop any client. */
  private boolean refusesClients() {
    return strict || (ledger.isEnforced() && outputError().isEmpty());
  }

  /** Returns OK if the client may begin a change, and otherwise its error. */
  synchronized Status admit(Account client) {
    boolean unwritable = strict && (closed || !outputError().isEmpty());
    if (!unwritable && (!refusesClients() || queue.hasRoom(client))) {
      return Status.OK;
    }
    refusedChanges.increment();
    return unwritable ? NOT_WRITABLE : queue.refuse(client);
  }

  /** Adds the event of a change that was admitted. The future tells whether it was written. */
  synchronized CompletableFuture<Boolean> addAdmitted(
      Account client, Fields fields, List<Fields> operations) {
    return enqueue(client, fields, operations, refusesClients());
  }

  /** Adds the event of something that cannot be refused. It is dropped if it finds no room. */
  synchronized void add(Account client, Fields fields, List<Fields> operations) {
    var _ = enqueue(client, fields, operations, false);
  }

  /** Adds an event of the member. Large leases lose their key lists before others lose events. */
  synchronized void addOwn(Fields fields, List<Fields> operations) {
    Account own = ledger.nobody();
    boolean crowded = queue.bytes(own) > queue.shareBytes(own) / 4;
    add(
        own,
        fields,
        crowded ? operations.stream().limit(KeyOperations.BRIEF).toList() : operations);
  }

  private synchronized CompletableFuture<Boolean> enqueue(
      Account client, Fields fields, List<Fields> operations, boolean beyondShare) {
    notifyAll();
    if (closed || !(beyondShare || queue.hasRoom(client))) {
      dropped = dropped + 1;
      return CompletableFuture.completedFuture(false);
    }
    return queue.add(client, new AuditEvent(Instant.now(), fields, operations)).written();
  }

  /** Anyone can cause refusals, so they must not take the room of changes that have happened. */
  synchronized void addRefusal(Client client, Fields fields, List<Fields> operations) {
    AuditEvent event = new AuditEvent(Instant.now(), fields, operations);
    long bytes = refusalBytes + event.heapBytes();
    if ((output.separatesRefusals() || bytes <= STREAM_REFUSAL_BYTES)
        && queue.offerRefusal(event)) {
      refusalBytes = bytes;
      notifyAll();
    } else {
      boolean named =
          unwrittenRefusals.size() < COUNTED_CLIENTS_MAX || unwrittenRefusals.containsKey(client);
      unwrittenRefusals.merge(named ? client : Client.NOBODY, 1L, Long::sum);
      droppedRefusals.increment();
    }
  }

  /** Whether further events are in danger. */
  boolean isFailing() {
    return !problem().isEmpty();
  }

  private synchronized String problem() {
    String error = outputError();
    return error.isEmpty() && queue.isHalfFull() ? "the output is slower than the events" : error;
  }

  private String outputError() {
    boolean hangs = writing && nanoTime.getAsLong() - writingSinceNanos >= HUNG_NANOS;
    return hangs ? "a write has not returned for 5 seconds" : writeError;
  }

  private synchronized void requestSummary() {
    if (nanoTime.getAsLong() - summarizedNanos >= SUMMARY_NANOS) {
      summarizedNanos = nanoTime.getAsLong();
      refusalBytes = 0;
      summaryDue = !unwrittenRefusals.isEmpty();
      notifyAll();
    }
  }

  /** Tells the member's log about problems, once a minute. The writer cannot while it hangs. */
  void report() {
    requestSummary();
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
        List<AuditQueue.Entry> batch;
        synchronized (this) {
          while (queue.isEmpty() && dropped == reported && !summaryDue && !closed) {
            wait();
          }
          batch = queue.takeBatch();
          last = closed && queue.isEmpty();
        }
        beginWrite();
        output.refresh();
        writing = false;
        for (int i = 0; i < batch.size(); i++) {
          AuditQueue.Entry entry = batch.set(i, null);
          write(entry.event());
          written.increment();
          release(entry);
          entry.written().complete(true);
        }
        for (Fields summary : takeSummaries()) {
          write(summary);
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

  private synchronized void release(AuditQueue.Entry entry) {
    queue.release(entry);
  }

  private synchronized List<Fields> takeSummaries() {
    List<Fields> summaries = new ArrayList<>();
    if (summaryDue || closed) {
      unwrittenRefusals.forEach((client, count) ->
          summaries.add(
              new Fields()
                  .text("method", "AuditRefusalsDropped")
                  .text("user", client.user())
                  .text("address", client.address())
                  .text("result", "refused")
                  .number("count", count)));
      unwrittenRefusals.clear();
      summaryDue = false;
    }
    return summaries;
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
  public synchronized void collect(MetricsText out) {
    out.counter("kvorum_audit_events_total", "Events written to the audit log.", written.sum())
        .counter(
            "kvorum_audit_dropped_events_total",
            "Events that were lost because the queue of the audit log was full.",
            dropped)
        .counter(
            "kvorum_audit_dropped_refusals_total",
            "Refused or cancelled requests that the audit log has only counted.",
            droppedRefusals.sum())
        .counter(
            "kvorum_audit_refused_requests_total",
            "Changes that were refused because the audit log could not be written in time.",
            refusedChanges.sum())
        .counter(
            "kvorum_audit_write_errors_total", "Failed writes to the audit log.", writeErrors.sum())
        .gauge(
            "kvorum_audit_queue_bytes",
            "Memory of the events that wait to be written.",
            queue.bytes())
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
