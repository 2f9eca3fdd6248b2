package io.kvorum.client;

import io.kvorum.protocol.v1.RevisionRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the last known instances of a service when most of them expire at once. That usually means
 * that they have lost their path to the cluster, and not that they are dead. Pure, and not
 * thread-safe. A service consists of the keys that are equal up to their last slash.
 *
 * <ol>
 *   <li>A deleted instance is hidden at once, unless it had a lease and it makes the service's
 *       missing instances outnumber the registered ones. Those that were deleted in the last
 *       {@value #WINDOW_SECONDS} seconds count as missing, because leases expire one by one.
 *   <li>Such an instance stays visible while the caller asks the cluster which deletions were
 *       expiries. A deletion that the cluster does not confirm is explicit, and is forgotten.
 *   <li>If that instance has expired, and the expired instances still outnumber the registered
 *       ones, all of them are shown and kept. Otherwise it is hidden.
 *   <li>A kept instance is hidden when the period since its expiry has passed, or {@value
 *       #RECOVERY_SECONDS} seconds after the kept instances have lost their majority. Any event on
 *       its key also ends its retention.
 * </ol>
 *
 * <p>It holds one reference for each registered instance, and for each that has left within the
 * window or the period.
 *
 * @param <V> an instance
 */
final class ExpiryRetention<V> {
  static final long WINDOW_SECONDS = 30;

  /** The time for the rest of a service to register again, once half of it has. */
  static final long RECOVERY_SECONDS = 10;

  /** The instances that consumers see. */
  interface View<V> {
    /** Adds or replaces an instance. */
    void show(String key, V instance);

    /** Removes an instance, if it is there. */
    void hide(String key);

    /** The retention no longer refers to the key's instance, which is hidden. */
    default void released(String key) {}
  }

  private enum State {
    /** Hidden; the reason for its deletion is unknown. */
    DELETED,
    /** Visible until the reason for its deletion is known. */
    HELD,
    /** Hidden; its lease has expired. */
    EXPIRED,
    /** Visible, although its lease has expired. */
    KEPT
  }

  private record Registered<V>(V instance, boolean leased) {}

  private static final class Missing<V> {
    private final V instance;
    private final long revision;
    private final long sinceNanos;
    private State state = State.HELD;

    Missing(V instance, long revision, long sinceNanos) {
      this.instance = instance;
      this.revision = revision;
      this.sinceNanos = sinceNanos;
    }
  }

  private static final class Service<V> {
    private final Map<String, Registered<V>> registered = new HashMap<>();
    private final Map<String, Missing<V>> missing = new LinkedHashMap<>();

    /** Since when the kept instances have not outnumbered the registered ones. */
    private OptionalLong recoveredNanos = OptionalLong.empty();

    int count(State state) {
      return (int) missing.values().stream().filter(one -> one.state == state).count();
    }
  }

  private final long keepNanos;
  private final long windowNanos;
  private final View<V> view;
  private final Map<String, Service<V>> services = new HashMap<>();

  /** The names of the services that have missing instances. */
  private final Set<String> incomplete = new HashSet<>();

  /** The keys that have been deleted since the last batch ended. */
  private final List<String> batch = new ArrayList<>();

  /** The names of the services that have held instances. */
  private final Set<String> undecided = new HashSet<>();

  private int kept;

  /** Creates a retention that keeps an instance for a positive period after its expiry. */
  ExpiryRetention(Duration keep, View<V> view) {
    this.keepNanos = keep.toNanos();
    this.windowNanos = Math.min(keepNanos, TimeUnit.SECONDS.toNanos(WINDOW_SECONDS));
    this.view = view;
  }

  private static String serviceOf(String key) {
    return key.substring(0, key.lastIndexOf('/') + 1);
  }

  /** Applies a put. The instance is empty if the value is not an instance. */
  void put(String key, Optional<V> instance, boolean leased) {
    if (instance.isEmpty()) {
      remove(key);
      return;
    }
    Service<V> service = services.computeIfAbsent(serviceOf(key), name -> new Service<>());
    forget(service, key);
    service.registered.put(key, new Registered<>(instance.get(), leased));
    view.show(key, instance.get());
  }

  /** Applies a deletion, which may take effect only in {@link #endBatch} or {@link #answer}. */
  void delete(String key, long revision, long nowNanos) {
    Service<V> service = services.get(serviceOf(key));
    Registered<V> was = service == null ? null : service.registered.remove(key);
    if (was == null || !was.leased()) {
      remove(key);
      return;
    }
    service.missing.put(key, new Missing<>(was.instance(), revision, nowNanos));
    incomplete.add(serviceOf(key));
    batch.add(key);
  }

  private void remove(String key) {
    Service<V> service = services.get(serviceOf(key));
    if (service != null) {
      forget(service, key);
      service.registered.remove(key);
      if (service.registered.isEmpty() && !incomplete.contains(serviceOf(key))) {
        services.remove(serviceOf(key));
      }
    }
    release(key);
  }

  private void release(String key) {
    view.hide(key);
    view.released(key);
  }

  private void forget(Service<V> service, String key) {
    Missing<V> was = service.missing.remove(key);
    if (was != null && was.state == State.KEPT) {
      kept--;
    }
  }

  /** Hides the instances that were just deleted, unless it matters why they were. */
  void endBatch() {
    for (String key : batch) {
      Service<V> service = services.get(serviceOf(key));
      Missing<V> deleted = service == null ? null : service.missing.get(key);
      if (deleted == null) {
        continue;
      }
      if (service.missing.size() > service.registered.size()) {
        undecided.add(serviceOf(key));
      } else {
        deleted.state = State.DELETED;
        view.hide(key);
      }
    }
    batch.clear();
  }

  /** Returns the revisions to ask the cluster about, if an instance waits for that. */
  Optional<RevisionRange> question() {
    LongSummaryStatistics unknown =
        undecided.stream()
            .flatMap(name -> services.get(name).missing.values().stream())
            .filter(one -> one.state == State.HELD || one.state == State.DELETED)
            .mapToLong(one -> one.revision)
            .summaryStatistics();
    return unknown.getCount() == 0
        ? Optional.empty()
        : Optional.of(
            RevisionRange.newBuilder()
                .setFirst(unknown.getMin())
                .setLast(unknown.getMax())
                .build());
  }

  /** Applies the answer to a {@link #question}, which is empty if the cluster gave none. */
  void answer(RevisionRange asked, List<RevisionRange> expiries, long nowNanos) {
    advance(nowNanos);
    TreeMap<Long, Long> lastByFirst = new TreeMap<>();
    expiries.forEach(range -> lastByFirst.put(range.getFirst(), range.getLast()));
    for (String name : List.copyOf(undecided)) {
      Service<V> service = services.get(name);
      // A service that began to wait after the question waits for the next one.
      if (service.missing.values().stream()
          .anyMatch(one -> one.state == State.HELD && one.revision <= asked.getLast())) {
        decide(service, asked, lastByFirst);
      }
      if (service.count(State.HELD) == 0) {
        undecided.remove(name);
      }
    }
    advance(nowNanos);
  }

  private void decide(Service<V> service, RevisionRange asked, TreeMap<Long, Long> lastByFirst) {
    List<String> heldAndExpired = new ArrayList<>();
    for (String key : List.copyOf(service.missing.keySet())) {
      Missing<V> one = service.missing.get(key);
      if ((one.state != State.HELD && one.state != State.DELETED)
          || one.revision > asked.getLast()) {
        continue;
      }
      Map.Entry<Long, Long> range = lastByFirst.floorEntry(one.revision);
      if (range == null || range.getValue() < one.revision) {
        service.missing.remove(key);
        release(key);
      } else {
        if (one.state == State.HELD) {
          heldAndExpired.add(key);
        }
        one.state = State.EXPIRED;
      }
    }
    if (!heldAndExpired.isEmpty() && outnumber(service, service.count(State.EXPIRED))) {
      service.missing.forEach(this::keepIfExpired);
    } else {
      heldAndExpired.forEach(view::hide);
    }
  }

  /** Held instances count for neither side, because the next answer decides about them. */
  private boolean outnumber(Service<V> service, int expired) {
    return expired + service.count(State.KEPT) > service.registered.size();
  }

  private void keepIfExpired(String key, Missing<V> one) {
    if (one.state == State.EXPIRED) {
      one.state = State.KEPT;
      kept++;
      view.show(key, one.instance);
    }
  }

  /** Ends what has timed out. Call this every second while {@link #isWaiting}. */
  void advance(long nowNanos) {
    for (String name : List.copyOf(incomplete)) {
      Service<V> service = services.get(name);
      if (outnumber(service, 0) || service.count(State.KEPT) == 0) {
        service.recoveredNanos = OptionalLong.empty();
      } else if (service.recoveredNanos.isEmpty()) {
        service.recoveredNanos = OptionalLong.of(nowNanos);
      }
      boolean recovered =
          nowNanos - service.recoveredNanos.orElse(nowNanos)
              >= TimeUnit.SECONDS.toNanos(RECOVERY_SECONDS);
      for (String key : List.copyOf(service.missing.keySet())) {
        if (hasTimedOut(service.missing.get(key), recovered, nowNanos)) {
          forget(service, key);
          release(key);
        }
      }
      if (service.missing.isEmpty()) {
        incomplete.remove(name);
        undecided.remove(name);
        service.recoveredNanos = OptionalLong.empty();
        if (service.registered.isEmpty()) {
          services.remove(name);
        }
      }
    }
  }

  private boolean hasTimedOut(Missing<V> one, boolean recovered, long nowNanos) {
    long age = nowNanos - one.sinceNanos;
    return switch (one.state) {
      case DELETED, EXPIRED -> age >= windowNanos;
      case HELD -> age >= keepNanos;
      case KEPT -> recovered || age >= keepNanos;
    };
  }

  /** Hides all instances that are not registered, and forgets all others without hiding them. */
  void reset() {
    incomplete.forEach(name -> services.get(name).missing.keySet().forEach(view::hide));
    services.clear();
    incomplete.clear();
    undecided.clear();
    batch.clear();
    kept = 0;
  }

  /** Returns whether anything can time out. */
  boolean isWaiting() {
    return !incomplete.isEmpty();
  }

  /** Returns whether the key's instance is one that the cluster does not have any more. */
  boolean isMissing(String key) {
    Service<V> service = services.get(serviceOf(key));
    return service != null && service.missing.containsKey(key);
  }

  /** Returns for how much longer the key's instance is kept at most, or nothing if it is not. */
  Optional<Duration> keptFor(String key, long nowNanos) {
    return Optional.ofNullable(services.get(serviceOf(key)))
        .map(service -> service.missing.get(key))
        .filter(one -> one.state == State.KEPT)
        .map(one -> Duration.ofNanos(keepNanos - (nowNanos - one.sinceNanos)));
  }

  /** Returns the number of kept instances. */
  int kept() {
    return kept;
  }
}
