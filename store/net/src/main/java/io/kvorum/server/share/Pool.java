package io.kvorum.server.share;

import io.grpc.Status;
import io.kvorum.protocol.v1.Holding;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * One resource of a member, divided among its clients. While the {@link Ledger} is enforced:
 *
 * <ol>
 *   <li>A client may hold three quarters of what the other clients leave free. The largest holder
 *       is therefore refused first, and the number of clients need not be known.
 *   <li>The last 1/64 of the capacity is only for clients that hold at most 1/1024 of it.
 *   <li>An administrator may hold 1/64 of the capacity, even if the pool is full.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class Pool {
  private static final int RESERVE_DIVISOR = 64;
  private static final int SMALL_DIVISOR = 1_024;

  private final Ledger ledger;
  private final Resource resource;
  private final LongSupplier capacity;
  private final AtomicLong total = new AtomicLong();

  Pool(Ledger ledger, Resource resource, LongSupplier capacity) {
    this.ledger = ledger;
    this.resource = resource;
    int unitBytes = resource.heapBytes();
    this.capacity =
        unitBytes == 0 ? capacity : ledger.heap().limit(capacity, total::get, unitBytes);
  }

  /** Returns the most that one holder may have beside the others, by the first two rules. */
  public static long share(long capacity, long heldByOthers) {
    long free = Math.max(0, capacity - heldByOthers);
    long small = Math.min(free, Math.ceilDiv(capacity, SMALL_DIVISOR));
    return Math.max(small, free - Math.max(free / 4, capacity / RESERVE_DIVISOR));
  }

  public long capacity() {
    return capacity.getAsLong();
  }

  /** Returns what all clients hold together. */
  public long total() {
    return total.get();
  }

  /** Returns the most that a client may hold at the moment. */
  public long limit(Account account) {
    long all = capacity();
    long others = Math.max(0, total.get() - account.held(resource));
    if (!ledger.isEnforced()) {
      return Math.max(0, all - others);
    }
    long share = share(all, others);
    long guaranteed = Math.ceilDiv(all, RESERVE_DIVISOR);
    return share < guaranteed && ledger.isAdministrator(account) ? guaranteed : share;
  }

  /** Whether the client may take more. A refusal is counted. */
  public boolean admits(Account account, long amount) {
    if (account.held(resource) + amount <= limit(account)) {
      return true;
    }
    account.countRefusal(resource);
    return false;
  }

  /** Takes the amount if the client may. After a success, the caller must release it. */
  public synchronized boolean tryTake(Account account, long amount) {
    if (!admits(account, amount)) {
      return false;
    }
    take(account, amount);
    return true;
  }

  /** Takes the amount regardless of the limits, for what has already happened. */
  public void take(Account account, long amount) {
    account.add(resource, amount);
    total.addAndGet(amount);
  }

  public void release(Account account, long amount) {
    total.addAndGet(-amount);
    account.add(resource, -amount);
  }

  /** Returns the error that names the client and its limit. */
  public Status refusal(Account account) {
    return resource.exceeded(account.client().describe(), limit(account));
  }

  /** Returns the same, or {@code whenFull} if shares are not enforced. */
  public Status refusal(Account account, Status whenFull) {
    return ledger.isEnforced() ? refusal(account) : whenFull;
  }

  Holding holding(Account account) {
    return resource
        .holding(account.held(resource), limit(account), account.refused(resource))
        .setClient(account.client().toProto())
        .build();
  }
}
