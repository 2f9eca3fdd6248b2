package io.kvorum.server.backup;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.client.Cluster;
import io.kvorum.client.Connection;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.EtcdError;
import io.kvorum.client.TransportErrors;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.BackupGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.protocol.v1.DescribeResponse;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.service.Handles;
import io.kvorum.server.tls.ClientChannels;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A connection to one member. Used by one thread, and by the one that keeps its handle alive. */
final class Source implements AutoCloseable {
  /** Trying again, or with another member, may help. */
  private static final Set<Status.Code> TEMPORARY =
      Set.of(
          Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.RESOURCE_EXHAUSTED, Status.Code.CANCELLED, Status.Code.NOT_FOUND, Status.Code.ABORTED,
          Status.Code.FAILED_PRECONDITION);

  private static final Set<Status.Code> REFUSED = Set.of(Status.Code.UNAUTHENTICATED, Status.Code.PERMISSION_DENIED, Status.Code.INVALID_ARGUMENT);
  private static final int MESSAGE_BYTES_MAX = 512 << 20;
  private static final Duration CALL_TIME = Duration.ofSeconds(10);
  private static final long PING_SECONDS = 15;

  final Address endpoint;

  /** The deadline of a short request, rounded up. */
  final long callSeconds;
  private volatile boolean responded;

  private final Connection connection;

  private Source(Address endpoint, Connection connection, long callSeconds) {
    this.callSeconds = callSeconds;
    this.endpoint = endpoint;
    this.connection = connection;
  }

  /** The member failed in a way that another one, or a later attempt, may not. */
  static final class LostException extends IOException {
    private static final long serialVersionUID = 1L;

    LostException(String message) {
      super(message);
    }
  }

  /**
   * Prepares a connection; the first call opens it, and logs in when there is a user.
   *
   * @throws IOException when a file with certificates cannot be used
   */
  static Source of(Cluster cluster, ConnectionLimits limits, Address endpoint) throws IOException {
    ManagedChannel channel =
        limits.applyTo(ClientChannels.builder(endpoint, cluster.tls()).maxInboundMessageSize(MESSAGE_BYTES_MAX).keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)).build();
    Duration timeout = limits.requestTimeout(CALL_TIME);
    return new Source(endpoint, new Connection(channel, cluster.credentials(), timeout), timeout.minusNanos(1).toSeconds() + 1);
  }

  /** What kind of failure it is. */
  IOException failure(StatusRuntimeException failed) {
    Status status = failed.getStatus();
    String reason = responded ? TransportErrors.withCause(status) : TransportErrors.ofFirstCall(status, endpoint, "--");
    if (status.getCode() == Status.Code.OUT_OF_RANGE) {
      return new BackupException(Reason.DELTA_GAP, endpoint + ": " + reason.replace(Handles.DELTA_GAP, ""));
    }
    if (REFUSED.contains(status.getCode())) {
      return new BackupException(Reason.FAILED, endpoint + ": " + reason);
    }
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      return new BackupException(Reason.SOURCE_UNAVAILABLE, endpoint + ": this server does not support backups, because it is not a Kvorum member");
    }
    boolean temporary = TEMPORARY.contains(status.getCode()) || EtcdError.TOO_MANY_REQUESTS.is(status);
    return temporary ? new LostException(endpoint + ": " + reason) : new BackupException(Reason.SOURCE_UNAVAILABLE, endpoint + ": " + reason);
  }

  DescribeResponse describe() throws IOException {
    DescribeResponse facts = made(channel -> AdminGrpc.newBlockingStub(channel).withDeadlineAfter(callSeconds, TimeUnit.SECONDS).describe(DescribeRequest.getDefaultInstance()));
    responded = true;
    return facts;
  }

  /** Returns whether a linearizable read has confirmed that the member has applied all that was committed. */
  boolean catchUp() {
    try {
      made(channel -> ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(callSeconds, TimeUnit.SECONDS).memberList(MemberListRequest.newBuilder().setLinearizable(true).build()));
      return true;
    } catch (IOException unconfirmed) {
      return false;
    }
  }

  /** What a single call answers, which takes no longer than that. */
  <T> T answer(long seconds, Function<BackupGrpc.BackupBlockingStub, T> call) throws IOException {
    return made(channel -> call.apply(BackupGrpc.newBlockingStub(channel).withDeadlineAfter(seconds, TimeUnit.SECONDS)));
  }

  /** What a call answers that reads everything. A member that has vanished is noticed by pings. */
  <T> T longAnswer(Function<BackupGrpc.BackupBlockingStub, T> call) throws IOException {
    return made(channel -> call.apply(BackupGrpc.newBlockingStub(channel)));
  }

  /** @throws StatusRuntimeException for {@link #failure}, as the stream itself does */
  <T> Iterator<T> stream(Function<BackupGrpc.BackupBlockingStub, Iterator<T>> call) {
    return connection.call(
        channel -> {
          Iterator<T> answers = call.apply(BackupGrpc.newBlockingStub(channel));
          // Waits for the first one, or the refusal.
          answers.hasNext();
          return answers;
        });
  }

  private <T> T made(Function<Channel, T> call) throws IOException {
    try {
      return connection.call(call);
    } catch (StatusRuntimeException failed) {
      throw failure(failed);
    }
  }

  @Override
  public void close() {
    connection.close();
  }
}
