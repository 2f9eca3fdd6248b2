package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.kvorum.client.Backoff;
import io.kvorum.client.Calls;
import io.kvorum.client.EntryLimits;
import io.kvorum.client.Followed;
import io.kvorum.client.FollowedInstances;
import io.kvorum.client.InstanceBudget;
import io.kvorum.client.Route;
import io.kvorum.server.agent.registration.RegistrationSettings;
import io.kvorum.server.agent.saved.SavedState;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.quota.PrefixText;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;

/**
 * Keeps the table of services equal to the entries under a prefix.
 *
 * <ul>
 *   <li>While the cluster is unreachable, the table stays as it is.
 *   <li>When the agent's user loses the permission to read the entries, the table is dropped.
 *   <li>When the agent cannot log in, the table is dropped after a grace period, because a new
 *       password usually reaches the agent later than the cluster.
 *   <li>With a saved state, the table starts with the entries of the agent's previous run. A
 *       dropped table is deleted there too.
 * </ul>
 */
public final class WatchedServices implements ServiceTable, MetricSource, AutoCloseable {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final Log LOG = Log.of(WatchedServices.class);

  /**
   * What is watched.
   *
   * @param prefix the prefix of the entries; a missing final slash is added
   * @param loginGrace how long the table is kept while the agent cannot log in
   * @param keepExpired how long the instances of a service stay when most of them expire at once
   */
  public record Settings(String prefix, Duration loginGrace, Duration keepExpired) {}

  private final Settings settings;
  private final String prefix;
  private final ByteString begin;
  private final ByteString end;
  private final Duties duties;
  private final ScheduledExecutorService timer;
  private final RandomGenerator random;
  private final long salt;
  private final SynchronizationContext queue =
      new SynchronizationContext((thread, failure) ->
          LOG.error("unexpected error while watching the registered services", failure));
  private final ServiceMap services;
  private final Optional<SavedState> saved;
  private final LongAdder passedOver = new LongAdder();
  private final LongAdder tooLarge = new LongAdder();
  private final LongAdder withoutRoom = new LongAdder();
  private final LongAdder resyncs = new LongAdder();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final CountDownLatch listed = new CountDownLatch(1);

  /** The number of expired instances that are served from the saved state. */
  private final AtomicInteger restoredKept = new AtomicInteger();

  private Optional<Changes> changes = Optional.empty();
  private volatile boolean watching;
  private volatile boolean full;
  private volatile int keptInstances;

  /** Creates the table from the saved state, which it closes later. Nothing blocks on the timer. */
  public WatchedServices(
      Settings settings, Optional<SavedState> saved, Duties duties, RandomGenerator random) {
    this.settings = settings;
    this.prefix = RegistrationSettings.withSlash(settings.prefix());
    this.begin = prefix.isEmpty() ? ZERO : ByteString.copyFromUtf8(prefix);
    this.end = prefix.isEmpty() ? ZERO : Followed.behind(begin);
    this.duties = duties;
    this.timer = duties.timer();
    this.random = random;
    this.salt = random.nextLong();
    this.services = new ServiceMap(prefix, salt);
    this.saved = saved;
    saved
        .flatMap(state ->
            RestoredServices.load(state, new ServiceMap(prefix, salt), settings.keepExpired()))
        .ifPresent(this::restore);
  }

  private void restore(RestoredServices restored) {
    services.replace(restored.table());
    services.reached(restored.position().revision());
    restoredKept.set(restored.keptFor().size());
    restored
        .keptFor()
        .forEach((key, left) ->
            queue.schedule(() -> endRetention(key), left.toMillis(), TimeUnit.MILLISECONDS, timer));
    LOG.info(
        "serving the saved DNS records until the cluster responds",
        "instances",
        services.size(),
        "revision",
        restored.position().revision(),
        "age-seconds",
        restored.position().age().toSeconds());
  }

  /** Removes a restored instance, unless the cluster's entries have replaced the table. */
  private void endRetention(String key) {
    if (restoredKept.get() > 0) {
      restoredKept.decrementAndGet();
      services.delete(key);
    }
  }

  /** Starts to read from the cluster, or from the agent's own copy of it. Call this only once. */
  public void start(Channel channel) {
    queue.execute(() -> {
      changes = Optional.of(new Changes(channel));
      changes.get().followed.start(services.serial());
      changes.get().saving.ifPresent(it -> duties.every("dns-save", queue, 1_000, 1_000, it::save));
    });
  }

