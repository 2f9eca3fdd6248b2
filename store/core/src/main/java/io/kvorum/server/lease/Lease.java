package io.kvorum.server.lease;

import io.kvorum.server.share.Account;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;

/**
 * One lease. What is replicated (id, TTL, checkpointed remainder, keys) is changed by the raft thread alone; the deadline belongs to the leader's memory and
 * is moved by any thread, by compare-and-set, so that a renewal and an expiry can never both win.
 *
 * <p>A lease with one key consists of two objects, because every further one makes full collections longer. In the native executable, locking an object adds a
 * monitor object to it for good, so the common paths take no lock.
 */
final class Lease {
  /** Deadline of a lease whose revocation has begun: it can no longer be renewed. */
  static final long REVOKING = Long.MIN_VALUE;

  static final long NANOS_PER_SECOND = 1_000_000_000L;

  private static final VarHandle DEADLINE;

  static {
    try {
      DEADLINE = MethodHandles.lookup().findVarHandle(Lease.class, "deadline", long.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private final long id;
  private final long ttlSeconds;
  private volatile long deadline;
  private volatile long remainingSeconds;

  /** Whom the lease counts for on this member. {@link LeaseOwners} sets it. */
  volatile Account owner;

  /** The user that the log names for the grant, or empty. Raft thread only. */
  String user = "";

  private volatile boolean gone;
  private volatile boolean checkpointing;

  /** A checkpoint was proposed and its outcome is unknown, until a checkpoint of this lease is applied. */
  private volatile boolean checkpointInDoubt;

  /** When the remaining time was last made certain: by a renewal, a promotion or a checkpoint. */
  private volatile long checkpointBase;

  /** On a standby's leader, the deadline that the last forwarded renewal has asked for. */
  private volatile long forwardedDeadline;

  /** The keys, in one of the forms of {@link KeySets}. */
  private volatile Object keys;

  /** Told when the lease is gone or this member no longer leads. Changed only under the monitor of this. */
  private volatile List<RevocationWaiter> waiters;

  Lease(long id, long ttlSeconds, long remainingSeconds) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.remainingSeconds = remainingSeconds;
  }

  /** Hears how waiting for a revocation ended. */
  interface RevocationWaiter {
    /** @param revoked false: this member stopped leading before */
    void ended(boolean revoked);
  }

  long id() {
    return id;
  }

  long ttlSeconds() {
    return ttlSeconds;
  }

  /** Seconds that were left at the last checkpoint; 0: none since the last renewal. */
  long remainingSeconds() {
    return remainingSeconds;
  }

  void remainingSeconds(long seconds) {
    remainingSeconds = seconds;
    checkpointInDoubt = false;
  }

  long deadline() {
    return deadline;
  }

  long checkpointBase() {
    return checkpointBase;
  }

  /** A checkpoint is being made: from before its deadline is read until the outcome is known. */
  void checkpointBegins(long now) {
    checkpointing = true;
    checkpointBase = now;
  }

  boolean isCheckpointing() {
    return checkpointing;
  }

  void checkpointInDoubt() {
    checkpointInDoubt = true;
  }

  void checkpointEnds() {
    checkpointing = false;
  }

  /** The log holds, or may be about to hold, a remainder that a renewal has to take back. */
  boolean isCheckpointed() {
    // Each is set before the one to its left is cleared, so this order cannot miss all three.
    return checkpointing || checkpointInDoubt || remainingSeconds > 0;
  }

  boolean gone() {
    return gone;
  }

  /** Starts counting, whatever was counted before. */
  void start(long now, long newDeadline) {
    checkpointBase = now;
    deadline = newDeadline;
  }

  /**
   * Gives the full TTL again; false when the deadline has passed or the revocation has begun.
   *
   * @param keepLater whether a deadline that is later than that stays
   */
  boolean renew(long now, boolean keepLater) {
    long full = deadlineAfter(now, ttlSeconds);
    long due = deadline;
    while (due > now) {
      if (DEADLINE.compareAndSet(this, due, keepLater ? Math.max(due, full) : full)) {
        checkpointBase = now;
        return true;
      }
      due = deadline;
    }
    return false;
  }

  /** Marks the lease for revocation if its deadline has passed; false when it was renewed. */
  boolean expire(long now) {
    long due = deadline;
    return due == REVOKING || due <= now && DEADLINE.compareAndSet(this, due, REVOKING);
  }

  /** Whole seconds left, cut off; 0 when the deadline has passed. */
  long secondsLeft(long now) {
    long due = deadline;
    return due <= now ? 0 : (due - now) / NANOS_PER_SECOND;
  }

  void forwarded(long now) {
    forwardedDeadline = deadlineAfter(now, ttlSeconds);
  }

  /** What a standby reports. It is less than the TTL only if the standby has forwarded a renewal within the last TTL. */
  long secondsLeftOnStandby(long now) {
    long left = forwardedDeadline - now;
    return left > 0 ? Math.min(ttlSeconds - 1, left / NANOS_PER_SECOND) : ttlSeconds;
  }

  /** @return the instant that many seconds ahead, or the end of time */
  static long deadlineAfter(long now, long seconds) {
    long nanos = seconds * NANOS_PER_SECOND;
    long at = now + nanos;
    return seconds > Long.MAX_VALUE / NANOS_PER_SECOND || at < now ? Long.MAX_VALUE : at;
  }

  void attach(byte[] key) {
    keys = KeySets.with(keys, key);
  }

  void detach(byte[] key) {
    keys = KeySets.without(keys, key);
  }

  void detachAll() {
    keys = null;
  }

  int keyCount() {
    return KeySets.size(keys);
  }

  /** The keys in order, as they are now. */
  List<byte[]> keys() {
    return KeySets.toList(keys);
  }

  byte[] keyAtOrAfter(byte[] from) {
    return KeySets.ceiling(keys, from);
  }

  /** Calls the waiter when the lease is gone; at once when it is already. */
  void whenGone(RevocationWaiter waiter) {
    synchronized (this) {
      if (!gone) {
        if (waiters == null) {
          waiters = new ArrayList<>(1);
        }
        waiters.add(waiter);
        return;
      }
    }
    waiter.ended(true);
  }

  /** The lease was revoked, everywhere. */
  void end() {
    List<RevocationWaiter> told;
    synchronized (this) {
      gone = true;
      told = takeWaiters();
    }
    told.forEach(waiter -> waiter.ended(true));
  }

  /** This member leads no more: nobody here will see the revocation through. */
  void abandon() {
    if (waiters == null) {
      return;
    }
    List<RevocationWaiter> told;
    synchronized (this) {
      told = takeWaiters();
    }
    told.forEach(waiter -> waiter.ended(false));
  }

  private List<RevocationWaiter> takeWaiters() {
    List<RevocationWaiter> taken = waiters == null ? List.of() : waiters;
    waiters = null;
    return taken;
  }
}
