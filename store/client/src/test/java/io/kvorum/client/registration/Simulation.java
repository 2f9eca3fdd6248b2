package io.kvorum.client.registration;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Runs lifecycles against a {@link SimulatedCluster}, over a network that loses and delays requests
 * and responses. After every revision it checks that a drained instance is not visible.
 */
final class Simulation {
  static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
  static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  static final long TTL_SECONDS = 6;
  static final InstanceKeys KEYS = new InstanceKeys(ByteString.copyFromUtf8("services/web/a"));

  private static final long TIMEOUT = 2 * SECOND;
  private static final int STORY_LINES = 80;

  private record Task(long at, long order, Runnable action) {}

  final Random random;
  final SimulatedCluster cluster;
  final InstanceAdmin admin;
  final List<SimulatedCluster.Change> entryChanges = new ArrayList<>();

  /** The share of requests, and of responses, that are lost. */
  double loss;

  boolean watchesWork = true;

  /** Sees each id that a registrant asks for, before the cluster does. */
  LongConsumer beforeGrant = id -> {};

  /** Sees each lease that a registrant was granted, before the registrant does. */
  LongConsumer afterGrant = id -> {};

  int calls;
  int renewals;
  long renewedAt;

  private final long seed;
  private final PriorityQueue<Task> agenda =
      new PriorityQueue<>(Comparator.comparingLong(Task::at).thenComparingLong(Task::order));
  private final List<EntryStore.WatchListener> watches = new ArrayList<>();
  private final Deque<String> story = new ArrayDeque<>();
  private final List<String> violations = new ArrayList<>();
  private long now = -17 * SECOND;
  private long order;

  Simulation(long seed) {
    this.seed = seed;
    random = new Random(seed);
    cluster = new SimulatedCluster(() -> now, this::changed);
    admin = new InstanceAdmin(cluster, Duration.ofMinutes(10), random);
    expireRegularly();
  }

  /** Leases expire before each task, so there is always one. */
  private void expireRegularly() {
    after(500 * MILLI, this::expireRegularly);
  }

  long now() {
    return now;
  }

  void tell(String line) {
    story.addLast(now / MILLI + " " + line);
    if (story.size() > STORY_LINES) {
      story.removeFirst();
    }
  }

  private void after(long delay, Runnable action) {
    agenda.add(new Task(now + delay, order++, action));
  }

  void runFor(long nanos) {
    long end = now + nanos;
    for (int steps = 0; !agenda.isEmpty() && agenda.peek().at() <= end; steps++) {
      assertThat(steps < 100_000).as("the lifecycle does not spin: %s", this).isTrue();
      Task task = agenda.poll();
      now = task.at();
      cluster.expire();
      task.action().run();
    }
    now = end;
    cluster.expire();
    assertThat(violations).as("%s", this).isEmpty();
  }

  private void changed(List<SimulatedCluster.Change> changes) {
    for (SimulatedCluster.Change change : changes) {
      KeyValue pair = change.pair();
      tell(
          "  store: "
              + pair.getKey().toStringUtf8()
              + "="
              + pair.getValue().toStringUtf8()
              + " @"
              + Long.toHexString(pair.getLease()));
      if (pair.getKey().equals(KEYS.entry())) {
        entryChanges.add(change);
        InstanceState state = admin.read(KEYS.entry());
        if (state.isDrainRequested()
            && state.status() == InstanceState.Status.SERVING
            && state.obeysOverrides()) {
          violations.add("a drained instance is visible at revision " + cluster.revision);
        }
      }
    }
    long revision = cluster.revision;
    for (EntryStore.WatchListener watch : watches) {
      after(5 * MILLI, () -> ifOpen(watch, () -> watch.changed(revision)));
    }
  }

  private void ifOpen(EntryStore.WatchListener watch, Runnable action) {
    if (watches.contains(watch)) {
      action.run();
    }
  }

  void breakWatches() {
    List<EntryStore.WatchListener> broken = List.copyOf(watches);
    watches.clear();
    broken.forEach(EntryStore.WatchListener::ended);
  }

  @Override
  public String toString() {
    return "seed " + seed + "\n" + String.join("\n", story);
  }

  /** One registrant. */
  final class Node implements EntryStore, Registrant.Listener {
    final Lifecycle lifecycle;
    final List<Reason> notes = new ArrayList<>();
    private long wakes;

    Node(ByteString value) {
      lifecycle =
          new Lifecycle(
              KEYS.entry(), value, TTL_SECONDS, this, this::enqueue, () -> now, random, this);
    }

