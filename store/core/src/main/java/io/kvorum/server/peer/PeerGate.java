package io.kvorum.server.peer;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.server.cluster.History;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.front.ExtensionFrames;
import io.kvorum.server.logging.Log;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Checks who calls on the peer port: the right cluster, a recent release, the same initial data and history, meant for this member, not removed. Only the question who the members are is open to
 * anyone, for a member that joins has no id yet.
 */
final class PeerGate implements ServerInterceptor {
  /** The calling member's id. */
  static final Context.Key<Long> CALLER = Context.key("kvorum-peer");

  /** The headers of the call, in which a stream of messages has its options. */
  static final Context.Key<Metadata> HEADERS = Context.key("kvorum-headers");

  /** Of the caller's connection; null on a server other than Kvorum's ports. */
  static final Context.Key<ExtensionFrames> FRAMES = Context.key("kvorum-frames");

  private static final Log LOG = Log.of(PeerGate.class);
  private static final int URLS_MAX = 16;
  private static final int LOGGED_MAX = 16;
  private static final long LOG_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<String, Long> logged = new HashMap<>();
  private final PeerIdentity self;
  private final Members members;
  private final BiConsumer<Long, List<String>> introduce;

  PeerGate(PeerIdentity self, Members members, BiConsumer<Long, List<String>> introduce) {
    this.self = self;
    this.members = members;
    this.introduce = introduce;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (call.getMethodDescriptor().getFullMethodName().equals(PeerGrpc.getMembersMethod().getFullMethodName())) {
      return next.startCall(call, headers);
    }
    Long cluster = id(headers.get(PeerIdentity.CLUSTER));
    Long from = id(headers.get(PeerIdentity.FROM));
    Long to = id(headers.get(PeerIdentity.TO));
    if (cluster == null || from == null || to == null || from == 0) {
      return refuse(call, Status.INVALID_ARGUMENT.withDescription("peer metadata is missing"));
    }
    if (cluster != self.clusterId()) {
      warn(
          "request cluster ID mismatch; ignored streaming request; ID mismatch", from,
          "local-member-cluster-id", MemberIds.hex(self.clusterId()),
          "remote-peer-cluster-id", MemberIds.hex(cluster),
          "error", self.clusterMismatch(from, MemberIds.hex(cluster)));
      // The caller compares the description, so the id goes into a trailer.
      Metadata trailers = new Metadata();
      trailers.put(PeerIdentity.CLUSTER, MemberIds.hex(self.clusterId()));
      call.close(Status.FAILED_PRECONDITION.withDescription(PeerIdentity.CLUSTER_MISMATCH), trailers);
      return new ServerCall.Listener<>() {};
    }
    Long initialState = id(headers.get(PeerIdentity.INITIAL_STATE));
    Long history = id(headers.get(PeerIdentity.HISTORY));
    if (initialState == null || history == null) {
      warn("refused a peer", from, "error", PeerIdentity.TOO_OLD);
      return refuse(call, Status.FAILED_PRECONDITION.withDescription(PeerIdentity.TOO_OLD));
    }
    if (self.contradicts(initialState)) {
      warn("refused a peer", from, "error", PeerIdentity.STATE_MISMATCH);
      return refuse(call, Status.FAILED_PRECONDITION.withDescription(PeerIdentity.STATE_MISMATCH));
    }
    History own = self.history().get();
    boolean removed = members.view().isRemoved(from);
    // A member that a forced start has dropped has the earlier history, and must learn that it was removed.
    if (own.contradicts(history) && !(removed && own.id() != own.origin())) {
      warn("ignoring a member of another cluster with the same id", from, "error", PeerIdentity.HISTORY_MISMATCH);
      return refuse(call, Status.FAILED_PRECONDITION.withDescription(PeerIdentity.HISTORY_MISMATCH));
    }
    if (removed) {
      return refuse(call, Status.FAILED_PRECONDITION.withDescription(PeerIdentity.REMOVED));
    }
    if (to != self.memberId()) {
      warn(
          "ignored streaming request; ID mismatch", from,
          "local-member-id", MemberIds.hex(self.memberId()),
          "requested-member-id", MemberIds.hex(to));
      return refuse(call, Status.FAILED_PRECONDITION.withDescription(PeerIdentity.MEMBER_MISMATCH));
    }
    introduce.accept(from, urls(headers.get(PeerIdentity.URLS)));
    Context context =
        Context.current().withValues(CALLER, from, HEADERS, headers, FRAMES, call.getAttributes().get(ExtensionFrames.KEY));
    return Contexts.interceptCall(context, call, headers, next);
  }

  /** A refused peer calls every second, but each refusal is logged only once a minute. */
  private synchronized void warn(String event, long from, Object... fields) {
    long now = System.nanoTime();
    logged.values().removeIf(time -> now - time >= LOG_AGAIN_NANOS);
    if (logged.size() < LOGGED_MAX && logged.putIfAbsent(event + from, now) == null) {
      LOG.warn(event, Stream.concat(Stream.of("remote-peer-id", MemberIds.hex(from)), Stream.of(fields)).toArray());
    }
  }

  private static List<String> urls(String text) {
    return text == null || text.isEmpty() ? List.of() : Arrays.stream(text.split(",")).limit(URLS_MAX).toList();
  }

  static Long id(String hex) {
    try {
      return hex == null ? null : Long.parseUnsignedLong(hex, 16);
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private static <Q, A> ServerCall.Listener<Q> refuse(ServerCall<Q, A> call, Status status) {
    call.close(status, new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
