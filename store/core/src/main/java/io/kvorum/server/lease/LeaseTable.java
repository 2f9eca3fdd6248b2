package io.kvorum.server.lease;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The leases by id, in a form that is cheap for the garbage collector. An array holds them in the
 * order of their grants, which is also their order in memory. The hash table has only their
 * positions in that array, so it needs no objects and the collector does not scan it.
 *
 * <p>Only the Raft thread changes the table. Any thread can read it without a lock, because a
 * position is never reused, and new arrays are complete before they replace the previous ones.
 */
final class LeaseTable {
  private static final int POSITIONS_MIN = 8;

  private final long seed;
  private volatile Slots slots = new Slots(POSITIONS_MIN);
  private final AtomicInteger size = new AtomicInteger();

  /** Clients choose lease ids. They must not know the seed, or they could cause collisions. */
  LeaseTable(long seed) {
    this.seed = seed;
  }

  int size() {
    return size.get();
  }

  int positions() {
    return slots.leases.length();
  }

  /** Returns the lease, or null if there is none with this id. */
  Lease get(long id) {
    Slots current = slots;
    int position = current.find(id, hash(id));
    return position < 0 ? null : current.leases.get(position);
  }

  /** Adds a lease whose id is not in the table. */
  void add(Lease lease) {
    if (slots.used.get() == positions()) {
      rebuild();
    }
    slots.append(lease, hash(lease.id()));
    size.incrementAndGet();
  }

  /** Removes and returns the lease, or returns null if there is none with this id. */
  Lease remove(long id) {
    int position = slots.find(id, hash(id));
    if (position < 0) {
      return null;
    }
    Lease lease = slots.leases.getAndSet(position, null);
    if (size.decrementAndGet() < positions() / 8) {
      rebuild();
    }
    return lease;
  }

  void clear() {
    slots = new Slots(POSITIONS_MIN);
    size.set(0);
  }

  /** Has the leases that exist now, except some that are removed before the stream ends. */
  Stream<Lease> stream() {
    Slots current = slots;
    return IntStream.range(0, current.used.get())
        .mapToObj(current.leases::get)
        .filter(Objects::nonNull);
  }

  /** Copies the leases into new arrays, with room for at least half as many more. */
  private void rebuild() {
    Slots next = new Slots(Math.max(POSITIONS_MIN, Integer.highestOneBit(3 * size())));
    stream().forEach(lease -> next.append(lease, hash(lease.id())));
    slots = next;
  }

  private int hash(long id) {
    long hash = (id ^ seed) * 0x9e3779b97f4a7c15L;
    hash = (hash ^ (hash >>> 32) ^ seed) * 0x9e3779b97f4a7c15L;
    hash = (hash ^ (hash >>> 32)) * 0x9e3779b97f4a7c15L;
    return (int) (hash >>> 32);
  }

  private static final class Slots {
    /** The position of a removed lease is null. */
    final AtomicReferenceArray<Lease> leases;

    /** Each slot has a position plus one, or 0. At most half are used, with linear probing. */
    final AtomicIntegerArray index;

    final AtomicInteger used = new AtomicInteger();

    /** The number of positions is a power of two. */
    Slots(int positions) {
      leases = new AtomicReferenceArray<>(positions);
      index = new AtomicIntegerArray(2 * positions);
    }

    /** Returns the position of the lease, or -1. */
    int find(long id, int hash) {
      for (int probe = hash; ; probe++) {
        int position = positionAt(probe);
        if (position < 0 || holds(position, id)) {
          return position;
        }
      }
    }

    /**
     * Takes the first slot that is free or belongs to a removed lease. An id that is granted and
     * revoked again and again therefore keeps one slot.
     */
    void append(Lease lease, int hash) {
      int probe = hash;
      while (positionAt(probe) >= 0 && leases.get(positionAt(probe)) != null) {
        probe++;
      }
      leases.set(used.get(), lease);
      index.set(probe & (index.length() - 1), used.incrementAndGet());
    }

    private int positionAt(int probe) {
      return index.get(probe & (index.length() - 1)) - 1;
    }

    private boolean holds(int position, long id) {
      Lease lease = leases.get(position);
      return lease != null && lease.id() == id;
    }
  }
}