    /** A future would swallow what the task throws, so that is checked here. */
    private void enqueue(Runnable task) {
      after(
          0,
          () -> {
            long before = wakes;
            task.run();
            if (wakes == before) {
              violations.add("a callback has failed before it advanced the lifecycle");
            }
          });
    }

    boolean isHeld() {
      Lifecycle.Snapshot snapshot = lifecycle.snapshot();
      return !snapshot.drained() && snapshot.storedUntil().orElse(now) > now;
    }

    @Override
    public void noted(Reason reason, long lease, int times, String detail) {
      notes.add(reason);
      tell("  note: " + reason + " " + detail);
    }

    @Override
    public void changed() {
      long wake = ++wakes;
      lifecycle
          .wakeAt()
          .ifPresent(at ->
              after(
                  at - now,
                  () -> {
                    if (wake == wakes) {
                      lifecycle.advance();
                    }
                  }));
    }

    /** A request can also take effect after its caller has given up. */
    private <T> CompletableFuture<T> call(String what, Supplier<T> effect) {
      calls++;
      tell("call: " + what);
      CompletableFuture<T> response = new CompletableFuture<>();
      boolean answered = random.nextDouble() >= loss;
      if (random.nextDouble() >= loss) {
        long delay =
            random.nextDouble() < loss / 4
                ? random.nextLong(2 * TIMEOUT)
                : random.nextLong(20 * MILLI);
        after(
            delay,
            () -> {
              try {
                T result = effect.get();
                if (answered) {
                  after(random.nextLong(20 * MILLI), () -> response.complete(result));
                }
              } catch (StatusRuntimeException refused) {
                response.completeExceptionally(refused);
              }
            });
      }
      after(
          TIMEOUT,
          () -> response.completeExceptionally(Status.DEADLINE_EXCEEDED.asRuntimeException()));
      return response;
    }

    @Override
    public CompletableFuture<InstanceState> read(Access access) {
      return call(
          "read",
          () ->
              new InstanceState(
                  KEYS, cluster.revision, cluster.range(KEYS.read(access)).getKvsList()));
    }

    @Override
    public CompletableFuture<Commit> commit(
        Access access, InstanceState expected, List<RequestOp> changes) {
      return call("commit", () -> cluster.commit(KEYS.commit(access, expected, changes)))
          .thenApply(response -> new Commit(response.getSucceeded(), KEYS.stateAfter(response)));
    }

    @Override
    public CompletableFuture<Long> grant(long lease) {
      return call(
          "grant " + Long.toHexString(lease),
          () -> {
            beforeGrant.accept(lease);
            cluster.grant(lease, TTL_SECONDS);
            afterGrant.accept(lease);
            return TTL_SECONDS;
          });
    }

    @Override
    public CompletableFuture<Long> create(long lease, ByteString value) {
      return call(
          "create",
          () -> {
            cluster.grant(lease, TTL_SECONDS);
            cluster.apply(List.of(InstanceKeys.put(KEYS.entry(), value, lease)), false);
            return TTL_SECONDS;
          });
    }

    @Override
    public CompletableFuture<Void> put(long lease, ByteString value) {
      return call(
          "put",
          () -> {
            cluster.apply(List.of(InstanceKeys.put(KEYS.entry(), value, lease)), false);
            return null;
          });
    }

    @Override
    public CompletableFuture<Long> renew(long lease) {
      renewals++;
      renewedAt = now;
      return call("renew", () -> cluster.renew(lease));
    }

    @Override
    public CompletableFuture<Long> renewOverride(long lease) {
      return renew(lease);
    }

    @Override
    public CompletableFuture<Boolean> revoke(long lease) {
      return call("revoke", () -> cluster.revoke(lease, false));
    }

    @Override
    public CompletableFuture<Void> checkWrite() {
      return call(
          "check",
          () -> {
            cluster.requireSpace();
            return null;
          });
    }

    @Override
    public CompletableFuture<Access> detectAccess() {
      return call("detect", () -> Access.ALL_KEYS);
    }

    @Override
    public Runnable watch(Access access, WatchListener listener) {
      boolean[] cancelled = {false};
      after(
          10 * MILLI,
          () -> {
            if (cancelled[0]) {
              return;
            }
            if (watchesWork && random.nextDouble() >= loss) {
              watches.add(listener);
              listener.started();
            } else {
              listener.ended();
            }
          });
      return () -> {
        cancelled[0] = true;
        watches.remove(listener);
      };
    }

    @Override
    public void close() {}
  }
}
