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
 * Whether this process may act: only while it surely holds the lease, by its last renewal as the
 * API server has it. A process that held it and does no more ends at once, with all that it has
 * under way, before another one can take over; the elector alone would notice only after its own
 * requests have run out of time.
 */
final class LeaseMonitor implements AutoCloseable {
  /** How long others wait after the last renewal before they take over. */
  static final Duration LEASE = Duration.ofSeconds(15);

  /** After the last renewal nothing is done any more, with some room for clocks that differ. */
  static final Duration SAFE_TO_ACT = Duration.ofSeconds(12);

  private static final Logger LOG = Logger.getLogger(LeaseMonitor.class.getName());
  private static final long POLL_MILLIS = 2_000;
  private static final long CHECK_MILLIS = 250;

  /** A renewal that was under way can come between. */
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
   * @param identity of this process alone: after a restart it is another one, that holds nothing
   *     yet
   * @param lease reads it, null when there is none; throws when the API server does not answer
   * @param update replaces the very version of the lease that was read
   * @param end ends the process without waiting for anything
   */
  LeaseMonitor(
      String identity, Clock clock, Supplier<Lease> lease, Consumer<Lease> update, Runnable end) {
    this.identity = identity;
    this.clock = clock;
    this.lease = lease;
    this.update = update;
    this.end = end;
  }

  /** Begins to look; the elector calls {@link #began} and {@link #lost}. */
  void start() {
    timers.scheduleWithFixedDelay(this::poll, POLL_MILLIS, POLL_MILLIS, TimeUnit.MILLISECONDS);
    timers.scheduleWithFixedDelay(this::check, CHECK_MILLIS, CHECK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** The lease was taken. */
  void began() {
    heldUntil = Optional.of(clock.instant().plus(SAFE_TO_ACT));
  }

  /** The elector has given up, or has seen another holder. */
  void lost() {
    if (heldUntil.isPresent()) {
      heldUntil = Optional.of(Instant.EPOCH);
      check();
    }
  }

  boolean holds() {
    return heldUntil.map(end -> clock.instant().isBefore(end)).orElse(false);
  }

  /** Reads the lease; without an answer the last renewal that was seen counts. */
  void poll() {
    if (heldUntil.isEmpty()) {
      return;
    }
    try {
      Lease now = lease.get();
      if (now == null || now.getSpec() == null || now.getSpec().getRenewTime() == null) {
        return; // deleted by somebody: the elector makes it again, or runs out of time
      }
      boolean own = identity.equals(now.getSpec().getHolderIdentity());
      heldUntil =
          Optional.of(
              own ? now.getSpec().getRenewTime().toInstant().plus(SAFE_TO_ACT) : Instant.EPOCH);
    } catch (RuntimeException e) { // whatever it is, it does not prolong anything
      LOG.log(Level.FINE, "cannot read the lease: {0}", e.getMessage());
    }
  }

  /** Ends the process that held the lease and holds it no more. */
  void check() {
    if (heldUntil.isPresent() && !holds() && !closing) {
      LOG.severe(
          "this operator has lost its lease, or could not renew it in time; it exits, so that"
              + " another operator can take over");
      end.run();
    }
  }

  /** The process ends by itself: what is under way may finish as long as the lease is held. */
  void closing() {
    closing = true;
  }

  /**
   * Gives the lease back, so that another one acts at once. Only for a process that has nothing
   * under way any more: the lease of any other one runs out by itself.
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
      } catch (RuntimeException e) { // whatever it is, others only wait a little longer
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
