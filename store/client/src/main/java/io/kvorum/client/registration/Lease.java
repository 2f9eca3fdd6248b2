package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** What a {@link Lifecycle} knows about a lease that it has asked for. Times are nanoseconds. */
final class Lease {
  private static final int RENEWALS_PER_TTL = 3;

  /** Whose lease the id denotes. */
  enum Ownership {
    /** A grant has been sent. Its response may have been lost. */
    REQUESTED,
    OWN,
    /** The id may belong to somebody else by now, until a read shows the entry under it. */
    DOUBTED,
    /** A response has shown a lease that may be somebody else's. No state follows. */
    FOREIGN
  }

  /** What the lease is used for. Once it is used for the entry, it has no other use. */
  sealed interface Use {}

  record Unused() implements Use {}

  record ForTombstone() implements Use {}

  /**
   * A write of the entry has been sent with this lease.
   *
   * @param confirmed whether the entry has been seen as it should be, drained or not
   * @param visible whether the last read showed the entry to consumers, with any value
   */
  record ForEntry(boolean confirmed, boolean visible) implements Use {}

  final long id;
  Ownership ownership = Ownership.REQUESTED;
  Use use = new Unused();

  long grantedSeconds;
  long ttlNanos;
  long expiresAt;
  long renewAt;
  boolean renewing;
  int renewalFailures;
  Optional<String> renewalTrouble = Optional.empty();
  boolean overdue;

  /** Until when the registrant leaves its key to somebody else who has taken it. */
  OptionalLong takenUntil = OptionalLong.empty();

  /** The value that was last seen as it should be. Empty while a write has no known result. */
  Optional<ByteString> stored = Optional.empty();

  Lease(long id) {
    this.id = id;
  }

  boolean isHeld() {
    return switch (ownership) {
      case OWN, DOUBTED -> true;
      case REQUESTED, FOREIGN -> false;
    };
  }

  boolean isConfirmed() {
    return use instanceof ForEntry entry && entry.confirmed();
  }

  boolean isVisible() {
    return use instanceof ForEntry entry && entry.visible();
  }

  /** Records a grant or a renewal whose request was sent at the given time. */
  void extend(long sentAt, long ttlSeconds) {
    ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
    expiresAt = sentAt + ttlNanos;
    renewAt = sentAt + ttlNanos / RENEWALS_PER_TTL;
    renewalFailures = 0;
    renewalTrouble = Optional.empty();
    overdue = false;
  }
}
