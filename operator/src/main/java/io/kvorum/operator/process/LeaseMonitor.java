package io.kvorum.operator.process;

import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Lets this process act only while it certainly holds the leader election Lease, judged by the last
 * renewal that the API server has stored. A process that loses the Lease exits at once, before
 * another can take over. The leader elector alone would notice only after its requests time out.
 */
final class LeaseMonitor implements AutoCloseable {
  /** How long others wait after the last renewal before they take over. */
  static final Duration LEASE = Duration.ofSeconds(15);

  /** The process stops this long after the last renewal, which leaves a margin for clock skew. */
  static final Duration SAFE_TO_ACT = Duration.ofSeconds(12);

  private static final Logger LOG = Logger.getLogger(LeaseMonitor.class.getName());
  private static final long POLL_MILLIS = 2_000;
  private static final long CHECK_MILLIS = 250;

  /** A renewal in flight can make the release conflict. */
  private static final int RELEASE_ATTEMPTS = 3;

  private final ScheduledExecutorService timers =
      Executors.newScheduledThreadPool(2, Thread.ofPlatform().daemon().name("lease-", 0).factory());
  private final String identity;
  private final Clock clock;
  private final Supplier<Lease> lease;
  private final Consumer<Lease> update;
  private final Runnable end;
  private volatile Optional<Instant> heldUntil = Optional.empty();
  private volatile boolean closing;

  /**
   * Creates a monitor.
   *
   * @param identity unique to this process, so that a restarted one holds nothing
   * @param lease reads the Lease, returns null if there is none, and throws on failure
   * @param update replaces the Lease if it is still the version that was read
   * @param end halts the process immediately
   */
  LeaseMonitor(
      String identity, Clock clock, Supplier<Lease> lease, Consumer<Lease> update, Runnable end) {
    this.identity = identity;
    this.clock = clock;
    this.lease = lease;
    this.update = update;
    this.end = end;
  }

  /** Starts polling. The leader elector calls {@link #began} and {@link #lost}. */
  void start() {
    timers.scheduleWithFixedDelay(this::poll, POLL_MILLIS, POLL_MILLIS, TimeUnit.MILLISECONDS);
    timers.scheduleWithFixedDelay(this::check, CHECK_MILLIS, CHECK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Records that this process has acquired the Lease. */
  void began() {
    heldUntil = Optional.of(clock.instant().plus(SAFE_TO_ACT));
  }

  /** Records that the leader elector has given up or has seen another holder. */
  void lost() {
    if (heldUntil.isPresent()) {
      heldUntil = Optional.of(Instant.EPOCH);
      check();
    }
  }

  boolean holds() {
    return heldUntil.map(end -> clock.instant().isBefore(end)).orElse(false);
  }

  /** Reads the Lease. If that fails, the last known renewal still applies. */
  void poll() {
    if (heldUntil.isEmpty()) {
      return;
    }
    try {
      Lease now = lease.get();
      if (now == null || now.getSpec() == null || now.getSpec().getRenewTime() == null) {
        return; // The Lease was deleted. The elector recreates it or times out.
      }
      boolean own = identity.equals(now.getSpec().getHolderIdentity());
      heldUntil =
          Optional.of(
              own ? now.getSpec().getRenewTime().toInstant().plus(SAFE_TO_ACT) : Instant.EPOCH);
    } catch (RuntimeException e) { // No failure extends the deadline.
      LOG.log(Level.FINE, "cannot read the lease: {0}", e.getMessage());
    }
  }

  /** Halts the process if it has lost the Lease. */
  void check() {
    if (heldUntil.isPresent() && !holds() && !closing) {
      LOG.severe(
          "this operator has lost its lease, or could not renew it in time; it exits, so that"
              + " another operator can take over");
      end.run();
    }
  }

  /** Marks a graceful shutdown, during which running work may finish while the Lease is held. */
  void closing() {
    closing = true;
  }

  /**
   * Releases the Lease, so that another operator takes over at once. Call this only when no work is
   * running. Otherwise the Lease must be left to expire.
   */
  void release() {
    if (heldUntil.isEmpty()) {
      return;
    }
    heldUntil = Optional.of(Instant.EPOCH);
    for (int i = 0; i < RELEASE_ATTEMPTS; i++) {
      try {
        Lease now = lease.get();
        if (now != null
            && now.getSpec() != null
            && identity.equals(now.getSpec().getHolderIdentity())) {
          update.accept(now.edit().editSpec().withHolderIdentity(null).endSpec().build());
          LOG.info("this operator has released its lease");
        }
        return;
      } catch (RuntimeException e) { // Others then wait for the Lease to expire.
        LOG.log(
            Level.INFO,
            "cannot release the lease; another operator takes over when it expires: {0}",
            e.getMessage());
      }
    }
  }

  @Override
  public void close() {
    closing = true;
    timers.shutdownNow();
  }
}
