package io.kvorum.server.load;

import io.kvorum.server.base.TimeShare;
import io.kvorum.server.config.AdmissionConfig;
import io.kvorum.server.front.InboundBudget;
import io.kvorum.server.load.Ticket.Kind;
import io.kvorum.server.load.Ticket.State;
import io.kvorum.server.share.Client;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;

/**
 * Decides when each request starts. It has no threads and no clock, and is not thread-safe.
 *
 * <ol>
 *   <li>A request is large if it, or the recent responses for its client and prefix, have at least
 *       {@link #LARGE_BYTES}.
 *   <li>A client is active for a short time after each small request that succeeded, on any member.
 *       These times add up, so steady traffic is always active, and a probe hardly ever.
 *   <li>Each client has a window of small requests in progress. The window is narrow while another
 *       client is active.
 *   <li>Large requests share a few lanes, and the client that has used the least time goes next.
 *       While another client is active, a client has one lane at most, and rests after each large
 *       request to stay within its share of the time.
 *   <li>A user's rate limit delays requests of both sizes.
 *   <li>A request that cannot start waits. It is refused when it has waited too long. A full queue
 *       refuses the newest request of its busiest prefix.
 *   <li>A request stops counting after {@link #RUNNING_NANOS_MAX}, so that one that is stuck, for
 *       example behind a client that does not read, blocks nobody.
 * </ol>
 */
final class FairQueue {
  static final long LARGE_BYTES = InboundBudget.LARGE_BYTES;
  static final int SHARED_WINDOW = 64;
  static final long SHARED_WINDOW_BYTES = 256 << 10;
  static final long ACTIVE_NANOS_EACH = TimeUnit.MILLISECONDS.toNanos(50);
  static final long ACTIVE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
  static final long RUNNING_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
  static final int CLIENTS_MAX = 4_096;

  /** How much more a client may have in progress while it is alone. */
  private static final int ALONE_FACTOR = 16;

  private static final int ALONE_LANE_FACTOR = 4;

  /** Delays end together, so that their requests share a log write and a flush. */
  private static final long DELAY_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** A request for single keys that takes longer has waited for the network or for other work. */
  private static final long POINT_NANOS_PER_BYTE_MAX = 20;

  private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(5);

  /**
   * The bounds of a queue.
   *
   * @param lanes large requests in progress at once
   * @param waitingRequests of one client
   * @param waitingBytes of one client; a single request may be larger
   */
  record Bounds(int lanes, int waitingRequests, long waitingBytes, long waitNanos) {}

  private final Bounds bounds;

  /** The client that was used longest ago comes first. */
  private final SequencedMap<Client, ClientQueue> clients = new LinkedHashMap<>();

  private final SequencedSet<ClientQueue> backlogged = new LinkedHashSet<>();
  private final RunningTickets running = new RunningTickets();
  private List<Ticket> decided = new ArrayList<>();
  private AdmissionConfig config = AdmissionConfig.OFF;
  private ClientQueue latest;
  private int runningLarge;
  private int waiting;

  /** The active clients of this member. */
  final Demand local;

  /** The active clients of the other members, which share the Raft log with this one. */
  final Demand remote;

  /** A large write takes the time of all members, and its client has a share on each of them. */
  volatile int members = 1;

  FairQueue(Bounds bounds, long now) {
    this.bounds = bounds;
    this.local = new Demand(now);
    this.remote = new Demand(now);
  }

  void configure(AdmissionConfig next, long now) {
    config = next;
    tick(now);
  }

  /** Afterwards, the ticket runs, waits or is refused. Only one that waits is decided later. */
  void submit(Ticket ticket, long now) {
    ClientQueue queue = queueOf(ticket.client, now);
    expireRunning(now);
    ticket.owner = queue;
    ticket.arrivedAt = now;
    ticket.expectedBytes = expectedBytes(ticket);
    ticket.large = config.fairShares() && ticket.expectedBytes >= LARGE_BYTES;
    boolean first = queue.waiting.isEmpty() || (!ticket.large && rate(queue) == 0);
    if (first && !ticket.large && queue.next(false) == null && mayStart(ticket, now)) {
      start(ticket, now);
      return;
    }
    ticket.state = State.WAITING;
    queue.add(ticket);
    backlogged.add(queue);
    waiting++;
    if (ticket.large) {
      startLarge(now);
    }
    shed(queue);
    ticket.waited = ticket.state == State.WAITING;
  }

  private static long expectedBytes(Ticket ticket) {
    return switch (ticket.kind) {
      case POINT, GET -> ticket.bytes + ticket.owner.expectedBytes(ticket, 0);
      case RANGE -> ticket.bytes + ticket.owner.expectedBytes(ticket, LARGE_BYTES);
      case PIECE -> LARGE_BYTES;
    };
  }