  /** Waits until the table has been restored or read for the first time, or the time is over. */
  public void awaitKnown(Duration limit) throws InterruptedException {
    if (!services.isKnown() && !listed.await(limit.toNanos(), TimeUnit.NANOSECONDS)) {
      LOG.warn(
          "starting without the registered services; DNS answers SERVFAIL for them until the"
              + " cluster responds",
          "waited-seconds",
          limit.toSeconds());
    }
  }

  /** Applies what the watch reports to the table. */
  private final class Changes implements FollowedInstances.Listener<ServiceInstance> {
    private final Followed followed;
    private final Optional<SavedServices> saving;

    /** Receives a listing, while the previous table is still served. */
    private Optional<ServiceMap> listing = Optional.empty();

    private Optional<ScheduledHandle> grace = Optional.empty();
    private int failures;

    Changes(Channel channel) {
      Route route = Route.of(channel);
      FollowedInstances<ServiceInstance> instances =
          new FollowedInstances<>(
              settings.keepExpired(), ServiceMap.budgetBytes(), route, queue, timer, this);
      this.saving = saved.map(state -> new SavedServices(state, services, instances));
      Followed.Listener first = saving.isPresent() ? saving.get() : instances;
      this.followed = new Followed(route, begin, end, queue, timer, new Backoff(random), first);
    }

    @Override
    public void begin() {
      listing = Optional.of(new ServiceMap(prefix, salt));
    }

    @Override
    public Optional<ServiceInstance> parse(String key, ByteString value) {
      Optional<ServiceInstance> instance = services.parse(key, value);
      // An entry beyond a limit is reported as skipped.
      if (instance.isEmpty() && EntryLimits.violation(ByteString.EMPTY, value).isEmpty()) {
        passOver(key);
      }
      return instance;
    }

    @Override
    public void show(String key, ServiceInstance instance) {
      listing.orElse(services).put(key, instance);
    }

    @Override
    public long heapBytes(String key, ServiceInstance instance) {
      return ServiceMap.heapBytes(key, instance);
    }

    @Override
    public void skipped(FollowedInstances.Skipped entry) {
      passedOver.increment();
      (entry.violation().isPresent() ? tooLarge : withoutRoom).increment();
      if (entry.warn() && entry.violation().isPresent()) {
        LOG.warn(
            "DNS skips an entry that exceeds a limit; kvorum services --instances lists all of"
                + " them",
            "key",
            entry.key(),
            "reason",
            entry.violation().get());
      } else if (entry.warn()) {
        LOG.warn(
            "DNS has no room for all instances, and skips some of the services that take the most;"
                + " remove entries with keys like this one, or give the agent more memory",
            "key",
            entry.key(),
            "instances-max",
            InstanceBudget.INSTANCES_MAX,
            "bytes-max",
            ServiceMap.budgetBytes());
      }
    }

    @Override
    public void full(boolean now) {
      full = now;
      if (!now) {
        LOG.info("DNS has room for all instances again");
      }
    }

    private void passOver(String key) {
      passedOver.increment();
      LOG.debug(
          "ignored an entry that DNS cannot serve",
          "key",
          PrefixText.of(ByteString.copyFromUtf8(key)));
    }

    @Override
    public void hide(String key) {
      listing.orElse(services).delete(key);
    }

    @Override
    public void retained(int kept) {
      if (kept > 0 && keptInstances == 0) {
        LOG.warn(
            "most instances of a service have expired at once, so DNS keeps serving them; check"
                + " whether they can reach the cluster",
            "instances",
            kept,
            "keep-seconds",
            settings.keepExpired().toSeconds());
      } else if (kept == 0 && keptInstances > 0) {
        LOG.info("DNS serves no expired instances any more");
      }
      if (kept != keptInstances) {
        saved.ifPresent(SavedState::replaced);
      }
      keptInstances = kept;
    }

    @Override
    public void reached(long revision) {
      if (listing.isPresent()) {
        services.replace(listing.get());
        listing = Optional.empty();
        resyncs.increment();
        restoredKept.set(0);
        listed.countDown();
      }
      services.reached(revision);
      endGrace();
    }

