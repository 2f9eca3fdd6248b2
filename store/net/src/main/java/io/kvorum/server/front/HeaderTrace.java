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
 * Tells the headers of each call, for who wants to see what a client or a proxy sends. The switch
 * and the lines are those of etcd. Unlike there, a value that might be a secret is left out.
 */
public final class HeaderTrace implements ServerInterceptor {
  private static final Set<String> PUBLIC =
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

  /** Empty unless {@code GODEBUG} has {@code http2debug=2}. */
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
          PUBLIC.contains(name)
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
