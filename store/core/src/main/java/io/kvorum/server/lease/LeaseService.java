package io.kvorum.server.lease;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantResponse;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesResponse;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeResponse;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.apply.ResponseBudget;
import io.kvorum.server.apply.ResponseTooLargeException;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.Caller;
import io.kvorum.server.auth.LegacyAccess;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Kernel;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.random.RandomGenerator;

/** {@code etcdserverpb.Lease}. Grants and revocations go through the log; renewals and questions about time go to the leader's memory. */
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
  /** What a key of a response takes beside its bytes, of which there are two copies. */
  private static final int KEY_OVERHEAD_BYTES = 64;

  /** What a lease takes while the list is sorted and built. */
  private static final long LISTED_LEASE_BYTES = 100;

  private final ResponseBudget responses;
  private final Kernel kernel;
  private final Access access;
  private final Lessor lessor;
  private final LocalLeases local;
  private final LeaseForwarder forwarder;
  private final LeaseRouter router;

  private final LeaseIds ids;

  /**
   * @param kernel its proposals carry the caller
   * @param access who may do what
   * @param lessor this member's leases
   * @param local answers while this member leads
   * @param forwarder asks the leader while another does
   * @param timer for retries
   * @param random chooses lease ids; thread-safe
   */
  public LeaseService(
      Kernel kernel, Access access, Lessor lessor, LocalLeases local, LeaseForwarder forwarder, ScheduledExecutorService timer, RandomGenerator random, ResponseBudget responses) {
    this.responses = responses;
    this.kernel = kernel;
    this.access = access;
    this.lessor = lessor;
    this.local = local;
    this.forwarder = forwarder;
    this.router = new LeaseRouter(kernel, timer, lessor::now);
    this.ids = new LeaseIds(lessor, random);
  }

  /** As in etcd only users get as far as an alarm can refuse. */
  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> answer) {
    Caller caller = access.caller();
    EtcdError refusal = caller.refusal() != null ? caller.refusal() : LegacyAccess.waive(caller, access.user(caller));
    if (refusal != null) {
      answer.onError(refusal.exception());
      return;
    }
    LeaseGrantRequest.Builder granted = request.toBuilder().setTTL(Math.max(request.getTTL(), kernel.limits().minLeaseTtlSeconds()));
    if (granted.getID() == 0) {
      granted.setID(ids.free());
    }
    kernel
        .proposals()
        .propose(
            LogRequest.newBuilder().setLeaseGrant(granted),
            Completion.to(answer).mapped(
                applied -> applied.toBuilder().setHeader(header(applied.getHeader())).build()));
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> answer) {
    if (!access.enabled() || access.caller() != Caller.NOBODY) {
      revoke(request, answer);
      return;
    }
    // Older etcd let everybody revoke a lease without keys. A member that lags must not take a lease for such a one.
    Runnable ifWithoutKeys =
        Context.current()
            .wrap(
                () -> {
                  boolean hasKeys = lessor.keyAtOrAfter(request.getID(), new byte[0]) != null;
                  if (hasKeys || LegacyAccess.waive(Caller.NOBODY, EtcdError.USER_NAME_IS_EMPTY) != null) {
                    answer.onError(EtcdError.USER_NAME_IS_EMPTY.exception());
                  } else {
                    revoke(request, answer);
                  }
                });
    kernel.reads().await(Completion.of(_ -> ifWithoutKeys.run(), answer::onError));
  }

  private void revoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> answer) {
    kernel
        .proposals()
        .propose(
            LogRequest.newBuilder().setLeaseRevoke(request),
            Completion.to(answer).mapped(
                applied -> applied.toBuilder().setHeader(header(applied.getHeader())).build()));
  }

  /** The header of what apply returned carries the revision; the rest is this member's. */
  private ResponseHeader header(ResponseHeader applied) {
    return applied.getRevision() == 0 ? kernel.header() : kernel.header(applied.getRevision());
  }

  @Override
  public void leaseTimeToLive(LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> answer) {
    Caller caller = access.caller();
    EtcdError refusal = request.getKeys() ? access.user(caller) : LegacyAccess.waive(caller, access.user(caller));
    if (refusal != null) {
      answer.onError(refusal.exception());
      return;
    }
    ResponseBudget.Reservation memory = responses.open();
    if (request.getKeys() && !reserved(memory, keyBytes(request.getID()), answer)) {
      return;
    }
    timeToLive(request, request.getKeys() ? readable(caller, memory, Completion.to(answer)) : Completion.to(answer));
  }

  /** Asks the leader, without a check of permissions. */
  public void timeToLive(LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> answer) {
    router.ask(
        completion -> local.timeToLive(request, completion),
        (leader, completion) ->
            forwarder.timeToLive(
                leader, request, completion.mapped(response -> response.toBuilder().setHeader(kernel.header()).build())),
        answer);
  }

  /** The heap for a response with the keys that this member knows the lease to have. */
  private long keyBytes(long lease) {
    return lessor.keysOf(lease).stream().mapToLong(key -> KEY_OVERHEAD_BYTES + 2L * key.length).sum();
  }

  /** Fails the call and returns false when there is no room. */
  private static boolean reserved(ResponseBudget.Reservation memory, long bytes, StreamObserver<?> answer) {
    try {
      memory.add(bytes);
      return true;
    } catch (ResponseTooLargeException tooLarge) {
      answer.onError(tooLarge.status().asRuntimeException());
      return false;
    }
  }

  /** Keys are shown to those who may read all of them. The reservation ends with the call. */
  private Completion<LeaseTimeToLiveResponse> readable(Caller caller, ResponseBudget.Reservation memory, Completion<LeaseTimeToLiveResponse> completion) {
    return Completion.of(
        answer -> {
          try (memory) {
            EtcdError refusal = access.readAll(caller, answer.getKeysList().stream().map(ByteString::toByteArray).toList());
            if (refusal == null) {
              completion.done(answer);
            } else {
              completion.failed(refusal.exception());
            }
          }
        },
        reason -> {
          memory.close();
          completion.failed(reason);
        });
  }

  /** Follows etcd: the list is this member's own, ordered by remaining time where that is known. */
  @Override
  public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> answer) {
    Caller caller = access.caller();
    EtcdError refusal = access.admin(caller) == null ? null : LegacyAccess.waive(caller, mayReadAll(caller));
    if (refusal != null) {
      answer.onError(refusal.exception());
      return;
    }
    try (ResponseBudget.Reservation memory = responses.open()) {
      if (reserved(memory, LISTED_LEASE_BYTES * lessor.size(), answer)) {
        answer.onNext(local.list());
        answer.onCompleted();
      }
    }
  }

  /** Leases are listed for those who may read every key of every lease. */
  private EtcdError mayReadAll(Caller caller) {
    return lessor.all().stream().map(lease -> access.readLease(caller, lease.id(), lessor)).filter(Objects::nonNull).findFirst().orElseGet(() -> access.user(caller));
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> answer) {
    return new KeepAliveStream((ServerCallStreamObserver<LeaseKeepAliveResponse>) answer, this::renew, lessor.owners().renewals(), lessor.owners().ledger().current(), lessor::now);
  }

  private void renew(LeaseKeepAliveRequest request, boolean mayWait, Completion<LeaseKeepAliveResponse> completion) {
    Caller caller = access.caller();
    EtcdError refusal = LegacyAccess.waive(caller, access.writeLease(caller, request.getID(), lessor));
    if (refusal != null) {
      completion.failed(refusal.exception());
      return;
    }
    router.ask(
        done -> local.renew(request, done),
        (leader, done) -> {
          ResponseHeader before = kernel.header();
          forwarder.renew(leader, request, mayWait, done.mapped(response -> response.toBuilder().setHeader(before).build()));
        },
        completion);
  }
}
