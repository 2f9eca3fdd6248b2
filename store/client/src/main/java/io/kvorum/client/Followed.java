package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Lists and then watches a key range, and keeps a listener up to date.
 *
 * <ol>
 *   <li>The range is listed with serializable reads at one revision, in pages of up to {@value
 *       #PAGE_KEYS} keys. If the listing is older than the known revision, because the member lags,
 *       it is repeated with linearizable reads, whose result is always accepted.
 *   <li>A watch continues from the listing's revision. If its stream breaks, it resumes where it
 *       was. Kvorum sends a large revision in fragments. etcd is not asked to, because it needs
 *       quadratic time for that.
 *   <li>The range is listed again if that revision was compacted, a response of the watch was too
 *       large, the cluster was replaced, or the client lost its permission. A restored cluster is
 *       recognized by its {@link HistoryId}, its cluster id, or a linearizable read below the known
 *       revision.
 * </ol>
 *
 * <p>Every failure is retried with backoff at the route's next member. All methods and the listener
 * run in the synchronization context.
 */
public final class Followed {
  /** The maximum number of keys in one response of a listing. */
  public static final int PAGE_KEYS = 1_000;

  /** Twice the size of a fragment. Small events take several times as much when decoded. */
  private static final int EVENTS_BYTES_MAX = 4 << 20;

  private static final long PAGE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The backoff is reset when a watch has been open for this long. */
  private static final long CALM_SECONDS = 5;

  private static final ByteString AFTER = ByteString.copyFrom(new byte[1]);

  /** Receives the key-value pairs and their changes. */
  public interface Listener {
    /** The first call. The listener may run the task later to get a new listing. */
    default void started(Runnable listAgain) {}

    /**
     * A new listing begins. The pairs passed to {@link #put} from now on replace all known pairs.
     */
    void begin();

    /** Receives a pair of the listing, or one that was written after it. */
    void put(KeyValue pair);

    /** A key was deleted. */
    void delete(ByteString key);

    /** A key was deleted in this revision. */
    default void delete(ByteString key, long revision) {
      delete(key);
    }

    /**
     * The pairs are complete as of this revision. Called after a listing and after each batch of
     * changes.
     */
    void reached(long revision);

    /** The watch is established. */
    default void following() {}

    /** The next revision was compacted, so a new listing follows. */
    default void compacted(long compactRevision) {}

    /** The cluster is unreachable or rejected a request. The request will be retried. */
    void failed(Status reason);

    /** The watcher was closed. This is the last call. */
    default void closed() {}
  }

  private final Route route;
  private final ByteString from;
  private final ByteString to;
  private final SynchronizationContext context;
  private final ScheduledExecutorService timer;
  private final Backoff backoff;
  private final Listener listener;
  private final HistoryTracker history = new HistoryTracker();

  /** The value of {@link HistoryTracker#changes} that the known pairs belong to. */
  private long historyChanges;

  /** Whether a listing is complete. The next two fields are its revision and its cluster id. */
  private boolean loaded;

  private long revision;
  private long cluster;

  /** Identifies the current attempt. Responses to earlier attempts are ignored. */
  private int attempt;

  private PageSize pageSize = PageSize.growingTo(PAGE_KEYS);
  private OpenStream<WatchRequest, WatchResponse> stream;
  private SynchronizationContext.ScheduledHandle calm;
  private boolean closed;

  /**
   * Creates a watcher for a key range.
   *
   * @param to the first key after the range, or {@code \0} for no end
   * @param timer schedules the retries; nothing blocks on it
   */
  public Followed(
      Route route,
      ByteString from,
      ByteString to,
      SynchronizationContext context,
      ScheduledExecutorService timer,
      Backoff backoff,
      Listener listener) {
    this.route = route;
    this.from = from;
    this.to = to;
    this.context = context;
    this.timer = timer;
    this.backoff = backoff;
    this.listener = listener;
  }

  /** Returns the range end for a prefix that ends with a slash. */
  public static ByteString behind(ByteString prefix) {
    return prefix.substring(0, prefix.size() - 1).concat(ByteString.copyFromUtf8("0"));
  }

  /** Starts the listing. Call this only once. */
  public void start() {
    start(0);
  }

  /** Starts for a listener that has the pairs of a revision, so an older listing needs a quorum. */
  public void start(long knownRevision) {
    revision = knownRevision;
    listener.started(this::listAgain);
    load(true);
  }

  private void listAgain() {
    if (loaded && !closed) {
      loaded = false;
      again();
    }
  }

  /** Stops watching. The listener is not called afterwards. The caller closes the route. */
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    attempt++;
    endWatch();
    listener.closed();
  }

  private void load(boolean serializable) {
    listener.begin();
    pageSize = PageSize.growingTo(PAGE_KEYS);
    page(++attempt, route.channel(), from, 0, serializable);
  }

  private void page(int mine, Channel channel, ByteString next, long at, boolean serializable) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(next)
            .setRangeEnd(to)
            .setLimit(pageSize.keys())
            .setRevision(at)
            .setSerializable(serializable)
            .build();
    range(mine, channel, request, answer -> take(mine, channel, answer, at, serializable));
  }

  private void range(
      int mine, Channel channel, RangeRequest request, Consumer<RangeResponse> then) {
    Calls.unary(
            history.track(channel),
            KVGrpc.getRangeMethod(),
            request,
            PAGE_NANOS,
            pageSize.bytesMax())
        .whenComplete((answer, failure) ->
            inTurn(
                mine,
                () -> {
                  if (failure == null) {
                    then.accept(answer);
                    return;
                  }
                  Status status = Status.fromThrowable(failure);
                  smaller(request, status)
                      .ifPresentOrElse(
                          less -> range(mine, channel, less, then), () -> failed(channel, status));
                }));
  }

  /** Asks for fewer keys, and finally for a single key without its value. */
  private Optional<RangeRequest> smaller(RangeRequest request, Status failure) {
    if (request.getKeysOnly()) {
      return Optional.empty();
    }
    // A new listing would ask for the same slow page again.
    boolean slow = failure.getCode() == Status.Code.DEADLINE_EXCEEDED;
    if (slow ? pageSize.shrinkAfterTimeout() : pageSize.shrink(failure)) {
      return Optional.of(request.toBuilder().setLimit(pageSize.keys()).build());
    }
    return Calls.isTooLarge(failure)
        ? Optional.of(request.toBuilder().setKeysOnly(true).build())
        : Optional.empty();
  }

  private void inTurn(int mine, Runnable task) {
    context.execute(() -> {
      if (!closed && mine == attempt) {
        task.run();
      }
    });
  }

  private void take(int mine, Channel channel, RangeResponse page, long at, boolean serializable) {
    if (historyChanges != history.changes()) {
      // Earlier pages may belong to the previous history.
      replaced();
      return;
    }
    long of = at == 0 ? page.getHeader().getRevision() : at;
    if (serializable && of < revision) {
      load(false);
      return;
    }
    page.getKvsList().forEach(listener::put);
    pageSize.received(page);
    if (page.getMore() && page.getKvsCount() > 0) {
      ByteString last = page.getKvs(page.getKvsCount() - 1).getKey();
      page(mine, channel, last.concat(AFTER), of, serializable);
      return;
    }
    loaded = true;
    revision = of;
    cluster = page.getHeader().getClusterId();
    listener.reached(of);
    if (!closed) {
      watch();
    }
  }

  private void watch() {
    attempt++;
    Channel channel = route.channel();
    stream =
        new OpenStream<>(
            history.track(channel),
            WatchGrpc.getWatchMethod(),
            CallOptions.DEFAULT.withMaxInboundMessageSize(EVENTS_BYTES_MAX),
            "the watch has ended",
            context,
            response -> take(channel, response),
            reason -> failed(channel, reason));
    WatchCreateRequest create =
        WatchCreateRequest.newBuilder()
            .setKey(from)
            .setRangeEnd(to)
            .setStartRevision(revision + 1)
            .setProgressNotify(true)
            .setFragment(!history.id().isEmpty())
            .build();
    stream.send(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  private void take(Channel channel, WatchResponse response) {
    if (response.getCanceled()) {
      loaded = false;
      if (response.getCompactRevision() > 0) {
        listener.compacted(response.getCompactRevision());
        again();
      } else {
        failed(channel, WatchEnd.of(response));
      }
    } else if (historyChanges != history.changes()
        || isOther(response.getHeader().getClusterId())) {
      replaced();
    } else if (response.getCreated()) {
      if (response.getHeader().getRevision() < revision) {
        checkLowerRevision(channel);
      }
      listener.following();
      calm = context.schedule(backoff::reset, CALM_SECONDS, TimeUnit.SECONDS, timer);
    } else if (response.getEventsCount() == 0) {
      revision = Math.max(revision, response.getHeader().getRevision());
    } else {
      response.getEventsList().forEach(this::take);
      // A watch that breaks between two fragments must get the whole revision again.
      if (!response.getFragment()) {
        revision = response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
        listener.reached(revision);
      }
    }
  }

  /** Lists again after the cluster was restored. Its revisions are unrelated and may be lower. */
  private void replaced() {
    historyChanges = history.changes();
    loaded = false;
    revision = 0;
    again();
  }

  /**
   * A member below the known revision either lags or was restored. A linearizable read shows which.
   */
  private void checkLowerRevision(Channel channel) {
    long known = revision;
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(from)
            .setRangeEnd(to)
            .setLimit(1)
            .setKeysOnly(true)
            .build();
    range(
        attempt,
        channel,
        request,
        answer -> {
          if (answer.getHeader().getRevision() < known) {
            replaced();
          }
        });
  }

  /** Some servers send no cluster id. */
  private boolean isOther(long clusterId) {
    return clusterId != 0 && cluster != 0 && clusterId != cluster;
  }

  private void take(Event event) {
    KeyValue pair = event.getKv();
    if (event.getType() == Event.EventType.DELETE) {
      listener.delete(pair.getKey(), pair.getModRevision());
    } else {
      listener.put(pair);
    }
  }

  private void failed(Channel channel, Status reason) {
    route.turn(channel);
    loaded &=
        !Calls.isRefusal(reason)
            && !Calls.isTooLarge(reason)
            && reason.getCode() != Status.Code.OUT_OF_RANGE;
    listener.failed(reason);
    again();
  }

  private void again() {
    int mine = ++attempt;
    endWatch();
    Runnable next = loaded ? this::watch : () -> load(true);
    context.schedule(() -> inTurn(mine, next), backoff.nextMillis(), TimeUnit.MILLISECONDS, timer);
  }

  private void endWatch() {
    if (calm != null) {
      calm.cancel();
      calm = null;
    }
    if (stream != null) {
      stream.cancel();
      stream = null;
    }
  }
}
