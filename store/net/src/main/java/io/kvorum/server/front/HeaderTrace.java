package io.kvorum.server.front;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Logs the headers of each gRPC call, to show what a client or proxy sends. It has the same switch
 * and line format as etcd, but omits values that might be secret.
 */
public final class HeaderTrace implements ServerInterceptor {
  private static final Set<String> NOT_SECRET =
      Set.of(
          "content-type",
          "user-agent",
          "grpc-timeout",
          "grpc-encoding",
          "grpc-accept-encoding",
          "client-api-version",
          "hasleader");

  private final Consumer<String> lines;

  private HeaderTrace(Consumer<String> lines) {
    this.lines = lines;
  }

  /** Returns an interceptor if {@code GODEBUG} contains {@code http2debug=2}. */
  public static Optional<HeaderTrace> of(Map<String, String> environment, Consumer<String> lines) {
    return List.of(environment.getOrDefault("GODEBUG", "").split(",", -1)).contains("http2debug=2")
        ? Optional.of(new HeaderTrace(lines))
        : Optional.empty();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    trace(call.getMethodDescriptor().getFullMethodName(), call.getAuthority(), headers);
    return next.startCall(call, headers);
  }

  void trace(String method, String authority, Metadata headers) {
    field(":path", quoted("/" + method));
    if (authority != null) {
      field(":authority", quoted(authority));
    }
    for (String name : headers.keys()) {
      field(
          name,
          NOT_SECRET.contains(name)
              ? quoted(headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)))
              : "(left out)");
    }
  }

  private void field(String name, String value) {
    lines.accept("http2: decoded hpack field header field " + quoted(name) + " = " + value);
  }

  private static String quoted(String text) {
    return '"' + text.replaceAll("[\"\\\\]", "\\\\$0").replaceAll("[^ -~]", "?") + '"';
  }
}
