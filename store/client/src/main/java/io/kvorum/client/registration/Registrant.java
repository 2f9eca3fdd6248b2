package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.grpc.SynchronizationContext;
import io.kvorum.client.Route;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Keeps one key in the store under a lease, while its owner is ready. If the first value is a
 * {@link io.kvorum.client.ServiceEntry}, the registrant also obeys the overrides of {@link
 * InstanceAdmin}.
 *
 * <p>While nothing changes, it costs the cluster one idle watch and three keep-alive messages per
 * TTL. No method blocks, and any thread may call them.
 */
public final class Registrant implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Registrant.class.getName());

  /** Is called by one thread at a time, and must not block. */
  public interface Listener {
    /**
     * Reports an event for logs and metrics.
     *
     * @param lease the current lease, or 0
     * @param times how often this has happened in a row
     * @param detail the cause, or the empty string
     */
    void noted(Reason reason, long lease, int times, String detail);

    /** The results of the registrant's methods may have changed. */
    default void changed() {}
  }

  private final SynchronizationContext context;
  private final ScheduledExecutorService timer;
  private final LongSupplier nanoTime;
  private final Lifecycle lifecycle;
  private final CompletableFuture<Void> left = new CompletableFuture<>();
  private final CompletableFuture<Void> finished = new CompletableFuture<>();
  private Optional<SynchronizationContext.ScheduledHandle> wake = Optional.empty();
  private volatile ByteString value;
  private volatile Lifecycle.Snapshot snapshot;

  /**
   * Creates a registrant that is not ready, and makes no call yet.
   *
   * @param route the caller closes it after this registrant
   * @param ttlSeconds the TTL of the lease; at least 1
   * @param random the source of lease ids and of jitter; others must not be able to predict it
   */
  public Registrant(
      Route route,
      ByteString key,
      ByteString value,
      long ttlSeconds,
      ScheduledExecutorService timer,
      LongSupplier nanoTime,
      RandomGenerator random,
      Listener listener) {
    this.context =
        new SynchronizationContext((thread, failure) ->
            LOG.log(
                System.Logger.Level.ERROR,
                "unexpected error while registering " + key.toStringUtf8(),
                failure));
    this.timer = timer;
    this.nanoTime = nanoTime;
    this.value = value;
    EntryStore store = new ClusterEntryStore(route, key, ttlSeconds, context, timer);
    Listener publisher =
        new Listener() {
          @Override
          public void noted(Reason reason, long lease, int times, String detail) {
            listener.noted(reason, lease, times, detail);
          }

          @Override
          public void changed() {
            publish();
            listener.changed();
          }
        };
    this.lifecycle =
        new Lifecycle(key, value, ttlSeconds, store, context, nanoTime, random, publisher);
    this.snapshot = lifecycle.snapshot();
  }

  private void publish() {
    snapshot = lifecycle.snapshot();
    wake.ifPresent(SynchronizationContext.ScheduledHandle::cancel);
    wake = Optional.empty();
    lifecycle
        .wakeAt()
        .ifPresent(at ->
            wake =
                Optional.of(
                    context.schedule(
                        lifecycle::advance,
                        at - nanoTime.getAsLong(),
                        TimeUnit.NANOSECONDS,
                        timer)));
    if (snapshot.left()) {
      left.complete(null);
    }
    if (snapshot.finished()) {
      finished.complete(null);
    }
  }

  /** Stores the key from now on. */
  public void ready() {
    context.execute(() -> lifecycle.setReady(true, ""));
  }

  /** Removes the key until the next call of {@link #ready}. */
  public void notReady(String reason) {
    context.execute(() -> lifecycle.setReady(false, reason));
  }

  /** Replaces the value. */
  public void set(ByteString newValue) {
    value = newValue;
    context.execute(() -> lifecycle.setValue(value));
  }

  /**
   * Reads the keys again. An owner that is not ready yet calls this to start, because an override
   * expires unless a registrant sees it.
   */
  public void refresh() {
    context.execute(lifecycle::refresh);
  }

  /**
   * Removes the key for good. The registrant keeps trying until it is closed.
   *
   * @param reason {@link Reason#DEREGISTERED} or {@link Reason#STOPPED}
   * @return completes when the store has confirmed that the key is gone
   */
  public CompletableFuture<Void> withdraw(Reason reason) {
    context.execute(() -> lifecycle.withdraw(reason));
    return left.copy();
  }

  /** Completes when a withdrawal needs no more calls. A full store delays that. */
  public CompletableFuture<Void> finished() {
    return finished.copy();
  }

  /** Whether the owner is ready. */
  public boolean isReady() {
    return snapshot.ready();
  }

  /** Whether the key has the newest value, and its lease cannot have expired yet. */
  public boolean isHeld() {
    Lifecycle.Snapshot now = snapshot;
    return isStored(now) && !now.drained();
  }

  /** Whether the key is held, or would be at once if the instance were restored. */
  public boolean isStored() {
    return isStored(snapshot);
  }

  private boolean isStored(Lifecycle.Snapshot now) {
    return now.value().equals(value)
        && now.storedUntil().isPresent()
        && nanoTime.getAsLong() - now.storedUntil().getAsLong() < 0;
  }

  /** Whether the instance is drained. */
  public boolean isDrained() {
    return snapshot.drained();
  }

  /** Returns the store's revision at which the registrant last read its keys. */
  public long revision() {
    return snapshot.revision();
  }

  /** Returns why the keys are not as they should be, or why the lease is in danger. */
  public Optional<String> trouble() {
    return snapshot.trouble();
  }

  /** Stops all calls. A key that has not been withdrawn expires with its lease. */
  @Override
  public void close() {
    context.execute(lifecycle::stop);
  }
}
