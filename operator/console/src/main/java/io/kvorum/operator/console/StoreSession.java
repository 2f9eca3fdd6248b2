package io.kvorum.operator.console;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Failover;
import io.kvorum.client.Login;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.grpc.GrpcKeys;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Optional;

/** Calls one cluster with the credentials that {@link StoreGate} chose for a request. */
final class StoreSession {
  /** The HTTP status that asks the page for a store user's login. */
  static final int LOGIN_REQUIRED = 428;

  /** The size limit of a response, unless the caller gives another. */
  static final int RESPONSE_BYTES = 8 << 20;

  private final StoreConnections connections;
  private final KvorumCluster cluster;
  private final ClusterRef ref;
  private final Optional<String> token;

  /**
   * Creates a session.
   *
   * @param token the store token to send, or empty for the credentials of the cluster's source
   */
  StoreSession(StoreConnections connections, KvorumCluster cluster, Optional<String> token) {
    this.connections = connections;
    this.cluster = cluster;
    this.ref = ClusterSource.ref(cluster);
    this.token = token;
  }

  /** Sends a request that is safe to repeat at another member. */
  <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
    return read(method, request, RESPONSE_BYTES);
  }

  <Q, A> A read(MethodDescriptor<Q, A> method, Q request, int bytesMax) {
    return keys()
        .call(Failover.Kind.IDEMPOTENT, connections.members(cluster), method, request, bytesMax);
  }

  /** Sends a request for what only this member knows. */
  <Q, A> A readAt(Endpoint member, MethodDescriptor<Q, A> method, Q request) {
    return keys().call(Failover.Kind.IDEMPOTENT, List.of(member), method, request, RESPONSE_BYTES);
  }

  /** Returns the members that have responded recently, the leader first. */
  List<Endpoint> responding() {
    List<String> names =
        connections.state(ref).answers().stream().map(MemberAnswer::member).toList();
    return connections.members(cluster).stream()
        .filter(member -> names.contains(member.member()))
        .toList();
  }

  /** Sends a request that is not repeated once it may have been applied. */
  <Q, A> A write(MethodDescriptor<Q, A> method, Q request) {
    return keys()
        .call(Failover.Kind.WRITE, connections.members(cluster), method, request, RESPONSE_BYTES);
  }

  /** Starts a watch. The caller closes it. */
  BlockingWatch follow(WatchCreateRequest request) {
    return keys().follow(connections.members(cluster), request);
  }

  /** Prevents the connections of a quiet watch from being closed as idle. */
  void keepAlive() {
    connections.keys(ref);
  }

  /** Whether members respond but none has a leader, so that only serializable reads work. */
  boolean leaderless() {
    List<MemberAnswer> answers = connections.state(ref).answers();
    return !answers.isEmpty() && answers.stream().noneMatch(MemberAnswer::ready);
  }

  /** Returns a member's name, or its id if it does not respond. */
  String memberName(long id) {
    return connections.state(ref).answers().stream()
        .filter(answer -> answer.memberId() == id)
        .map(MemberAnswer::member)
        .findFirst()
        .orElse(Long.toHexString(id));
  }

  private GrpcKeys keys() {
    GrpcKeys keys = connections.keys(ref);
    return token.map(keys::as).orElse(keys);
  }

  /** Translates a gRPC error to an HTTP error. */
  ConsoleException refusal(Status status) {
    String reason = Calls.reason(status);
    if (EtcdError.COMPACTED.is(status)) {
      return new ConsoleException(HttpURLConnection.HTTP_GONE, "this revision was compacted");
    }
    if (EtcdError.FUTURE_REVISION.is(status)) {
      return ConsoleException.badRequest("there is no such revision yet");
    }
    if (Calls.isTooLarge(status)) {
      return new ConsoleException(
          HttpURLConnection.HTTP_ENTITY_TOO_LARGE,
          "the response is too large to be shown; read it with etcdctl");
    }
    if (token.isPresent() && Login.wantsToken(status)) {
      return loginRequired(ref);
    }
    if (Calls.isRefusal(status)) {
      return token.isPresent()
          ? new ConsoleException(
              HttpURLConnection.HTTP_FORBIDDEN, "the store refuses this for your user: " + reason)
          : new ConsoleException(
              HttpURLConnection.HTTP_UNAVAILABLE,
              "cluster " + ref + " rejects the console's credentials: " + reason);
    }
    return switch (status.getCode()) {
      case UNIMPLEMENTED ->
          new ConsoleException(
              HttpURLConnection.HTTP_NOT_IMPLEMENTED,
              "the members of cluster " + ref + " run a release that does not report this");
      case INVALID_ARGUMENT, OUT_OF_RANGE, NOT_FOUND, FAILED_PRECONDITION, RESOURCE_EXHAUSTED ->
          new ConsoleException(
              HttpURLConnection.HTTP_BAD_GATEWAY, "the store refused the request: " + reason);
      default ->
          new ConsoleException(
              HttpURLConnection.HTTP_UNAVAILABLE,
              "no member of cluster " + ref + " responds: " + reason);
    };
  }

  static ConsoleException loginRequired(ClusterRef cluster) {
    return new ConsoleException(
        LOGIN_REQUIRED,
        "cluster " + cluster + " needs the login of a store user, and yours is missing or expired");
  }
}
