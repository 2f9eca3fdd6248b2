package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** What a {@link Lifecycle} knows about a lease that it has asked for. Times are nanoseconds. */
final class Lease {
  private static final int RENEWALS_PER_TTL = 3;

  final long id;

  /** Whether a grant has been sent. Its response may have been lost. */
  boolean requested;

  /** Whether the id may belong to somebody else by now, until a read shows the entry under it. */
  boolean doubted;

  /** Whether a response has shown a lease that this registrant does not know to be its own. */
  boolean foreign;

  boolean granted;
  long grantedSeconds;
  long ttlNanos;
  long expiresAt;
  long renewAt;
  boolean renewing;
  int renewalFailures;
  Optional<String> renewalTrouble = Optional.empty();
  boolean overdue;

  /** Whether a write of the entry has been sent with this lease. */
  boolean used;

  /** Whether the entry has been seen under this lease. */
  boolean confirmed;

  /** Whether the last read showed the entry to consumers under this lease. */
  boolean visible;

  /** Until when the registrant leaves its key to somebody else who has taken it. */
  OptionalLong takenUntil = OptionalLong.empty();

  /** The value that was last seen as it should be. Empty while a write has no known result. */
  Optional<ByteString> stored = Optional.empty();

  /** Whether the lease was granted for a tombstone. */
  boolean forTombstone;

  Lease(long id) {
    this.id = id;
  }

  /** Records a grant or a renewal whose request was sent at the given time. */
  void extend(long sentAt, long ttlSeconds) {
    granted = true;
    ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
    expiresAt = sentAt + ttlNanos;
    renewAt = sentAt + ttlNanos / RENEWALS_PER_TTL;
    renewalFailures = 0;
    renewalTrouble = Optional.empty();
    overdue = false;
  }
}