  private ClientQueue queueOf(Client client, long now) {
    ClientQueue queue = clients.get(client);
    if (queue == null) {
      forgetIdleClients(now);
      // If all known clients are busy, further ones share one queue.
      Client known = clients.size() < CLIENTS_MAX ? client : Client.NOBODY;
      queue = clients.computeIfAbsent(known, _ -> new ClientQueue(known, now));
    }
    queue.lastUsedAt = now;
    if (queue != latest) {
      latest = queue;
      clients.putLast(queue.client, queue);
    }
    return queue;
  }

  private void forgetIdleClients(long now) {
    for (int looked = 0; looked < 8 && !clients.isEmpty(); looked++) {
      ClientQueue oldest = clients.firstEntry().getValue();
      if (clients.size() < CLIENTS_MAX && now - oldest.lastUsedAt < FORGET_NANOS) {
        return;
      }
      clients.pollFirstEntry();
      if (!oldest.isIdle()) {
        clients.putLast(oldest.client, oldest);
      }
    }
  }

  private void shed(ClientQueue queue) {
    while (queue.waiting.size() > 1) {
      boolean tooManyBytes = queue.waitingBytes > bounds.waitingBytes;
      if (!tooManyBytes && queue.waiting.size() <= bounds.waitingRequests) {
        return;
      }
      Ticket victim = queue.newestOfLongestLine(tooManyBytes);
      if (victim == null) {
        return;
      }
      refuse(victim);
    }
  }

  /**
   * Ends a ticket in any state.
   *
   * @param costBytes the size of the request and its response
   * @param served whether the request succeeded
   */
  void finish(Ticket ticket, long costBytes, boolean served, long now) {
    if (ticket.state == State.WAITING) {
      dequeue(ticket);
    } else if (ticket.state == State.RUNNING) {
      release(ticket);
      if (ticket.kind != Kind.PIECE) {
        ticket.owner.learn(ticket, costBytes - ticket.bytes);
      }
      if (served && costBytes < LARGE_BYTES && ticket.kind != Kind.PIECE) {
        markActive(ticket.owner, now);
      } else if (costBytes >= LARGE_BYTES && competes(ticket.owner, now)) {
        ticket.owner.share.charge(
            now, workNanos(ticket, costBytes, now), sharePercent(ticket.owner.client, now));
      }
      startSmall(ticket.owner, now);
      if (ticket.large) {
        startLarge(now);
      }
    }
    ticket.state = State.DONE;
  }

  private long workNanos(Ticket ticket, long costBytes, long now) {
    long elapsed = ticket.large ? now - ticket.startedAt : 0;
    if (ticket.kind == Kind.POINT || ticket.kind == Kind.GET) {
      elapsed = Math.min(elapsed, costBytes * POINT_NANOS_PER_BYTE_MAX);
    }
    // Sending takes about a nanosecond for each byte, after the request has ended here.
    long nanos = elapsed + costBytes;
    return ticket.bytes >= LARGE_BYTES ? nanos * members : nanos;
  }

  private void markActive(ClientQueue queue, long now) {
    long left = Math.max(0, queue.neededUntil - now);
    if (left + ACTIVE_NANOS_EACH <= ACTIVE_NANOS_MAX) {
      queue.neededUntil = now + left + ACTIVE_NANOS_EACH;
      local.extend(queue.client, queue.neededUntil);
    }
  }

  /** Time that nobody else wanted is free, or a client would have to rest for it later. */
  private boolean competes(ClientQueue queue, long now) {
    return config.fairShares()
        && (!isAlone(queue.client, now) || backlogged.size() > (queue.waiting.isEmpty() ? 0 : 1));
  }

  /** Counts work, and returns how long the client must wait to stay within its share. */
  long delayNanos(Client client, Expense expense, long workNanos, long now) {
    TimeShare share =
        queueOf(client, now)
            .expenses
            .computeIfAbsent(expense, _ -> new TimeShare(now, expense.delayNanosMax));
    share.charge(now, workNanos, sharePercent(client, now));
    long rest = share.restNanos(now);
    return rest <= 0 ? 0 : rest + Math.floorMod(-now - rest, DELAY_STEP_NANOS);
  }

  /** Ends a ticket unless it runs: its work goes on although its client has gone. */
  void cancel(Ticket ticket) {
    if (ticket.state == State.WAITING) {
      dequeue(ticket);
      ticket.state = State.DONE;
    }
  }

  /** Lets time pass. Call it every few milliseconds while requests wait. */
  void tick(long now) {
    expireRunning(now);
    for (ClientQueue queue : List.copyOf(backlogged)) {
      refuseOverdue(queue, now);
    }
    // With a rate limit, the size that has waited longer gets the next turn.
    for (ClientQueue queue : List.copyOf(backlogged)) {
      if (!queue.waiting.getFirst().large) {
        startSmall(queue, now);
      }
    }
    startLarge(now);
    for (ClientQueue queue : List.copyOf(backlogged)) {
      startSmall(queue, now);
    }
  }