    @Override
    public void following() {
      if (failures > 0) {
        LOG.info("watching the registered services again");
      }
      failures = 0;
      watching = true;
    }

    @Override
    public void compacted(long compactRevision) {
      watching = false;
      LOG.info(
          "reading all registered services again",
          "reason",
          "compacted",
          "revision",
          services.serial(),
          "compacted",
          compactRevision);
    }

    @Override
    public void failed(Status status) {
      watching = false;
      failures++;
      String reason = Calls.reason(status);
      if (services.isKnown() && status.getCode() == Status.Code.PERMISSION_DENIED) {
        drop(reason);
      } else if (services.isKnown() && Calls.isRefusal(status) && grace.isEmpty()) {
        beginGrace(reason);
      } else if (Integer.bitCount(failures) == 1) {
        LOG.warn(
            services.isKnown()
                ? "cannot watch the registered services, retrying; DNS answers from the last known"
                    + " state"
                : "cannot read the registered services, retrying; DNS answers SERVFAIL for them",
            "reason",
            reason,
            "times",
            failures);
      }
    }

    private void beginGrace(String reason) {
      Duration period = settings.loginGrace();
      LOG.warn(
          "the cluster rejects the agent's credentials; update them before the grace period ends,"
              + " until when DNS answers from the last known state",
          "reason",
          reason,
          "grace-seconds",
          period.toSeconds());
      grace =
          Optional.of(
              queue.schedule(() -> drop(reason), period.toMillis(), TimeUnit.MILLISECONDS, timer));
    }

    private void endGrace() {
      grace.ifPresent(ScheduledHandle::cancel);
      grace = Optional.empty();
    }

    private void drop(String reason) {
      endGrace();
      saved.ifPresent(SavedState::discard);
      services.forget();
      restoredKept.set(0);
      LOG.warn(
          "the agent may not read the registered services; DNS answers SERVFAIL for them until its"
              + " credentials and permissions are valid",
          "reason",
          reason,
          "prefix",
          prefix);
    }

    void close() {
      followed.close();
      duties.cancel("dns-save");
      endGrace();
    }
  }

  @Override
  public boolean isKnown() {
    return services.isKnown();
  }

  @Override
  public List<ServiceInstance> instances(String service) {
    return services.instances(service);
  }

  @Override
  public boolean hasServicesBelow(String suffix) {
    return services.hasServicesBelow(suffix);
  }

  @Override
  public long serial() {
    return services.serial();
  }

  @Override
  public void collect(MetricsText out) {
    saved.ifPresent(state -> state.collect(out, "kvorum_agent_dns"));
    out.gauge(
            "kvorum_agent_dns_kept_instances",
            "Expired instances that DNS still answers for, because most of their service expired at"
                + " once.",
            keptInstances + restoredKept.get())
        .gauge(
            "kvorum_agent_dns_services",
            "Number of services that DNS answers for.",
            services.services())
        .gauge(
            "kvorum_agent_dns_instances",
            "Number of instances that DNS answers for.",
            services.size())
        .gauge(
            "kvorum_agent_dns_watching",
            "1 while the agent receives changes of the registered services, else 0; DNS then"
                + " answers from the last known state.",
            watching ? 1 : 0)
        .counter(
            "kvorum_agent_dns_resyncs_total",
            "Times that all registered services were read from the cluster.",
            resyncs.sum())
        .counter(
            "kvorum_agent_dns_entries_passed_over_total",
            "Registered entries not served over DNS (invalid label, no address, or over the"
                + " limit).",
            passedOver.sum())
        .counter(
            "kvorum_agent_dns_entries_too_large_total",
            "Entries that DNS skipped, because they exceed a limit on size, ports or metadata.",
            tooLarge.sum())
        .counter(
            "kvorum_agent_dns_entries_without_room_total",
            "Instances that DNS skipped or dropped, because its table was full.",
            withoutRoom.sum())
        .gauge(
            "kvorum_agent_dns_full",
            "1 while DNS lacks instances because its table is full, else 0.",
            full ? 1 : 0);
  }

  /** Stops watching, and saves the table, which stays as it is. */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    CompletableFuture.runAsync(() -> changes.ifPresent(Changes::close), queue).join();
    changes
        .flatMap(ended -> ended.saving)
        .ifPresentOrElse(SavedServices::saveAndClose, () -> saved.ifPresent(SavedState::close));
  }
}
