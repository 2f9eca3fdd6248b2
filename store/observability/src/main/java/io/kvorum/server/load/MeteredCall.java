package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.protocol.v1.SlowRequest;
import io.kvorum.server.front.ClientConnection;
import io.kvorum.server.share.Client;

/**
 * Counts one call. A unary call is counted once, when it ends. That happens on its event loop, and
 * costs the raft thread nothing. A stream is counted message by message.
 */
final class MeteredCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private final LoadInterceptor load;
  private final MeteredMethod method;
  private final long began = System.nanoTime();

  // The transport orders the accesses to these fields, unless the client cancels the call. The
  // counts of a cancelled call may therefore lack a response that was just being sent.
  private Caller caller;
  private String unknownToken;
  private RowKey row;
  private RequestSummary request = RequestSummary.NONE;
  private long requestBytes;
  private long responseBytes;
  private long count;
  private long queuedNanos;
  private int outcome;
  private Status.Code code = Status.Code.CANCELLED;

  MeteredCall(
      LoadInterceptor load,
      ServerCall<Q, R> call,
      MeteredMethod method,
      Caller caller,
      String unknownToken) {
    super(call);
    this.load = load;
    this.caller = caller;
    this.unknownToken = unknownToken;
    this.method = method;
  }

  MeteredMethod method() {
    return method;
  }

  /** A token from another member may become known here at any time before the first request. */
  Caller caller() {
    String user = unknownToken == null ? "" : load.userOf(unknownToken);
    if (!user.isEmpty()) {
      Caller known = caller.as(load.ledger, user);
      caller = known;
      unknownToken = null;
      ClientConnection connection = known.attributes().get(ClientConnection.KEY);
      if (connection != null) {
        connection.eventLoop().execute(() -> connection.identify(known.account()));
      }
    }
    return caller;
  }

  @Override
  public Attributes getAttributes() {
    return caller().attributes();
  }

  /** Unlike {@link #caller}, this changes nothing, so any thread may call it. */
  Client client() {
    return caller.client();
  }

  long ageNanos() {
    return System.nanoTime() - began;
  }

  RowKey row() {
    if (row == null) {
      row = new RowKey(caller().client(), method.name(), ByteString.EMPTY);
    }
    return row;
  }

  long requestBytes() {
    return requestBytes;
  }

  void waited(long nanos) {
    queuedNanos += nanos;
    outcome |= Counts.QUEUED;
  }

  void refused() {
    outcome |= Counts.REFUSED;
  }

  @Override
  public void sendMessage(R response) {
    long bytes = RequestSummary.bytes(response);
    responseBytes += bytes;
    count += RequestSummary.count(response);
    if (!method.unary() && bytes > 0 && row != null) {
      load.table.add(row, 0, 0, bytes, Counts.UNTIMED, 0);
    }
    super.sendMessage(response);
  }

  @Override
  public void close(Status status, Metadata trailers) {
    code = status.getCode();
    super.close(status, trailers);
  }

  ServerCall.Listener<Q> listener(ServerCall.Listener<Q> service) {
    return new SimpleForwardingServerCallListener<>(service) {
      @Override
      public void onMessage(Q message) {
        received(message);
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        super.onCancel();
        Deadline deadline = Context.current().getDeadline();
        if (deadline != null && deadline.isExpired()) {
          code = Status.Code.DEADLINE_EXCEEDED;
        } else if (code == Status.Code.OK) {
          code = Status.Code.CANCELLED;
        }
        ended();
      }

      @Override
      public void onComplete() {
        super.onComplete();
        ended();
      }
    };
  }

  private void received(Q message) {
    RequestSummary summary = RequestSummary.of(message);
    requestBytes = RequestSummary.bytes(message);
    row = load.rows.of(caller().client(), method.name(), summary.key());
    unknownToken = null;
    if (method.timed()) {
      request = summary;
    }
    if (!method.unary()) {
      load.table.add(row, 1, requestBytes, 0, Counts.UNTIMED, 0);
    }
  }

  private void ended() {
    long nanos = ageNanos();
    // Clients end their watches and keep-alives by cancelling them.
    boolean failed = code != Status.Code.OK && (method.timed() || code != Status.Code.CANCELLED);
    int flags = outcome | (failed ? Counts.FAILED : 0);
    long latency = method.timed() ? nanos : Counts.UNTIMED;
    if (method.unary()) {
      load.table.add(row(), 1, requestBytes, responseBytes, latency, flags);
    } else {
      int uncounted = row == null ? 1 : 0;
      load.table.add(row(), uncounted, 0, 0, latency, flags);
    }
    if ((method.unary() || method.timed()) && load.slow.isSlow(nanos)) {
      load.slow.add(describe(nanos), method, caller().remote());
    }
  }

  private SlowRequest describe(long nanos) {
    return SlowRequest.newBuilder()
        .setClient(caller().toProto())
        .setMethod(method.name())
        .setStartUnixMillis(System.currentTimeMillis() - nanos / 1_000_000)
        .setDurationMicros(nanos / 1_000)
        .setQueuedMicros(queuedNanos / 1_000)
        .setKey(SlowRequests.cut(request.key()))
        .setRangeEnd(SlowRequests.cut(request.rangeEnd()))
        .setLimit(request.limit())
        .setCount(count)
        .setRequestBytes(requestBytes)
        .setResponseBytes(responseBytes)
        .setCode(code.name())
        .build();
  }
}