  private void refuseOverdue(ClientQueue queue, long now) {
    List<Ticket> overdue = new ArrayList<>();
    for (Ticket ticket : queue.waiting) {
      if (now - ticket.arrivedAt < bounds.waitNanos) {
        break;
      }
      if (ticket.kind != Kind.PIECE) {
        overdue.add(ticket);
      }
    }
    overdue.forEach(this::refuse);
  }

  private void expireRunning(long now) {
    while (running.oldest() != null && now - running.oldest().startedAt >= RUNNING_NANOS_MAX) {
      Ticket stuck = running.oldest();
      release(stuck);
      stuck.state = State.DONE;
      if (stuck.large && competes(stuck.owner, now)) {
        stuck.owner.share.charge(now, RUNNING_NANOS_MAX, sharePercent(stuck.owner.client, now));
      }
    }
  }

  private void startSmall(ClientQueue queue, long now) {
    for (Ticket next = queue.next(false);
        next != null && mayStart(next, now);
        next = queue.next(false)) {
      dequeue(next);
      start(next, now);
    }
  }

  private void startLarge(long now) {
    while (true) {
      Ticket best = null;
      for (ClientQueue queue : backlogged) {
        Ticket next = queue.next(true);
        if (next != null
            && (best == null || queue.share.restNanos(now) < best.owner.share.restNanos(now))
            && mayStart(next, now)) {
          best = next;
        }
      }
      if (best == null) {
        return;
      }
      dequeue(best);
      // Among clients that have used equally little, this one goes last.
      if (backlogged.contains(best.owner)) {
        backlogged.addLast(best.owner);
      }
      start(best, now);
    }
  }

  private boolean mayStart(Ticket ticket, long now) {
    ClientQueue queue = ticket.owner;
    if (ticket.kind != Kind.PIECE && !queue.withinRate(rate(queue), now)) {
      return false;
    }
    if (!config.fairShares()) {
      return true;
    }
    boolean alone = isAlone(queue.client, now);
    if (!ticket.large) {
      int factor = alone ? ALONE_FACTOR : 1;
      return queue.runningSmall < SHARED_WINDOW * factor
          && queue.runningSmallBytes < SHARED_WINDOW_BYTES * factor;
    }
    if (alone) {
      return runningLarge < bounds.lanes * ALONE_LANE_FACTOR;
    }
    return runningLarge < bounds.lanes
        && queue.runningLarge == 0
        && queue.share.restNanos(now) <= 0;
  }

  private void start(Ticket ticket, long now) {
    ClientQueue queue = ticket.owner;
    ticket.state = State.RUNNING;
    ticket.startedAt = now;
    running.add(ticket);
    if (ticket.kind != Kind.PIECE) {
      queue.chargeRate(rate(queue), now);
    }
    count(ticket, 1);
    if (ticket.waited) {
      decided.add(ticket);
    }
  }

  private void release(Ticket ticket) {
    running.remove(ticket);
    count(ticket, -1);
  }

  private void count(Ticket ticket, int sign) {
    if (ticket.large) {
      runningLarge += sign;
      ticket.owner.runningLarge += sign;
    } else {
      ticket.owner.runningSmall += sign;
      ticket.owner.runningSmallBytes += sign * ticket.expectedBytes;
    }
  }

  private void refuse(Ticket ticket) {
    dequeue(ticket);
    ticket.state = State.DONE;
    ticket.refused = true;
    if (ticket.waited) {
      decided.add(ticket);
    }
  }

  private void dequeue(Ticket ticket) {
    ticket.owner.remove(ticket);
    waiting--;
    if (ticket.owner.waiting.isEmpty()) {
      backlogged.remove(ticket.owner);
    }
  }

  private int rate(ClientQueue queue) {
    return config.rateOf(queue.client.user());
  }

  /** Whether no other client is active. Unlike the other methods, any thread may call this. */
  boolean isAlone(Client client, long now) {
    return !local.hasOtherThan(client, now) && !remote.hasOtherThan(client, now);
  }

  /** The share of time that the client may use at the moment. */
  int sharePercent(Client client, long now) {
    return !config.fairShares() || isAlone(client, now) ? 100 : config.sharePercent();
  }

  /** Returns the tickets that have waited and were started or refused since the last call. */
  List<Ticket> takeDecided() {
    if (decided.isEmpty()) {
      return List.of();
    }
    List<Ticket> taken = decided;
    decided = new ArrayList<>();
    return taken;
  }

  int waiting() {
    return waiting;
  }

  int clients() {
    return clients.size();
  }
}
