package io.kvorum.server.recipe;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The keys of one {@link WaitingLine} that this member has seen, in the order of their creation.
 * Its waiting calls share them, because the store can find that order only by reading all keys of
 * the line. Thread-safe.
 *
 * <p>The set cannot become wrong: no key is ever created at an earlier revision, and a key is
 * removed only after it has been deleted.
 */
final class KnownWaiters {
  private final NavigableSet<Waiter> waiters =
      new TreeSet<>(
          Comparator.comparingLong(Waiter::revision)
              .thenComparing(Waiter::key, ByteString.unsignedLexicographicalComparator()));

  /** The set has every existing key that was created before this revision. */
  private long completeBefore;

  /** A key with the revision of its creation. */
  record Waiter(long revision, ByteString key) {}

  synchronized void add(Waiter waiter) {
    waiters.add(waiter);
  }

  /** Adds the result of a read of the line's oldest keys. */
  synchronized void addOldest(RangeResponse oldest) {
    oldest.getKvsList().forEach(kv -> add(new Waiter(kv.getCreateRevision(), kv.getKey())));
    long unread =
        oldest.getMore()
            ? oldest.getKvsList().getLast().getCreateRevision()
            : oldest.getHeader().getRevision() + 1;
    completeBefore = Math.max(completeBefore, unread);
  }

  synchronized void removeDeleted(Waiter waiter) {
    waiters.remove(waiter);
  }

  /** Returns the newest known key that was created before the revision. It may be gone by now. */
  synchronized Optional<Waiter> before(long revision) {
    return Optional.ofNullable(waiters.lower(new Waiter(revision, ByteString.EMPTY)));
  }

  /** Returns the oldest key if it is certain that none is older. It may be gone by now. */
  synchronized Optional<Waiter> first() {
    return waiters.stream().findFirst().filter(first -> first.revision() < completeBefore);
  }

  /** Whether it is certain that no key from before the revision exists. */
  synchronized boolean hasNoneBefore(long revision) {
    return completeBefore >= revision && before(revision).isEmpty();
  }
}
