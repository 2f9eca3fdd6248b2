package io.kvorum.discovery;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.kvorum.client.EntryLimits;
import io.kvorum.client.Route;
import io.kvorum.client.ServiceEntry;
import io.kvorum.client.registration.Reason;
import io.kvorum.client.registration.Registrant;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;

/**
 * Keeps a key in the store until it is closed. It renews the key's lease, and writes the key again
 * if it expires, or if somebody deletes or changes it. If the process dies, the key disappears
 * within the TTL.
 *
 * <p>If the first value is the entry of a service instance, the instance can be drained and given
 * another weight, here or with {@code kvorum services}.
 *
 * <p>It works in the background, and retries a failed call at the next endpoint. Thread-safe.
 */
public final class LeasedPut implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(LeasedPut.class.getName());
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);
  private static final Duration REFRESH_WAIT = Duration.ofSeconds(5);

  /** How long a daemon thread keeps trying to remove the key after {@link #close} has returned. */
  private static final Duration REMOVAL_MAX = Duration.ofMinutes(15);

  private final Route store;
  private final String key;
  private final boolean service;
  private final ScheduledThreadPoolExecutor timer;
  private final Registrant registrant;

  /** Is notified when the registrant's state changes. */
  private final Object changes = new Object();

  private volatile boolean closed;

  LeasedPut(
      Route store,
      String key,
      String value,
      Duration ttl,
      LongSupplier nanoClock,
      RandomGenerator random) {
    if (key.isEmpty()) {
      throw new IllegalArgumentException("the key must not be empty");
    }
    if (ttl.toSeconds() < 1) {
      throw new IllegalArgumentException("the TTL must be at least one second, not " + ttl);
    }
    EntryLimits.check(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
    this.store = store;
    this.key = key;
    this.service = ServiceEntry.parse(value).isPresent();
    this.timer =
        new ScheduledThreadPoolExecutor(
            1, task -> DaemonThreads.create("kvorum-lease-" + key, task));
    timer.setRemoveOnCancelPolicy(true);
    this.registrant =
        new Registrant(
            store,
            ByteString.copyFromUtf8(key),
            ByteString.copyFromUtf8(value),
            ttl.toSeconds(),
            timer,
            nanoClock,
            random,
            new Events());
    // The first call reads the TLS files, which the caller should not wait for.
    timer.execute(registrant::ready);
  }

  /**
   * Starts with {@link StoreOptions#fromEnvironment()}. It returns at once, and {@link #await}
   * waits for the key.
   *
   * @param ttl at least a second; fractions are cut off
   */
  public static LeasedPut start(String key, String value, Duration ttl) {
    return start(key, value, ttl, StoreOptions.fromEnvironment());
  }

  /** Starts with a connection of its own. */
  public static LeasedPut start(String key, String value, Duration ttl, StoreOptions options) {
    return new LeasedPut(
        new EndpointStore(options), key, value, ttl, System::nanoTime, new SecureRandom());
  }

  /** Starts over a channel that the caller closes. */
  public static LeasedPut start(String key, String value, Duration ttl, Channel channel) {
    return new LeasedPut(Route.of(channel), key, value, ttl, System::nanoTime, new SecureRandom());
  }

  /**
   * Registers an instance under its key, in the format of clientv3's naming/endpoints.
   *
   * @throws IllegalArgumentException if it exceeds the {@link EntryLimits}
   */
  public static LeasedPut register(ServiceInstance instance, Duration ttl, StoreOptions options) {
    return start(instance.key(), instance.toJson(), ttl, options);
  }

  /**
   * Writes another value under the same lease, in the background.
   *
   * @throws IllegalArgumentException if the value is an entry that exceeds the {@link EntryLimits}
   */
  public void set(String newValue) {
    EntryLimits.check(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(newValue));
    if (!closed) {
      registrant.set(ByteString.copyFromUtf8(newValue));
    }
  }

  /**
   * Whether the key is there with the newest value, and its lease cannot have expired yet. It is
   * false while the instance is drained.
   */
  public boolean held() {
    return !closed && registrant.isHeld();
  }

  /** Whether the instance is drained, by whomever. */
  public boolean drained() {
    return !closed && registrant.isDrained();
  }

  /**
   * Waits until the key is there. It also returns when a drained instance has registered, so that
   * such an application can start.
   *
   * @throws TimeoutException with the {@link #trouble} in its message
   */
  public void await(Duration timeout) throws InterruptedException, TimeoutException {
    if (!waitUntil(registrant::isStored, timeout)) {
      throw new TimeoutException(
          key
              + " was not written in time: "
              + (closed ? "closed" : trouble().orElse("no answer yet")));
    }
  }

  private boolean waitUntil(BooleanSupplier condition, Duration timeout)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    synchronized (changes) {
      while (!closed && !condition.getAsBoolean()) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          return false;
        }
        TimeUnit.NANOSECONDS.timedWait(changes, left);
      }
    }
    return !closed;
  }

  /** Returns why the key is not as it should be, or why its lease is in danger. */
  public Optional<String> trouble() {
    return registrant.trouble();
  }

  /**
   * Hides the instance from all consumers until it is restored, also across restarts. It blocks
   * until the store has confirmed that.
   *
   * @param reason a note for administrators, of up to 256 characters
   * @throws io.grpc.StatusRuntimeException if a call fails; the drain may still have taken effect
   * @throws IllegalStateException if this is closed, or is not the registration of an instance
   */
  public void drain(String reason) {
    override(control -> control.drainRevision(key, reason, true));
  }

  /** Ends a drain. It blocks and fails like {@link #drain}. */
  public void restore() {
    override(control -> control.restoreRevision(key));
  }

  private void override(ToLongFunction<InstanceControl> change) {
    if (closed || !service) {
      throw new IllegalStateException(
          key + (closed ? " is closed" : " is not the entry of a service instance"));
    }
    long revision = change.applyAsLong(new InstanceControl(store));
    registrant.refresh();
    try {
      waitUntil(() -> registrant.revision() >= revision, REFRESH_WAIT);
    } catch (InterruptedException hurried) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Removes the key. If the store does not confirm that within two seconds, it returns, and keeps
   * trying in the background for 15 minutes. Meanwhile the key expires with its lease.
   */
  @Override
  public void close() {
    synchronized (changes) {
      if (closed) {
        return;
      }
      closed = true;
      changes.notifyAll();
    }
    timer.schedule(this::release, REMOVAL_MAX.toNanos(), TimeUnit.NANOSECONDS);
    CompletableFuture<Void> removed = registrant.withdraw(Reason.STOPPED);
    registrant.finished().thenRun(this::release);
    try {
      removed.get(CLOSE_WAIT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException hurried) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException unconfirmed) {
      LOG.log(System.Logger.Level.DEBUG, "the store has not confirmed the removal of {0} yet", key);
    }
  }

  private void release() {
    registrant.close();
    store.close();
    timer.shutdownNow();
  }

  private final class Events implements Registrant.Listener {
    @Override
    public void noted(Reason reason, long lease, int times, String detail) {
      System.Logger.Level level =
          times > 1 || closed
              ? System.Logger.Level.DEBUG
              : reason.isTrouble()
                  ? System.Logger.Level.WARNING
                  : reason == Reason.DRAINED || reason == Reason.RESTORED
                      ? System.Logger.Level.INFO
                      : System.Logger.Level.DEBUG;
      LOG.log(level, "{0}: {1}{2}", key, reason.text(), detail.isEmpty() ? "" : ": " + detail);
    }

    @Override
    public void changed() {
      synchronized (changes) {
        changes.notifyAll();
      }
    }
  }
}
