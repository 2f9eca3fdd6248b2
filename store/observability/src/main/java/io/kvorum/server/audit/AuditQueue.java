package io.kvorum.server.audit;

import io.grpc.Status;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;

/**
 * The events that wait to be written, and whose they are. Not thread-safe.
 *
 * <ol>
 *   <li>Each client has a share. This holds even if the ledger is not enforced, because no client
 *       may cause the loss of another's events.
 *   <li>An event is charged after its change, so that a refused request never holds this room.
 *       Calls that had begun can therefore exceed a share. The excess is not charged to the pool,
 *       where it would reduce the shares of others. The limits on open calls bound it.
 *   <li>Refusals have a separate budget, which they never exceed.
 *   <li>Events keep their order, except that a long backlog of one client, or of refusals, lets
 *       other events pass. Long backlogs take turns.
 * </ol>
 */
final class AuditQueue {
  private static final int REFUSALS_DIVISOR = 8;
  private static final long SHORT_BACKLOG_BYTES = 64 << 10;

  /** The queued events of one client, or all queued refusals. */
  static final class Backlog {
    private final Account account;
    private final Deque<Entry> deferred = new ArrayDeque<>(0);
    private long bytes;

    private Backlog(Account account) {
      this.account = account;
    }
  }

  /** An event, with a future that becomes true when it is written. */
  record Entry(AuditEvent event, long bytes, Backlog owner, CompletableFuture<Boolean> written) {}

  private final Ledger ledger;
  private final Pool pool;
  private final Map<Account, Backlog> clients = new HashMap<>();
  private final Backlog refusals;
  private final SequencedSet<Backlog> turns = new LinkedHashSet<>();
  private List<Entry> next = new ArrayList<>();

  AuditQueue(Ledger ledger, long capacityBytes) {
    this.ledger = ledger;
    this.pool = ledger.pool(Resource.AUDIT_QUEUE, capacityBytes);
    this.refusals = new Backlog(ledger.nobody());
  }

  long shareBytes(Account client) {
    return ledger.isEnforced()
        ? pool.limit(client)
        : Pool.share(pool.capacity(), pool.total() - client.held(Resource.AUDIT_QUEUE));
  }

  long bytes(Account client) {
    Backlog backlog = clients.get(client);
    return backlog == null ? 0 : backlog.bytes;
  }

  long bytes() {
    return refusals.bytes + clients.values().stream().mapToLong(backlog -> backlog.bytes).sum();
  }

  boolean hasRoom(Account client) {
    return bytes(client) < shareBytes(client);
  }

  boolean isHalfFull() {
    return pool.total() > pool.capacity() / 2;
  }

  boolean isEmpty() {
    return next.isEmpty() && turns.isEmpty();
  }

  /** Counts the refusal of a client without room, and returns its error. */
  Status refuse(Account client) {
    client.countRefusal(Resource.AUDIT_QUEUE);
    return Resource.AUDIT_QUEUE.exceeded(client.client().describe(), shareBytes(client));
  }

  /** Adds an event, even if its client has no room. */
  Entry add(Account client, AuditEvent event) {
    Entry entry = append(clients.computeIfAbsent(client, Backlog::new), event);
    long charged = Math.min(entry.owner.bytes, shareBytes(client));
    pool.take(client, Math.max(0, charged - client.held(Resource.AUDIT_QUEUE)));
    return entry;
  }

  /** Returns whether the refusal was added. */
  boolean offerRefusal(AuditEvent event) {
    boolean fits = refusals.bytes + event.heapBytes() <= pool.capacity() / REFUSALS_DIVISOR;
    if (fits) {
      append(refusals, event);
    }
    return fits;
  }

  private Entry append(Backlog owner, AuditEvent event) {
    Entry entry = new Entry(event, event.heapBytes(), owner, new CompletableFuture<>());
    if (!owner.deferred.isEmpty() || owner.bytes > SHORT_BACKLOG_BYTES) {
      owner.deferred.add(entry);
      turns.add(owner);
    } else {
      next.add(entry);
    }
    owner.bytes += entry.bytes;
    return entry;
  }

  /** Removes the entries to write next. Each keeps its room until it is released. */
  List<Entry> takeBatch() {
    List<Entry> batch = next;
    next = new ArrayList<>();
    if (!turns.isEmpty()) {
      Backlog owner = turns.removeFirst();
      long bytes = 0;
      while (bytes < SHORT_BACKLOG_BYTES && !owner.deferred.isEmpty()) {
        batch.add(owner.deferred.remove());
        bytes += batch.getLast().bytes;
      }
      if (!owner.deferred.isEmpty()) {
        turns.add(owner);
      }
    }
    return batch;
  }

  void release(Entry entry) {
    Backlog owner = entry.owner;
    owner.bytes -= entry.bytes;
    if (owner != refusals) {
      long held = owner.account.held(Resource.AUDIT_QUEUE);
      pool.release(owner.account, Math.max(0, held - owner.bytes));
      if (owner.bytes == 0) {
        clients.remove(owner.account);
      }
    }
  }
}
