package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** What a {@link Lifecycle} knows about a lease that it has asked for. Times are nanoseconds. */
final class Lease {
  private static final int RENEWALS_PER_TTL = 3;

  final long id;

  /** When the first grant was sent. If a retry finds the lease, its TTL may have begun then. */
  final long requestedAt;

  boolean granted;
  long ttlNanos;
  long expiresAt;
  long renewAt;
  boolean renewing;
  int renewalFailures;
  boolean overdue;

  /** Whether a write of the entry has been sent with this lease. */
  boolean used;

  /** Whether the entry has been seen under this lease. */
  boolean confirmed;

  /** The value that was last seen as it should be. Empty while a write has no known result. */
  Optional<ByteString> stored = Optional.empty();

  /** Whether the lease was granted for a tombstone. */
  boolean forTombstone;

  Lease(long id, long requestedAt) {
    this.id = id;
    this.requestedAt = requestedAt;
  }

  /** Records a grant or a renewal whose request was sent at the given time. */
  void extend(long sentAt, long ttlSeconds) {
    granted = true;
    ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
    expiresAt = sentAt + ttlNanos;
    renewAt = sentAt + ttlNanos / RENEWALS_PER_TTL;
    renewalFailures = 0;
    overdue = false;
  }
}
