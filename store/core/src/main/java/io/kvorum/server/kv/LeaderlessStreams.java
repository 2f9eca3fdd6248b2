package io.kvorum.server.kv;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.front.CloseOnceCall;
import java.lang.System.Logger.Level;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Open streams whose callers want to hear when there is no leader. Once in an election timeout the member's leader is looked up; after three times without one each stream is
 * closed with NO_LEADER and its service is told that it was cancelled.
 */
public final class LeaderlessStreams {
  private static final System.Logger LOG = System.getLogger(LeaderlessStreams.class.getName());
  private static final int TIMEOUTS_MAX = 3;
  private static final int FAIL_OVER_TIMEOUTS = 2;

  private final Supplier<RaftStatus> raft;
  private final Set<Guarded<?, ?>> open = ConcurrentHashMap.newKeySet();
  private int leaderless;
  private volatile boolean ledLately;

  public LeaderlessStreams(Supplier<RaftStatus> raft) {
    this.raft = raft;
  }

  /**
   * Begins to look.
   *
   * @param electionMillis the election timeout
   */
  public LeaderlessStreams start(Duties duties, int electionMillis) {
    // The runs are counted, so a whole timeout must lie between them, also after a late one.
    duties.repeat("leaderless-streams", duties.timer(), electionMillis, electionMillis, () -> {
      look();
      return (long) electionMillis;
    });
    return this;
  }

  /** One look; called by one timer. */
  void look() {
    leaderless = raft.get().leader() == 0 ? leaderless + 1 : 0;
    ledLately = leaderless == 0 || (ledLately && leaderless < FAIL_OVER_TIMEOUTS);
    if (leaderless >= TIMEOUTS_MAX) {
      open.forEach(Guarded::cancel);
    }
  }

  /**
   * Whether there was a leader within the last one to two election timeouts. So long a follower of etcd still believes in a killed leader, and takes the streams that come
   * over from it. Ours knows better at once, but must take them too: kube-apiserver throws away the cache of each watch that is refused.
   */
  boolean ledLately() {
    return ledLately;
  }

  int size() {
    return open.size();
  }

  <Q, R> ServerCall.Listener<Q> startCall(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Guarded<Q, R> guarded = new Guarded<>(call);
    guarded.listener = next.startCall(guarded, headers);
    guarded.opened();
    return guarded.new Callbacks();
  }

  /** One stream: what its service sends and our own closing exclude each other, and its callbacks keep their order although we add one. */
  private final class Guarded<Q, R> extends CloseOnceCall<Q, R> {
    private final Queue<Runnable> callbacks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queued = new AtomicInteger();
    /** It is set before {@link #opened} shows this stream to other threads. */
    private ServerCall.Listener<Q> listener;
    /** Only callbacks use it, and {@link #queued} orders them. */
    private boolean ended;
    /** Set before our own closing: gRPC reports that as an ordinary end, perhaps sooner than we do, but for the service it is a cancellation. */
    private volatile boolean cancelled;

    Guarded(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      open.remove(this);
      super.close(status, trailers);
    }

    synchronized void opened() {
      if (!isClosed()) {
        open.add(this);
      }
    }

    void cancel() {
      cancelled = true;
      close(EtcdError.NO_LEADER.status(), new Metadata());
      callback(() -> end(listener::onCancel));
    }

    /** The service hears of one end only, and of nothing behind it. */
    private void end(Runnable how) {
      if (!ended) {
        ended = true;
        open.remove(this);
        how.run();
      }
    }

    private void unlessEnded(Runnable callback) {
      callback(
          () -> {
            if (!ended) {
              callback.run();
            }
          });
    }

    /** Runs it now, or leaves it to the thread that is in a callback. */
    private void callback(Runnable callback) {
      callbacks.add(callback);
      if (queued.getAndIncrement() != 0) {
        return;
      }
      do {
        try {
          callbacks.poll().run();
        } catch (RuntimeException broken) {
          LOG.log(Level.WARNING, "the handler of a request stream failed", broken);
          close(Status.UNKNOWN, new Metadata());
          ended = true;
        }
      } while (queued.decrementAndGet() != 0);
    }

    private final class Callbacks extends ServerCall.Listener<Q> {
      @Override
      public void onMessage(Q message) {
        unlessEnded(() -> listener.onMessage(message));
      }

      @Override
      public void onHalfClose() {
        unlessEnded(listener::onHalfClose);
      }

      @Override
      public void onReady() {
        unlessEnded(listener::onReady);
      }

      @Override
      public void onCancel() {
        callback(() -> end(listener::onCancel));
      }

      @Override
      public void onComplete() {
        callback(() -> end(cancelled ? listener::onCancel : listener::onComplete));
      }
    }
  }
}
