package io.kvorum.server.tracing;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.watch.WatchMessage;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;

/**
 * A sampled call. It ends its span, and the spans of its operations, when the call ends. On a
 * stream, the span of a renewal ends with its response, and that of a watch when it is cancelled.
 */
final class TracedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  /** Further watches of a stream get no span. */
  private static final int WATCH_SPANS_MAX = 1_024;

  private static final int ERROR_CHARACTERS_MAX = 512;

  /**
   * By OpenTelemetry's conventions, other codes are the client's fault and no error of a server.
   */
  private static final Set<Status.Code> SERVER_ERRORS =
      EnumSet.of(
          Status.Code.UNKNOWN,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.UNIMPLEMENTED,
          Status.Code.INTERNAL,
          Status.Code.UNAVAILABLE,
          Status.Code.DATA_LOSS);

  private final Tracer tracer;
  private final Span span;

  /** Watches that wait for their id, oldest first. The service's request window bounds them. */
  private final Queue<Span> creating = new ArrayDeque<>();

  private final Map<Long, Span> watches = new HashMap<>();
  private Span operation = Span.getInvalid();
  private boolean ended;

  TracedCall(ServerCall<Q, R> call, Tracer tracer, Span span) {
    super(call);
    this.tracer = tracer;
    this.span = span;
  }

  synchronized void received(Object request) {
    if (ended) {
      return;
    }
    if (request instanceof WatchRequest watch && watch.hasCreateRequest()) {
      creating.add(
          watches.size() + creating.size() < WATCH_SPANS_MAX
              ? start(OperationSpans.watch(tracer, watch.getCreateRequest()))
              : Span.getInvalid());
    } else {
      operation.end();
      boolean streamed = !getMethodDescriptor().getType().serverSendsOneMessage();
      operation =
          OperationSpans.of(tracer, request, streamed).map(this::start).orElse(Span.getInvalid());
    }
  }

  synchronized void addEvent(String name) {
    (operation.isRecording() ? operation : span).addEvent(name);
  }

  @Override
  public void sendMessage(R message) {
    if (message instanceof LeaseKeepAliveResponse) {
      endOperation();
    } else if (message instanceof WatchMessage watch) {
      watch.ifWithoutEvents().ifPresent(this::watchChanged);
    }
    super.sendMessage(message);
  }

  @Override
  public void close(Status status, Metadata trailers) {
    end(status);
    super.close(status, trailers);
  }

  /** Only the first status counts. */
  synchronized void end(Status status) {
    if (ended) {
      return;
    }
    ended = true;
    endOperation();
    creating.forEach(Span::end);
    watches.values().forEach(Span::end);
    span.setAttribute("rpc.response.status_code", status.getCode().name());
    if (SERVER_ERRORS.contains(status.getCode())) {
      String error = Objects.toString(status.getDescription(), "");
      span.setStatus(
          StatusCode.ERROR, error.substring(0, Math.min(error.length(), ERROR_CHARACTERS_MAX)));
    }
    span.end();
  }

  private synchronized void endOperation() {
    operation.end();
    operation = Span.getInvalid();
  }

  private synchronized void watchChanged(WatchResponse response) {
    if (ended) {
      return;
    }
    Span watch =
        response.getCreated()
            ? creating.poll()
            : response.getCanceled() ? watches.remove(response.getWatchId()) : null;
    if (watch == null || !watch.isRecording()) {
      return;
    }
    if (response.getCanceled()) {
      watch.end();
    } else {
      watches.put(response.getWatchId(), watch);
    }
  }

  private Span start(SpanBuilder child) {
    return child.setParent(Context.root().with(span)).startSpan();
  }
}
