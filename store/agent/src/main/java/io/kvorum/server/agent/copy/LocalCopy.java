package io.kvorum.server.agent.copy;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.Status;
import io.kvorum.client.Calls;
import io.kvorum.client.HistoryTracker;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.server.agent.saved.SavedState;
import io.kvorum.server.base.Limits;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.watch.RoutedWatchService;
import io.kvorum.server.watch.WatchHub;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * A copy of the mirrored prefixes of a cluster, with the cluster's revisions and the recent history, fed by one stream of watches whatever the number of its readers. See
 * {@link Follower} for how it is kept.
 *
 * <p>Memory: at most {@code maxBytes} of encoded pairs and history in files (mapped, so the system may drop them from memory), and on the heap an index of some 50 bytes and the key
 * for each. While a fresh base is read its pairs are on the heap, and the content before stays until the base has taken its place.
 */
public final class LocalCopy implements MetricSource, AutoCloseable {
  private static final long TICK_MILLIS = 1_000;

  /** As a member has them that nobody told otherwise; only what concerns watches is used. */
  private static final Limits LIMITS = new Limits(1_572_864, 128, 100, 1_000, 0, 600_000);

  private final Settings settings;
  private final Optional<SavedState> saved;
  private final List<Span> spans;
  private final Duties duties;
  private final LongSupplier nanoClock;
  private final CopyStore store = new CopyStore();
  private final CopyCounters counters = new CopyCounters();
  private final CopyLoop loop;
  private final Follower follower;
  private final WatchHub hub;
  private final Channel upstream;
  /** Changes of history whose old content is not dropped yet. */
  private final AtomicInteger outdated = new AtomicInteger();
  private final HistoryTracker history;
  private final UnaryOperator<ResponseHeader> highestTerm;
  private volatile Runnable forgotten = () -> {};
  private volatile State state = new State.Loading();
  private volatile RoutedWatchService watches;
  private volatile LongConsumer told = revision -> {};

  /**
   * @param directory for the files of the copy alone; what an earlier copy left there is deleted
   * @param prefixes of the keys that are mirrored, 1 to 128; the empty one means all keys
   * @param maxBytes of encoded pairs and history. When the live pairs alone take more than seven eighths of it, there is no copy, and another attempt every five minutes
   * @param historyRevisions how many mirrored revisions stay readable behind the newest one (512 at least, and an eighth more at times)
   * @param heapBytes what the pairs of a fresh base may take on the heap until they are written, and twice what the index of the copy may. Above that there is no copy either
   */
  public record Settings(Directory directory, List<ByteString> prefixes, long maxBytes, long historyRevisions, long heapBytes) {
    /** Beside a fresh base there are the index that is made of it, the one before, and the answers to callers. */
    private static final int HEAP_SHARE = 4;

    /** With what this process has. */
    public Settings(Directory directory, List<ByteString> prefixes, long maxBytes, long historyRevisions) {
      this(directory, prefixes, maxBytes, historyRevisions, Runtime.getRuntime().maxMemory() / HEAP_SHARE);
    }

    public Settings {
      prefixes = List.copyOf(prefixes);
      if (prefixes.isEmpty() || prefixes.size() > Heartbeat.SPANS_MAX) {
        throw new IllegalArgumentException("--mirror can be given 1 to " + Heartbeat.SPANS_MAX + " times, not " + prefixes.size());
      }
    }

    /** Of one message of the cluster's, which is on the heap twice while its pairs are taken out of it. */
    int messageBytesMax() {
      return Math.clamp(heapBytes / 2, 1, Integer.MAX_VALUE);
    }
  }

  /** Provides an existing directory each time that the copy is built. */
  public interface Directory {
    Path prepare() throws IOException;
  }

  /** What the copy is good for. */
  public sealed interface State {
    /** Not there yet, or more than five seconds behind a cluster that answers: to be passed over. */
    record Loading() implements State {}

    /** As the cluster was five seconds ago at most. */
    record Live() implements State {}

    /**
     * No quorum of the cluster has answered for five seconds. The copy is as it was.
     *
     * @param sinceNanos the clock when the last heartbeat that was answered was sent
     * @param reason of the last failure, for people
     */
    record CutOff(long sinceNanos, String reason) implements State {}

    /**
     * There is no copy: it would be too large. The cluster may be reachable or not.
     *
     * @param bytes more than this was found
     */
    record TooLarge(long bytes) implements State {}

    /**
     * There is no copy: the cluster does not let its user read all mirrored prefixes.
     *
     * @param status as the cluster answered
     */
    record Refused(Status status) implements State {}
  }

  /**
   * Makes no calls before {@link #start}.
   *
   * @param saved keeps the pairs for a restart during an outage; the copy closes it
   * @param upstream calls on it carry the agent's credentials and go to a member that works
   * @param history tracks the upstream channel
   * @param highestTerm raises a header's term to the highest that the agent has seen, because the copy's watch hears of an election late
   * @param random spreads attempts
   */
  public LocalCopy(Settings settings, Optional<SavedState> saved, Channel upstream, HistoryTracker history, UnaryOperator<ResponseHeader> highestTerm, Duties duties, RandomGenerator random) {
    this.highestTerm = highestTerm;
    this.history = history;
    this.saved = saved;
    this.settings = settings;
    this.spans = Span.of(settings.prefixes());
    this.duties = duties;
    this.nanoClock = duties.clock()::nanoTime;
    this.upstream = upstream;
    this.hub = new WatchHub(store, this::toldHeader, LIMITS, nanoClock, random);
    this.loop = new CopyLoop(duties.timer());
    this.follower = new Follower(settings, saved.map(file -> new SavedCopy(file, settings, store)), upstream, history, loop, nanoClock, random, store, new Telling(), counters);
  }

