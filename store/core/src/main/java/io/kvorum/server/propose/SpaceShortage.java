package io.kvorum.server.propose;

import io.grpc.Status;
import io.kvorum.mvcc.DiskSpace;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Says whether this member has stopped replicating for lack of disk space, and why. It has stopped
 * when entries have waited for two seconds, or when it has refused a snapshot, until it applies an
 * entry or a snapshot again. Thread-safe.
 */
public final class SpaceShortage implements MetricSource {
  private static final Log LOG = Log.of(SpaceShortage.class);

  /** A checkpoint or a compaction usually ends a shorter wait. */
  static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** No entries wait while a leader is elected or prepares a snapshot, which is no recovery. */
  static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final String STOPPED =
      "kvorum: this member has stopped replicating, because it has no disk space: ";

  private final Supplier<DiskSpace> own;
  private final LongSupplier applied;
  private final LongSupplier nanoTime;
  private long progressNanos;
  private long waitedNanos;
  private long seenApplied;
  private Optional<String> refusedSnapshot = Optional.empty();
  private volatile Optional<String> reason = Optional.empty();

  /** Creates the state of a member whose last applied index {@code applied} returns. */
  public SpaceShortage(Supplier<DiskSpace> own, LongSupplier applied, LongSupplier nanoTime) {
    this.own = own;
    this.applied = applied;
    this.nanoTime = nanoTime;
    this.progressNanos = nanoTime.getAsLong();
    this.waitedNanos = progressNanos;
  }

  /** Returns a sentence for the status and for clients while this member has stopped. */
  public Optional<String> reason() {
    return reason;
  }

  /** Returns the retryable error for requests that need this member to be up to date. */
  public Optional<Status> refusal() {
    return reason.map(Status.UNAVAILABLE::withDescription);
  }

  /** Records that a snapshot did not fit. The next tick reports it. */
  public synchronized void snapshotRefused(String why) {
    seenApplied = applied.getAsLong();
    refusedSnapshot = Optional.of(STOPPED + why);
  }

  /** Updates the state, once per tick. */
  synchronized void entriesWait(boolean waiting) {
    long now = nanoTime.getAsLong();
    long index = applied.getAsLong();
    boolean advanced = index != seenApplied;
    seenApplied = index;
    if (advanced) {
      refusedSnapshot = Optional.empty();
    }
    if (waiting) {
      waitedNanos = now;
    }
    boolean inGap = reason.isPresent() && now - waitedNanos < GAP_NANOS;
    if (advanced || !(waiting || inGap)) {
      progressNanos = now;
    }
    Optional<String> next =
        refusedSnapshot.or(
            () -> now - progressNanos >= WAIT_NANOS ? Optional.of(describe()) : Optional.empty());
    if (next.isPresent() && reason.isEmpty()) {
      LOG.warn("this member falls behind until its disk has room", "error", next.get());
    } else if (next.isEmpty() && reason.isPresent()) {
      LOG.info("this member replicates again");
    }
    reason = next;
  }

  private String describe() {
    DiskSpace space = own.get();
    return STOPPED
        + "its volume has %d free bytes and a reserve of %d;"
            .formatted(space.freeBytes(), space.reserveBytes())
        + " free some space or enlarge the volume, and it catches up by itself";
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge(
        "kvorum_space_exhausted",
        "1 while this member has stopped replicating for lack of disk space, else 0.",
        reason.isPresent() ? 1 : 0);
  }
}
