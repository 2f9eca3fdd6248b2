package io.kvorum.server.standby;

import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.server.base.FeatureLevel;
import java.util.Set;

/**
 * Refuses the calls that a standby cannot serve and that do not go through the log: keep-alives
 * that it cannot forward to the source, and everything that reads keys or leases while it has no
 * complete copy.
 */
public final class StandbyInterceptor implements ServerInterceptor {
  private static final Status SEEDING =
      Status.UNAVAILABLE.withDescription(
          "kvorum: no keys are served yet, because this cluster is a read-only standby that is"
              + " loading a snapshot of its source");
  private static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";
  private static final String WATCH = "etcdserverpb.Watch";
  private static final Set<String> READ_KEYS =
      Set.of(
          "etcdserverpb.KV/Range",
          "etcdserverpb.KV/RangeStream",
          "etcdserverpb.KV/Txn",
          WATCH,
          "etcdserverpb.Lease/LeaseLeases",
          "etcdserverpb.Lease/LeaseTimeToLive",
          "etcdserverpb.Maintenance/Snapshot",
          "etcdserverpb.Maintenance/HashKV",
          "kvorum.v1.Backup");

  private final StandbySupervisor standby;

  public StandbyInterceptor(StandbySupervisor standby) {
    this.standby = standby;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!standby.isStandby()) {
      return next.startCall(call, headers);
    }
    String service = call.getMethodDescriptor().getServiceName();
    String method = call.getMethodDescriptor().getFullMethodName();
    // A leader below this level seeds in place, and does not forward keep-alives.
    boolean upgraded = standby.local().supports(FeatureLevel.STAGED_SEEDS);
    if (method.equals(KEEP_ALIVE)
        && (!upgraded
            || standby.isSeeding()
            || !standby.local().state().getDivergence().isEmpty())) {
      return refuse(call, EtcdError.READ_ONLY_STANDBY.status());
    }
    if (!READ_KEYS.contains(service) && !READ_KEYS.contains(method)) {
      return next.startCall(call, headers);
    }
    long seeds = standby.local().state().getSeeds();
    if (standby.isSeeding()) {
      return refuse(call, SEEDING);
    }
    if (upgraded || WATCH.equals(service)) {
      return next.startCall(call, headers);
    }
    // A seed may begin before the call has read. Its status then makes the client discard the
    // response.
    return next.startCall(
        new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            StoredStandby now = standby.local().state();
            super.close(
                status.isOk() && (now.getSeeding() || now.getSeeds() != seeds) ? SEEDING : status,
                trailers);
          }
        },
        headers);
  }

  private static <Q, R> ServerCall.Listener<Q> refuse(ServerCall<Q, R> call, Status status) {
    call.close(status, new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
