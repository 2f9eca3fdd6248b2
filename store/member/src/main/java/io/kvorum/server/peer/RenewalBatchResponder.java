package io.kvorum.server.peer;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.internal.LeaseRenewals;
import io.kvorum.protocol.internal.LeaseRenewed;
import io.kvorum.server.base.Completion;
import io.kvorum.server.lease.LeaseLeader;

/**
 * The leader's side of one call of {@link RenewalBatches}. What it can answer at once goes back in
 * one message. A renewal that has to wait, such as that of a lease that is being revoked, follows
 * by itself and holds up no other.
 */
final class RenewalBatchResponder {
  static final int RENEWALS_MAX = 1_024;

  /** In place of a TTL: the follower is to try again. */
  static final long REFUSED = -1;

  private final ServerCallStreamObserver<LeaseRenewed> observer;
  private final LeaseRenewed.Builder unsent = LeaseRenewed.newBuilder();
  private int unanswered;
  private boolean gathering = true;

  private RenewalBatchResponder(int count, ServerCallStreamObserver<LeaseRenewed> observer) {
    this.observer = observer;
    this.unanswered = count;
  }

  /** To be called while the call is being taken. */
  static void serve(
      LeaseLeader leases, LeaseRenewals request, ServerCallStreamObserver<LeaseRenewed> observer) {
    int count = request.getIdsCount();
    if (count > RENEWALS_MAX) {
      String why = count + " lease renewals in one call; send at most " + RENEWALS_MAX;
      observer.onError(Status.INVALID_ARGUMENT.withDescription(why).asRuntimeException());
      return;
    }
    // Without a handler a late answer to a cancelled call would throw.
    observer.setOnCancelHandler(() -> {});
    RenewalBatchResponder answers = new RenewalBatchResponder(count, observer);
    for (int position = 0; position < count; position++) {
      leases.renew(
          LeaseKeepAliveRequest.newBuilder().setID(request.getIds(position)).build(),
          answers.at(position));
    }
    answers.send();
  }

  private Completion<LeaseKeepAliveResponse> at(int position) {
    return new Completion<>() {
      @Override
      public void done(LeaseKeepAliveResponse answer) {
        add(position, answer.getTTL());
      }

      @Override
      public void failed(StatusRuntimeException reason) {
        add(position, REFUSED);
      }
    };
  }

  private synchronized void add(int position, long ttl) {
    unsent.addPositions(position).addTtls(ttl);
    unanswered--;
    if (!gathering) {
      send();
    }
  }

  private synchronized void send() {
    gathering = false;
    if (unsent.getPositionsCount() > 0) {
      observer.onNext(unsent.build());
      unsent.clear();
    }
    if (unanswered == 0) {
      observer.onCompleted();
    }
  }
}
