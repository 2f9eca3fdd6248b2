package io.kvorum.server.propose;

import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.apply.OperationTimes;
import io.kvorum.server.apply.RequestTimes;
import io.kvorum.server.apply.WaitingCalls;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Limits;
import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The writes of this member that wait for their entry to be applied; at most 65,536.
 *
 * <p>Request ids ascend, so a slot is found by the id's low bits, without hashing or boxing. Whoever swaps a call out of its slot completes it: apply, the
 * time-out, a refusal or the shutdown; the others find it gone. Ids are unique in the cluster and over restarts: 16 bits of the member id, then 48 bits that start
 * at 256 times the start time in milliseconds (etcd's request ids are made alike), so a restarted member does not meet ids of its former life while it proposes
 * less than 256 requests a millisecond.
 */
public final class PendingCalls implements WaitingCalls {
  static final int CAPACITY = 1 << 16;

  private static final System.Logger LOG = System.getLogger(PendingCalls.class.getName());
  private static final int SLOT_MASK = CAPACITY - 1;
  private static final int COUNTER_BITS = 48;
  private static final long COUNTER_MASK = (1L << COUNTER_BITS) - 1;
  private static final int ATTEMPTS_MAX = 64;

  private final AtomicReferenceArray<Call> slots = new AtomicReferenceArray<>(CAPACITY);
  private final Set<Call> idempotent = ConcurrentHashMap.newKeySet();
  private final long prefix;
  private final AtomicLong counter;
  private final LongSupplier nanoTime;
  private final long timeoutNanos;
  private final LeadershipHistory leadership;
  private final RequestTimes times;
  private volatile boolean closed;
  /** No waiting call began before this time, so none times out until a request limit later. Only the sweeping thread uses it. */
  private long oldestNanos;

  private final LongAdder timedOut = new LongAdder();

  /**
   * @param memberId this member
   * @param startMillis the start of this process, milliseconds since the epoch
   * @param nanoTime a monotonic clock, nanoseconds
   * @param limits for the request time-out and the election timeout
   */
  public PendingCalls(long memberId, long startMillis, LongSupplier nanoTime, Limits limits) {
    this(memberId, startMillis, nanoTime, limits, new RequestTimes());
  }

  /**
   * As the other constructor.
   *
   * @param times told how long calls waited
   */
  public PendingCalls(long memberId, long startMillis, LongSupplier nanoTime, Limits limits, RequestTimes times) {
    this.times = times;
    this.prefix = memberId << COUNTER_BITS;
    this.counter = new AtomicLong(startMillis << 8);
    this.nanoTime = nanoTime;
    this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(limits.requestMillis());
    this.leadership = new LeadershipHistory(nanoTime.getAsLong(), TimeUnit.MILLISECONDS.toNanos(limits.electionMillis()));
    this.oldestNanos = nanoTime.getAsLong();
  }

  /**
   * Takes a slot for a call.
   *
   * @return the call, or null when too many wait
   */
  Call register(Completion<?> completion) {
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      long id = prefix | (counter.getAndIncrement() & COUNTER_MASK);
      if (id == 0) {
        continue;
      }
      Call call = new Call(id, nanoTime.getAsLong(), completion);
      if (slots.compareAndSet(slot(id), null, call)) {
        if (closed) {
          call.givenUp(EtcdError.SERVER_STOPPED);
        }
        return call;
      }
    }
    return null;
  }

  @Override
  public Waiting find(long requestId) {
    Call call = slots.get(slot(requestId));
    return call != null && call.id == requestId ? call : null;
  }

  @Override
  public void leadershipChanged(RaftStatus status) {
    boolean hadLeader = leadership.changes() > 0;
    leadership.changed(status, nanoTime.getAsLong());
    if (hadLeader && status.leader() != 0) {
      repeatIdempotentCalls();
    }
  }

  @Override
  public void snapshotInstalled() {
    repeatIdempotentCalls();
  }

  /** Their entries may be lost with a leader, or be part of a snapshot. They would then wait for the whole request limit. */
  private void repeatIdempotentCalls() {
    idempotent.forEach(call -> call.repeat.run());
  }

  /** How often this member saw another leader than before. */
  public long leaderChanges() {
    return leadership.changes();
  }

  /** Calls that wait at present; looks at all slots. The plain reads may be stale, and no call is dereferenced. */
  int waiting() {
    int count = 0;
    for (int slot = 0; slot < CAPACITY; slot++) {
      count += slots.getPlain(slot) == null ? 0 : 1;
    }
    return count;
  }

  /** Calls that were given up after the request limit, or by their clients before they were applied. */
  long timedOut() {
    return timedOut.sum();
  }

  /** Gives up what waits for longer than the request limit. Called by one timer, every few hundred milliseconds. */
  void sweep(Supplier<RaftStatus> status) {
    long now = nanoTime.getAsLong();
    if (now - oldestNanos < timeoutNanos) {
      return;
    }
    oldestNanos = now;
    for (int slot = 0; slot < CAPACITY; slot++) {
      Call call = slots.get(slot);
      if (call == null) {
        continue;
      }
      if (now - call.startNanos >= timeoutNanos) {
        timedOut.increment();
        call.givenUp(leadership.reason(call.startNanos, status.get()));
      } else if (call.startNanos - oldestNanos < 0) {
        oldestNanos = call.startNanos;
      }
    }
  }

  /** Fails whatever waits with SERVER_STOPPED, now and later. */
  void close() {
    closed = true;
    for (int slot = 0; slot < CAPACITY; slot++) {
      Call call = slots.get(slot);
      if (call != null) {
        call.givenUp(EtcdError.SERVER_STOPPED);
      }
    }
  }

  private static int slot(long id) {
    return (int) id & SLOT_MASK;
  }

  /** One waiting call. */
  final class Call implements Waiting {
    private final long id;
    private final long startNanos;
    private final Completion<?> completion;
    private final Context caller = Context.current();

    /** Null while it is not known what is asked for. A sweep may read a stale null, which only leaves the call uncounted. */
    private OperationTimes.Outcomes outcomes;

    /** Null unless the request may be applied twice. */
    private volatile Runnable repeat;

    private Call(long id, long startNanos, Completion<?> completion) {
      this.id = id;
      this.startNanos = startNanos;
      this.completion = completion;
    }

    long id() {
      return id;
    }

    /** Tells what is asked for; before it is proposed. */
    void asks(LogRequest request) {
      outcomes = times.of(request);
    }

    /** Marks the request as idempotent. {@code repeat} proposes it again with the same id, so the first entry that is applied completes the call. */
    void repeatWith(Runnable repeat) {
      this.repeat = repeat;
      idempotent.add(this);
    }

    private boolean taken(boolean applied) {
      if (!slots.compareAndSet(slot(id), this, null)) {
        return false;
      }
      if (repeat != null) {
        idempotent.remove(this);
      }
      if (applied && caller.cancellationCause() != null) {
        timedOut.increment();
      }
      OperationTimes.Outcomes known = outcomes;
      if (known != null) {
        known.record(applied, nanoTime.getAsLong() - startNanos);
      }
      return true;
    }

    @Override
    public void succeeded(Object answer) {
      if (taken(true)) {
        tell(() -> done(completion, answer));
      }
    }

    @Override
    public void refused(EtcdError reason) {
      end(true, reason);
    }

    @Override
    public void responseDropped(Status reason) {
      rejected(reason);
    }

    @Override
    public void rejected(Status reason) {
      if (taken(true)) {
        tell(() -> completion.failed(reason.asRuntimeException()));
      }
    }

    /** It was not applied, or not in time. */
    void givenUp(EtcdError reason) {
      end(false, reason);
    }

    private void end(boolean applied, EtcdError reason) {
      if (taken(applied)) {
        tell(() -> completion.failed(reason.exception()));
      }
    }

    /** A caller's failure is its own. When the member stops, the port that an answer should go to is closed already. */
    private static void tell(Runnable outcome) {
      try {
        outcome.run();
      } catch (RejectedExecutionException stopped) {
        LOG.log(Level.DEBUG, "dropped a response because this member is stopping", stopped);
      } catch (RuntimeException broken) {
        LOG.log(Level.WARNING, "delivering a response to its caller failed", broken);
      }
    }

    /** The caller of {@link io.kvorum.server.kernel.Proposals#propose} named the type that its request is answered with. */
    @SuppressWarnings("unchecked")
    private static <T> void done(Completion<T> completion, Object answer) {
      completion.done((T) answer);
    }
  }
}
