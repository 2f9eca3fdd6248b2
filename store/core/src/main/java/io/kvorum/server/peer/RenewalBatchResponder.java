package io.kvorum.server.peer;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.internal.LeaseRenewals;
import io.kvorum.protocol.internal.LeaseRenewed;
import io.kvorum.server.base.Completion;
import io.kvorum.server.lease.LeaseLeader;

/**
 * Serves one call of {@link RenewalBatches} on the leader. All renewals that complete at once are
 * returned in one message. A renewal that has to wait, for example because its lease is being
 * revoked, is returned separately and delays no other.
 */
final class RenewalBatchResponder {
  static final int RENEWALS_MAX = 1_024;

  /** Sent instead of a TTL to make the follower retry. */
  static final long REFUSED = -1;

  private final ServerCallStreamObserver<LeaseRenewed> observer;
  private final LeaseRenewed.Builder unsent = LeaseRenewed.newBuilder();
  private int pending;
  private boolean gathering = true;

  private RenewalBatchResponder(int count, ServerCallStreamObserver<LeaseRenewed> observer) {
    this.observer = observer;
    this.pending = count;
  }

  /** Must be called from the gRPC handler of the call, before it returns. */
  static void serve(
      LeaseLeader leases, LeaseRenewals request, ServerCallStreamObserver<LeaseRenewed> observer) {
    int count = request.getIdsCount();
    if (count > RENEWALS_MAX) {
      String why = count + " lease renewals in one call; send at most " + RENEWALS_MAX;
      observer.onError(Status.INVALID_ARGUMENT.withDescription(why).asRuntimeException());
      return;
    }
    // Without a handler, a late response to a cancelled call would throw.
    observer.setOnCancelHandler(() -> {});
    RenewalBatchResponder responder = new RenewalBatchResponder(count, observer);
    for (int position = 0; position < count; position++) {
      leases.renew(
          LeaseKeepAliveRequest.newBuilder().setID(request.getIds(position)).build(),
          responder.at(position));
    }
    responder.send();
  }

  private Completion<LeaseKeepAliveResponse> at(int position) {
    return Completion.of(answer -> add(position, answer.getTTL()), _ -> add(position, REFUSED));
  }

  private synchronized void add(int position, long ttl) {
    unsent.addPositions(position).addTtls(ttl);
    pending--;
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
    if (pending == 0) {
      observer.onCompleted();
    }
  }
}