  /** Deletes what an earlier copy left, and begins. */
  public void start() throws IOException {
    try (Stream<Path> left = Files.list(settings.directory().prepare())) {
      left.filter(file -> file.getFileName().toString().matches("copy-[0-9]+")).forEach(CopyContent::delete);
    }
    hub.start();
    history.onChange(this::historyChanged);
    loop.execute(follower::start);
    duties.every("local-copy", loop, TICK_MILLIS, TICK_MILLIS, follower::tick);
  }

  /** Runs before any caller sees a response of the new history, so the copy is passed over from then on. */
  private void historyChanged() {
    outdated.incrementAndGet();
    loop.execute(
        () ->
            follower.startOver(
                () -> {
                  forgotten.run();
                  outdated.decrementAndGet();
                }));
  }

  /** Sets what runs after a change of history, once the copy can no longer tell a revision of the former one. */
  public void whenForgotten(Runnable action) {
    forgotten = action;
  }

  /**
   * Whether a range lies within one mirrored prefix.
   *
   * @param end as in a range request: null or empty for the single key, one zero byte for no end
   */
  public boolean covers(byte[] key, byte[] end) {
    for (Span span : spans) {
      if (span.covers(key, end)) {
        return true;
      }
    }
    return false;
  }

  public State state() {
    return outdated.get() > 0 ? new State.Loading() : state;
  }

  /**
   * The copy: one object whatever happens. Its revision never goes back within one history. Views are refused with {@link io.kvorum.mvcc.StoreClosedException} while there is no content, which may
   * be a moment after {@link #state} said otherwise.
   */
  public MvccStore store() {
    return store;
  }

  /**
   * Completes, on the copy's thread, once the copy has a revision of the cluster's; at once when it has. The cluster is asked how far it is, once for all who wait. The caller
   * bounds the wait and completes the future when it gives up. Fails when there is no copy.
   */
  public CompletableFuture<Void> reach(long revision) {
    CompletableFuture<Void> reached = new CompletableFuture<>();
    if (outdated.get() == 0 && store.hasContent() && store.revision() >= revision) {
      reached.complete(null);
    } else {
      loop.execute(() -> follower.reach(revision, reached));
    }
    return reached;
  }

  /** A header of the cluster's, with the member and the term last heard of. */
  public ResponseHeader header(long revision) {
    return highestTerm.apply(counters.heard.toBuilder().setRevision(revision).build());
  }

  /**
   * The watch service for local callers, once: watches within one mirrored prefix from now on, or from a revision above the copy's floor, are answered by the copy, the others go to
   * the cluster over one stream for each stream here.
   *
   * @param shown newest revision that local callers have seen in an answer: a watch from now on begins behind it
   * @param told hears of each revision that a watch may show them, on the watch thread
   */
  public BindableService watches(LongSupplier shown, LongConsumer told) {
    this.told = told;
    watches = new RoutedWatchService(hub, new CopyRouting(this, shown, told), upstream, duties.timer());
    return watches;
  }

  private ResponseHeader toldHeader(long revision) {
    told.accept(revision);
    return header(revision);
  }

  @Override
  public void collect(MetricsText out) {
    CopyMetrics.collect(out, state, store, counters, spans, settings.maxBytes(), nanoClock.getAsLong());
    out.gauge("kvorum_agent_watchers", "Watchers of local clients that are served from the local copy.", hub.watchers())
        .gauge("kvorum_agent_slow_watchers", "Watchers of the local copy that read history, because they started in the past or their client is slow.", hub.slowWatchers())
        .gauge("kvorum_agent_watch_streams", "Open watch streams of local clients.", hub.streams())
        .counter("kvorum_agent_watch_events_total", "Events sent to local clients from the local copy.", hub.events());
    saved.ifPresent(file -> file.collect(out, "kvorum_agent_copy"));
    RoutedWatchService service = watches;
    if (service != null) {
      service.collect(out);
    }
  }

  /** Ends all watches and takes the files away, except for the saved state. Views that are open stay good. */
  @Override
  public void close() {
    hub.close();
    duties.cancel("local-copy");
    loop.execute(follower::stop);
    loop.close();
  }

  /** Passes on what the follower tells. */
  private final class Telling implements Follower.Audience {
    @Override
    public void applied(long revision, List<Change> changes) {
      hub.published(revision, changes);
    }

    @Override
    public void floorMoved(long floor) {
      hub.compacted(floor);
    }

    @Override
    public void replaced(long revision) {
      hub.rebased(revision);
    }

    @Override
    public void dropping(Status reason, Runnable then) {
      hub.endAll(Calls.isRefusal(reason) ? RoutedWatchService.ACCESS_CHANGED : reason, then);
    }

    @Override
    public void startingOver(Status reason, Runnable then) {
      hub.startOver(
          reason,
          () -> {
            // Before the hub's next task, which may ask the store for its revision.
            store.reset();
            then.run();
          });
    }

    @Override
    public void state(State next) {
      boolean cutOff = next instanceof State.CutOff && !(state instanceof State.CutOff);
      state = next;
      RoutedWatchService service = watches;
      if (cutOff && service != null) {
        service.endLeaderless();
      }
    }
  }
}
