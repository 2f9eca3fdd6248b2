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
 * Forwards lease renewals to the leader in batches. Renewals that arrive before the transport's
 * thread runs share one call. A renewal never waits for a batch to fill, or for the response to
 * another renewal.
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
  private Map<Long, List<Renewal>> waitingByLeader = new HashMap<>();

  RenewalBatches(Calls calls, Executor loop) {
    this.calls = calls;
    this.loop = loop;
  }

  /** Queues a renewal. Any thread may call this. The response may have no header. */
  void renew(long leader, LeaseKeepAliveRequest request, Completion<LeaseKeepAliveResponse> done) {
    if (!addFirst(leader, new Renewal(request, done))) {
      return;
    }
    try {
      loop.execute(this::send);
    } catch (RejectedExecutionException stopping) {
      take().values().forEach(renewals -> renewals.forEach(r -> fail(r, Status.UNAVAILABLE)));
    }
  }

  /** Queues the renewal and returns whether the queue was empty. */
  private synchronized boolean addFirst(long leader, Renewal renewal) {
    boolean first = waitingByLeader.isEmpty();
    waitingByLeader.computeIfAbsent(leader, _ -> new ArrayList<>()).add(renewal);
    return first;
  }

  private synchronized Map<Long, List<Renewal>> take() {
    Map<Long, List<Renewal>> taken = waitingByLeader;
    waitingByLeader = new HashMap<>();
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
      sendSingle(leader, batch.getFirst());
      return;
    }
    LeaseRenewals.Builder request = LeaseRenewals.newBuilder();
    batch.forEach(renewal -> request.addIds(renewal.request.getID()));
    calls.many(leader, request.build(), new Batch(leader, batch));
  }

  private void sendSingle(long leader, Renewal renewal) {
    calls.one(leader, renewal.request, renewal);
  }

  private static void fail(Renewal renewal, Status reason) {
    renewal.failed(reason.asRuntimeException());
  }

  /** One call in flight. */
  private final class Batch implements StreamObserver<LeaseRenewed> {
    private final long leader;
    private final Map<Integer, Renewal> unanswered;

    Batch(long leader, List<Renewal> renewals) {
      this.leader = leader;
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
      for (Renewal renewal : unanswered.values()) {
        if (status.getCode() == Status.Code.UNIMPLEMENTED) {
          sendSingle(leader, renewal); // Older leaders do not accept batches.
        } else {
          fail(renewal, status);
        }
      }
    }

    @Override
    public void onCompleted() {
      unanswered.values().forEach(renewal -> fail(renewal, Status.UNAVAILABLE));
    }
  }
}
