package io.kvorum.server.peer;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.internal.LeaseRenewals;
import io.kvorum.protocol.internal.LeaseRenewed;
import io.kvorum.server.base.Completion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Forwards lease renewals to the leader in batches, because a call costs far more than a renewal. A
 * renewal that may wait is sent after a short delay, together with all that arrive meanwhile. Any
 * other one is sent as soon as the transport's thread runs, and takes the waiting ones along. No
 * renewal waits for the response to another.
 *
 * <p>The keepalive streams bound the renewals that wait here, and a call carries at most {@value
 * RenewalBatchResponder#RENEWALS_MAX}.
 */
final class RenewalBatches {
  /** The two calls of the peer service. */
  interface Calls {
    void one(long leader, LeaseKeepAliveRequest request, Completion<LeaseKeepAliveResponse> done);

    void many(long leader, LeaseRenewals request, StreamObserver<LeaseRenewed> responses);
  }

  /**
   * One renewal. Responding on a closed stream throws, which must not affect the rest of the batch.
   */
  private record Renewal(LeaseKeepAliveRequest request, Completion<LeaseKeepAliveResponse> stream)
      implements Completion<LeaseKeepAliveResponse> {
    @Override
    public void done(LeaseKeepAliveResponse answer) {
      deliver(() -> stream.done(answer));
    }

    @Override
    public void failed(StatusRuntimeException reason) {
      deliver(() -> stream.failed(reason));
    }

    private static void deliver(Runnable outcome) {
      try {
        outcome.run();
      } catch (IllegalStateException ended) {
        LOG.log(System.Logger.Level.DEBUG, "answer to a keep-alive stream that has ended", ended);
      }
    }
  }

  private static final System.Logger LOG = System.getLogger(RenewalBatches.class.getName());

  private final Calls calls;
  private final Executor loop;
  private final Executor delayed;
  private Map<Long, List<Renewal>> waitingByLeader = new HashMap<>();
  private boolean sendingAtOnce;

  /** Both executors run their tasks on the transport's thread, the second one after a delay. */
  RenewalBatches(Calls calls, Executor loop, Executor delayed) {
    this.delayed = delayed;
    this.calls = calls;
    this.loop = loop;
  }

  /** Queues a renewal. Any thread may call this. The response may have no header. */
  void renew(
      long leader,
      LeaseKeepAliveRequest request,
      boolean mayWait,
      Completion<LeaseKeepAliveResponse> done) {
    if (!add(leader, new Renewal(request, done), mayWait)) {
      return;
    }
    try {
      (mayWait ? delayed : loop).execute(this::send);
    } catch (RejectedExecutionException stopping) {
      take().values().forEach(renewals -> renewals.forEach(r -> fail(r, Status.UNAVAILABLE)));
    }
  }

  /** Queues the renewal and returns whether it needs a task that sends it. */
  private synchronized boolean add(long leader, Renewal renewal, boolean mayWait) {
    boolean needsTask = mayWait ? waitingByLeader.isEmpty() : !sendingAtOnce;
    sendingAtOnce |= !mayWait;
    waitingByLeader.computeIfAbsent(leader, _ -> new ArrayList<>()).add(renewal);
    return needsTask;
  }

  private synchronized Map<Long, List<Renewal>> take() {
    Map<Long, List<Renewal>> taken = waitingByLeader;
    waitingByLeader = new HashMap<>();
    sendingAtOnce = false;
    return taken;
  }

  private void send() {
    for (Map.Entry<Long, List<Renewal>> waiting : take().entrySet()) {
      List<Renewal> all = waiting.getValue();
      for (int from = 0; from < all.size(); from += RenewalBatchResponder.RENEWALS_MAX) {
        int to = Math.min(all.size(), from + RenewalBatchResponder.RENEWALS_MAX);
        send(waiting.getKey(), all.subList(from, to));
      }
    }
  }

  private void send(long leader, List<Renewal> batch) {
    if (batch.size() == 1) {
      calls.one(leader, batch.getFirst().request, batch.getFirst());
      return;
    }
    LeaseRenewals.Builder request = LeaseRenewals.newBuilder();
    batch.forEach(renewal -> request.addIds(renewal.request.getID()));
    calls.many(leader, request.build(), new Batch(batch));
  }

  private static void fail(Renewal renewal, Status reason) {
    renewal.failed(reason.asRuntimeException());
  }

  /** One call in flight. */
  private static final class Batch implements StreamObserver<LeaseRenewed> {
    private final Map<Integer, Renewal> unanswered;

    Batch(List<Renewal> renewals) {
      this.unanswered = HashMap.newHashMap(renewals.size());
      renewals.forEach(renewal -> unanswered.put(unanswered.size(), renewal));
    }

    @Override
    public void onNext(LeaseRenewed responses) {
      for (int i = 0; i < responses.getPositionsCount(); i++) {
        long ttl = responses.getTtls(i);
        Renewal renewal = unanswered.remove(responses.getPositions(i));
        if (renewal != null) {
          answer(renewal, ttl);
        }
      }
    }

    private static void answer(Renewal renewal, long ttl) {
      if (ttl == RenewalBatchResponder.REFUSED) {
        fail(renewal, Status.UNAVAILABLE);
      } else {
        renewal.done(
            LeaseKeepAliveResponse.newBuilder().setID(renewal.request.getID()).setTTL(ttl).build());
      }
    }

    @Override
    public void onError(Throwable reason) {
      Status status = Status.fromThrowable(reason);
      unanswered.values().forEach(renewal -> fail(renewal, status));
    }

    @Override
    public void onCompleted() {
      unanswered.values().forEach(renewal -> fail(renewal, Status.UNAVAILABLE));
    }
  }
}
