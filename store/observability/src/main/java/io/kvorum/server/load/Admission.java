package io.kvorum.server.load;

import io.kvorum.protocol.internal.ClientDemand;
import io.kvorum.protocol.internal.Demands;
import io.kvorum.server.config.AdmissionConfig;
import io.kvorum.server.front.ClientConnection;
import io.kvorum.server.front.ConnectionShares;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.Client;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Runs a {@link FairQueue} with a lock and a timer. While fair shares and rate limits are off, no
 * request comes here. Thread-safe.
 */
public final class Admission implements MetricSource, ConnectionShares.Scheduling {
  /** How often a member tells the others about its active clients. */
  public static final long DEMAND_MILLIS = 200;

  private static final int DELAYED_TASKS_MAX = 2_048;
  private static final long REFUSAL_NANOS_PER_BYTE = 50;
  private static final int WAITING_REQUESTS_MAX = 4_096;
  private static final long TICK_MILLIS = 2;

  /** Runs large requests, which must not hold up an event loop. */
  final Executor readers;

  /** Resumes calls that have no event loop, because they come from inside this process. */
  final Executor programs;

  private final FairQueue queue;
  private final ScheduledExecutorService timer;
  private final LongAdder queued = new LongAdder();
  private final LongAdder refused = new LongAdder();
  private final Semaphore delayedTasks = new Semaphore(DELAYED_TASKS_MAX);
  private volatile AdmissionConfig config = AdmissionConfig.OFF;
  private boolean ticking;

  /**
   * Creates an admission that is off.
   *
   * @param waitingBytes the bytes of one client's waiting requests
   * @param waitMillis how long a request may wait
   */
  public Admission(
      int cores,
      long waitingBytes,
      long waitMillis,
      ScheduledExecutorService timer,
      Executor readers,
      Executor programs) {
    FairQueue.Bounds bounds =
        new FairQueue.Bounds(
            Math.max(1, cores / 2),
            WAITING_REQUESTS_MAX,
            waitingBytes,
            TimeUnit.MILLISECONDS.toNanos(waitMillis));
    this.queue = new FairQueue(bounds, System.nanoTime());
    this.timer = timer;
    this.readers = readers;
    this.programs = programs;
  }

  /** Applies new settings, also to the requests that are waiting. */
  public void configure(AdmissionConfig next) {
    List<Ticket> decided;
    synchronized (this) {
      config = next;
      queue.configure(next, System.nanoTime());
      decided = queue.takeDecided();
    }
    announce(decided);
  }

  /** Returns the current settings. Unlike the server's configuration, this parses no flags. */
  public AdmissionConfig config() {
    return config;
  }

  boolean isEnabled() {
    AdmissionConfig now = config;
    return now.fairShares() || !now.userRates().isEmpty();
  }

  @Override
  public boolean hasFairShares() {
    return config.fairShares();
  }

  @Override
  public boolean mustYield(Client client) {
    return config.fairShares() && !queue.isAlone(client, System.nanoTime());
  }

  /** Returns this member's clients that will still be active at the next report. */
  Demands demands() {
    long now = System.nanoTime();
    Demands.Builder all = Demands.newBuilder();
    for (Demand.Need need : queue.local.longest()) {
      if (need.until() - now > TimeUnit.MILLISECONDS.toNanos(DEMAND_MILLIS)) {
        all.addClients(
            ClientDemand.newBuilder()
                .setClient(need.client().toProto())
                .setNanos(need.until() - now));
      }
    }
    return all.build();
  }

  void setMembers(int count) {
    queue.members = Math.max(1, count);
  }

  /** Takes another member's {@link #demands}. */
  synchronized void addDemands(Demands demands) {
    for (ClientDemand demand : demands.getClientsList()) {
      queue.remote.extend(
          new Client(demand.getClient().getUser(), demand.getClient().getAddress()),
          System.nanoTime() + Math.min(demand.getNanos(), FairQueue.ACTIVE_NANOS_MAX));
    }
  }

  @Override
  public long refusalDelayNanos(Client client, long requestBytes) {
    return delayNanos(
        client, Expense.REFUSAL, Expense.REFUSAL.nanos + requestBytes * REFUSAL_NANOS_PER_BYTE);
  }

  long delayNanos(Client client, Expense expense, long workNanos) {
    if (!mustYield(client)) {
      return 0;
    }
    synchronized (this) {
      return queue.delayNanos(client, expense, workNanos, System.nanoTime());
    }
  }

  /** Runs a short task after a delay, or at once if too many wait. The connection may be null. */
  void runAfter(long nanos, ClientConnection connection, Runnable task) {
    if (nanos == 0 || !delayedTasks.tryAcquire()) {
      task.run();
      return;
    }
    Runnable due =
        () -> {
          delayedTasks.release();
          task.run();
        };
    try {
      var _ =
          (connection == null ? timer : connection.eventLoop())
              .schedule(due, nanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException stopping) {
      due.run();
    }
  }

  synchronized int sharePercent(Client client) {
    return queue.sharePercent(client, System.nanoTime());
  }

  /** Returns true if the request may start at once. Otherwise its waiter is told, maybe at once. */
  boolean submit(Ticket ticket) {
    List<Ticket> decided;
    boolean waits;
    boolean starts;
    synchronized (this) {
      queue.submit(ticket, System.nanoTime());
      waits = ticket.waited;
      starts = ticket.state == Ticket.State.RUNNING;
      decided = queue.takeDecided();
      keepTicking();
    }
    announce(decided);
    if (waits) {
      queued.add(ticket.kind == Ticket.Kind.PIECE ? 0 : 1);
    } else if (!starts) {
      announce(List.of(ticket));
    }
    return starts;
  }

  void finish(Ticket ticket, long costBytes, boolean served) {
    List<Ticket> decided;
    synchronized (this) {
      queue.finish(ticket, costBytes, served, System.nanoTime());
      decided = queue.takeDecided();
    }
    announce(decided);
  }

  synchronized void cancel(Ticket ticket) {
    queue.cancel(ticket);
  }

  private void keepTicking() {
    if (!ticking && queue.waiting() > 0) {
      try {
        var _ = timer.schedule(this::tick, TICK_MILLIS, TimeUnit.MILLISECONDS);
        ticking = true;
      } catch (RejectedExecutionException stopping) {
        // The ports close next, which cancels the waiting calls.
      }
    }
  }

  private void tick() {
    List<Ticket> decided;
    synchronized (this) {
      ticking = false;
      queue.tick(System.nanoTime());
      decided = queue.takeDecided();
      keepTicking();
    }
    announce(decided);
  }

  private void announce(List<Ticket> decided) {
    for (int i = 0; i < decided.size(); i++) {
      Ticket ticket = decided.get(i);
      if (ticket.refused) {
        refused.increment();
        ticket.waiter.refuse(ticket);
      } else {
        ticket.waiter.start(ticket);
      }
    }
  }

  @Override
  public void collect(MetricsText out) {
    int waiting;
    synchronized (this) {
      waiting = queue.waiting();
    }
    out.gauge(
        "kvorum_admission_waiting_requests",
        "Requests that are waiting for their fair share or for a rate limit.",
        waiting);
    out.counter(
        "kvorum_admission_queued_total",
        "Requests that had to wait for their fair share or for a rate limit.",
        queued.sum());
    out.counter(
        "kvorum_admission_refused_total",
        "Requests refused because their client's queue was full or they had waited too long.",
        refused.sum());
  }
}
