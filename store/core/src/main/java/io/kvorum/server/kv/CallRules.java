package io.kvorum.server.kv;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.client.Headers;
import io.kvorum.client.EtcdError;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * What holds for every call on the client port, in etcd's order:
 *
 * <ol>
 *   <li>a member that is not a voter answers only Status, serializable Range (which the KV service tells apart) and the Snapshot stream;
 *   <li>while a snapshot replaces the key index, the calls that need it are refused, because they would block their event loop;
 *   <li>a {@code client-api-version} that is not UTF-8 is refused;
 *   <li>with {@code hasleader: true} a call is refused when this member knows no leader, and a stream is ended when it has known none for three election timeouts.
 *       A stream that begins during a fail-over is taken.
 * </ol>
 */
public final class CallRules implements ServerInterceptor, MetricSource {
  static final Metadata.Key<String> HAS_LEADER = Headers.HAS_LEADER;

  private static final Metadata.Key<byte[]> CLIENT_API_VERSION = InternalMetadata.keyOf("client-api-version", new RawBytes());
  private static final Set<String> FOR_LEARNERS =
      Set.of("etcdserverpb.Maintenance/Status", "etcdserverpb.Maintenance/Snapshot", "etcdserverpb.KV/Range");

  /** The administrative services are ours, and must reach every member. */
  private static final Set<String> ADMINISTRATION = Set.of("kvorum.v1.Admin", "kvorum.v1.Backup", "kvorum.v1.Load");

  /** Services and methods that use the key index on the thread of their call. */
  private static final Set<String> NEED_KEYS = Set.of("etcdserverpb.KV", "etcdserverpb.Lease/LeaseRevoke", "kvorum.v1.Leases", "kvorum.v1.Quotas", "kvorum.v1.Usage");

  private static final Status INSTALLING =
      Status.UNAVAILABLE.withDescription("kvorum: this member is installing a snapshot, and serves no keys until that ends; try again, or use another member");

  private final Supplier<RaftStatus> raft;
  private final BooleanSupplier replacingIndex;
  private final LeaderlessStreams streams;
  private final ApiVersions versions = new ApiVersions();

  public CallRules(Supplier<RaftStatus> raft, BooleanSupplier replacingIndex, LeaderlessStreams streams) {
    this.raft = raft;
    this.replacingIndex = replacingIndex;
    this.streams = streams;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    RaftStatus status = raft.get();
    String method = call.getMethodDescriptor().getFullMethodName();
    if (!status.membership().isVoter(status.id()) && !FOR_LEARNERS.contains(method) && !ADMINISTRATION.contains(call.getMethodDescriptor().getServiceName())) {
      return refuse(call, refusalOfNonVoter(status));
    }
    if (replacingIndex.getAsBoolean() && (NEED_KEYS.contains(method) || NEED_KEYS.contains(call.getMethodDescriptor().getServiceName()))) {
      call.close(INSTALLING, new Metadata());
      return new ServerCall.Listener<>() {};
    }
    ApiVersions.Counts counts = versions.of(headers.get(CLIENT_API_VERSION));
    if (counts == null) {
      return refuse(call, EtcdError.INVALID_CLIENT_API_VERSION);
    }
    boolean unary = call.getMethodDescriptor().getType() == MethodType.UNARY;
    counts.add(unary);
    if (!"true".equals(headers.get(HAS_LEADER))) {
      return next.startCall(call, headers);
    }
    if (status.leader() == 0 && (unary || !streams.ledLately())) {
      return refuse(call, EtcdError.NO_LEADER);
    }
    return unary ? next.startCall(call, headers) : streams.startCall(call, headers, next);
  }

  /** A member that has been removed is about to stop, so its clients must try another one. */
  static EtcdError refusalOfNonVoter(RaftStatus status) {
    return status.membership().contains(status.id()) ? EtcdError.NOT_SUPPORTED_FOR_LEARNER : EtcdError.SERVER_STOPPED;
  }

  private static <Q, R> ServerCall.Listener<Q> refuse(ServerCall<Q, R> call, EtcdError error) {
    call.close(error.status(), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  @Override
  public void collect(MetricsText out) {
    versions.collect(out);
  }

  /** The header's bytes as they came; the ordinary marshaller would replace what is not ASCII. */
  private static final class RawBytes implements InternalMetadata.TrustedAsciiMarshaller<byte[]> {
    @Override
    public byte[] toAsciiString(byte[] value) {
      return value;
    }

    @Override
    public byte[] parseAsciiString(byte[] serialized) {
      return serialized;
    }
  }
}
