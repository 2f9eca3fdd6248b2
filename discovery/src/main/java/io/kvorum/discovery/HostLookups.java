package io.kvorum.discovery;

import io.grpc.SynchronizationContext;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.kvorum.client.Backoff;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Keeps the addresses of host names up to date. All methods run in the synchronization context.
 *
 * <ol>
 *   <li>A new host is looked up at once, on the offload executor. At most {@value #RUNNING_MAX}
 *       lookups run at a time, so that a slow host does not delay the others.
 *   <li>A host is looked up again after {@value #PERIOD_MILLIS} ms. If the lookup failed or the
 *       channel has asked for a refresh, that happens after a backoff from {@value
 *       #FIRST_PAUSE_MILLIS} ms instead.
 *   <li>A failed lookup keeps the previous addresses, because DNS can fail while the host works.
 * </ol>
 */
final class HostLookups {
  static final long FIRST_PAUSE_MILLIS = 1_000;
  static final long PERIOD_MILLIS = 30_000;

  private static final int RUNNING_MAX = 8;
  private static final System.Logger LOG = System.getLogger(KvorumNameResolver.class.getName());

  /** The blocking resolver of the system. */
  interface SystemResolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private final SystemResolver system;
  private final SynchronizationContext context;
  private final ScheduledExecutorService timer;
  private final Executor offload;
  private final RandomGenerator random;
  private final Runnable changed;
  private final Map<String, Host> hosts = new HashMap<>();
  private final Deque<Host> due = new ArrayDeque<>();
  private int running;

  private final class Host {
    private final String name;
    private final Backoff backoff = new Backoff(random, FIRST_PAUSE_MILLIS, PERIOD_MILLIS);

    /** Empty until the first lookup has ended. */
    private Optional<List<InetAddress>> addresses = Optional.empty();

    private Optional<ScheduledHandle> next = Optional.empty();

    /** Whether the next lookup is scheduled by the backoff and not by the period. */
    private boolean hurried;

    private boolean failing;
    private boolean removed;

    Host(String name) {
      this.name = name;
    }

    void schedule(boolean soon) {
      next.ifPresent(ScheduledHandle::cancel);
      hurried = soon;
      long millis = soon ? backoff.nextMillis() : PERIOD_MILLIS;
      next = Optional.of(context.schedule(this::becomeDue, millis, TimeUnit.MILLISECONDS, timer));
    }

    private void becomeDue() {
      if (!hurried) {
        backoff.reset();
      }
      hurried = false;
      next = Optional.empty();
      due.add(this);
      startDue();
    }
  }

  /** Creates lookups that call {@code changed} when the addresses of a host have changed. */
  HostLookups(
      SystemResolver system,
      SynchronizationContext context,
      ScheduledExecutorService timer,
      Executor offload,
      RandomGenerator random,
      Runnable changed) {
    this.system = system;
    this.context = context;
    this.timer = timer;
    this.offload = offload;
    this.random = random;
    this.changed = changed;
  }

  /** Sets the hosts. With none, nothing is looked up or reported any more. */
  void track(Set<String> names) {
    for (Host host : hosts.values()) {
      if (!names.contains(host.name)) {
        host.removed = true;
        host.next.ifPresent(ScheduledHandle::cancel);
      }
    }
    hosts.values().removeIf(host -> host.removed);
    due.removeIf(host -> host.removed);
    for (String name : names) {
      if (!hosts.containsKey(name)) {
        hosts.put(name, new Host(name));
        due.add(hosts.get(name));
      }
    }
    startDue();
  }

  /** Returns the addresses of a tracked host, or nothing while its first lookup is running. */
  Optional<List<InetAddress>> addresses(String name) {
    return hosts.get(name).addresses;
  }

  /** Looks up all hosts again soon, because a connection has failed. */
  void refresh() {
    for (Host host : hosts.values()) {
      if (host.next.isEmpty()) {
        // The running lookup may have read the old address already.
        host.hurried = true;
      } else if (!host.hurried) {
        host.schedule(true);
      }
    }
  }

  private void startDue() {
    while (running < RUNNING_MAX && !due.isEmpty()) {
      Host host = due.remove();
      running++;
      try {
        offload.execute(() -> lookUp(host));
      } catch (RejectedExecutionException full) {
        context.execute(() -> ended(host, List.of(), full.toString()));
      }
    }
  }

  private void lookUp(Host host) {
    try {
      List<InetAddress> found = List.of(system.resolve(host.name));
      context.execute(() -> ended(host, found, "it has no address"));
    } catch (UnknownHostException | SecurityException failure) {
      context.execute(() -> ended(host, List.of(), failure.toString()));
    }
  }

  private void ended(Host host, List<InetAddress> found, String reasonIfNone) {
    running--;
    startDue();
    if (host.removed) {
      return;
    }
    if (found.isEmpty() && !host.failing) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot resolve the registered host name {0}, retrying: {1}",
          host.name,
          reasonIfNone);
    }
    host.failing = found.isEmpty();
    // DNS servers rotate the addresses, so their order is no change.
    boolean differs =
        host.addresses.isEmpty()
            || (!host.failing && !Set.copyOf(found).equals(Set.copyOf(host.addresses.get())));
    if (differs && !host.failing) {
      host.backoff.reset();
    }
    host.schedule(host.failing || host.hurried);
    if (differs) {
      host.addresses = Optional.of(found);
      changed.run();
    }
  }
}
