package io.kvorum.server.tracing;

import com.google.common.net.InetAddresses;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.net.InetSocketAddress;
import java.util.Map;

/**
 * Starts a server span for each call, below the W3C trace context that the caller sent. It never
 * uses OpenTelemetry's thread-local context, because a call moves between threads.
 */
final class TracingInterceptor implements ServerInterceptor {
  static final io.grpc.Context.Key<TracedCall<?, ?>> CALL = io.grpc.Context.key("traced-call");

  /** Every queued span keeps its trace state. W3C asks that this much is passed on. */
  private static final int HEADER_CHARACTERS_MAX = 512;

  private static final Map<String, Metadata.Key<String>> HEADERS =
      Map.of(
          "traceparent", Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER),
          "tracestate", Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER));

  private final Tracer tracer;
  private final TextMapPropagator propagator = W3CTraceContextPropagator.getInstance();
  private final TextMapGetter<Metadata> getter = new HeaderGetter();

  TracingInterceptor(Tracer tracer) {
    this.tracer = tracer;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    Span span =
        tracer
            .spanBuilder(method)
            .setSpanKind(SpanKind.SERVER)
            .setParent(propagator.extract(Context.root(), headers, getter))
            .startSpan();
    if (method.startsWith("v3lockpb.") || method.startsWith("v3electionpb.")) {
      // These services copy the headers to the calls that they make, which become children.
      HEADERS.values().forEach(headers::discardAll);
      propagator.inject(
          Context.root().with(span),
          headers,
          (to, name, value) -> to.put(HEADERS.get(name), value));
    }
    if (!span.isRecording()) {
      return next.startCall(call, headers);
    }
    span.setAttribute("rpc.system.name", "grpc").setAttribute("rpc.method", method);
    if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR) instanceof InetSocketAddress own) {
      span.setAttribute("server.address", InetAddresses.toAddrString(own.getAddress()));
      span.setAttribute("server.port", own.getPort());
    }
    TracedCall<Q, R> traced = new TracedCall<>(call, tracer, span);
    io.grpc.Context context = io.grpc.Context.current().withValue(CALL, traced);
    return new SimpleForwardingServerCallListener<>(
        Contexts.interceptCall(context, traced, headers, next)) {
      @Override
      public void onMessage(Q request) {
        traced.received(request);
        super.onMessage(request);
      }

      @Override
      public void onCancel() {
        boolean late = context.getDeadline() != null && context.getDeadline().isExpired();
        traced.end(late ? Status.DEADLINE_EXCEEDED : Status.CANCELLED);
        super.onCancel();
      }

      // A call completes without a status only if its service has thrown an exception.
      @Override
      public void onComplete() {
        traced.end(Status.UNKNOWN);
        super.onComplete();
      }
    };
  }

  private static final class HeaderGetter implements TextMapGetter<Metadata> {
    @Override
    public String get(Metadata headers, String name) {
      String value = headers.get(HEADERS.get(name));
      return value == null || value.length() > HEADER_CHARACTERS_MAX ? null : value;
    }
  }
}
