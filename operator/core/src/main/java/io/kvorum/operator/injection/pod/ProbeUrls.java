package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.GRPCAction;
import io.fabric8.kubernetes.api.model.HTTPGetAction;
import io.fabric8.kubernetes.api.model.HTTPHeader;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Probe;
import io.kvorum.operator.injection.dns.IpAddresses;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes the handler of a pod's probe as the URL and headers that the agent takes. */
final class ProbeUrls {
  private static final Pattern HOST_NAME = Pattern.compile("[-A-Za-z0-9._]*");
  private static final Pattern CONTROL = Pattern.compile("[\\x00-\\x08\\x0a-\\x1f\\x7f]");
  private static final Pattern RESERVED_IN_SERVICE = Pattern.compile("[%?#\\p{Cntrl}]");
  private static final Pattern BAD_ESCAPE = Pattern.compile("%(?![0-9A-Fa-f]{2})");

  /** The kubelet parses a path as a URL, and replaces its scheme and authority. */
  private static final Pattern ORIGIN =
      Pattern.compile("(?:[A-Za-z][-+.A-Za-z0-9]*:)?//[-A-Za-z0-9._]+(?::[0-9]*)?(?=[/?#]|$)");

  private ProbeUrls() {}

  /** Whether the probe is a request over the network, as opposed to a command. */
  static boolean isRequest(Probe probe) {
    return probe.getHttpGet() != null || probe.getTcpSocket() != null || probe.getGrpc() != null;
  }

  /** Returns the port of a request, unless it has a name that its container does not declare. */
  static Optional<Integer> port(Probe probe, Container container) {
    if (probe.getGrpc() != null) {
      return Optional.ofNullable(probe.getGrpc().getPort());
    }
    IntOrString port =
        probe.getHttpGet() != null
            ? probe.getHttpGet().getPort()
            : probe.getTcpSocket() == null ? null : probe.getTcpSocket().getPort();
    if (port == null || port.getIntVal() != null) {
      return Optional.ofNullable(port).map(IntOrString::getIntVal);
    }
    return container.getPorts().stream()
        .filter(declared -> Objects.equals(declared.getName(), port.getStrVal()))
        .findFirst()
        .map(ContainerPort::getContainerPort);
  }

  /** Returns the mistake in a request that Kubernetes accepts, but that cannot be sent. */
  static Optional<String> mistake(Probe probe, Container container) {
    if (port(probe, container).isEmpty()) {
      return Optional.of("names a port that the container does not declare");
    }
    if (!HOST_NAME.matcher(host(probe)).matches() && !IpAddresses.isLiteral(host(probe))) {
      return Optional.of("has a host that is neither a name nor an IP address");
    }
    if (probe.getHttpGet() != null && text(probe.getHttpGet().getPath()).contains("\0")) {
      return Optional.of("has a NUL character in its path");
    }
    return headers(probe).stream().anyMatch(header -> CONTROL.matcher(header).find())
        ? Optional.of("has a line break or another control character in a header")
        : Optional.empty();
  }

  /**
   * Returns the URL of a request without a {@link #mistake}. An empty host means the pod's IP
   * address, for the kubelet and for the agent.
   */
  static String url(Probe probe, Container container) {
    String host = host(probe).contains(":") ? "[" + host(probe) + "]" : host(probe);
    String authority = "://" + host + ":" + port(probe, container).orElseThrow();
    HTTPGetAction http = probe.getHttpGet();
    if (http != null) {
      return scheme(http) + authority + path(text(http.getPath()));
    }
    GRPCAction grpc = probe.getGrpc();
    if (grpc == null) {
      return "tcp" + authority;
    }
    String service =
        RESERVED_IN_SERVICE
            .matcher(text(grpc.getService()))
            .replaceAll(found -> "%%%02X".formatted((int) found.group().charAt(0)));
    // The client's model does not have this field of Kubernetes 1.37 yet.
    boolean tls = "TLS".equals(grpc.getAdditionalProperties().get("mode"));
    return (tls ? "grpcs" : "grpc") + authority + (service.isEmpty() ? "" : "/" + service);
  }

  /** Returns each header as {@code NAME: VALUE}. */
  static List<String> headers(Probe probe) {
    List<HTTPHeader> headers =
        probe.getHttpGet() == null ? List.of() : probe.getHttpGet().getHttpHeaders();
    return headers.stream().map(one -> one.getName() + ": " + text(one.getValue())).toList();
  }

  private static String scheme(HTTPGetAction http) {
    if ("HTTPS".equals(http.getScheme())) {
      return "https";
    }
    // The client's model does not have this field of Kubernetes 1.37 yet.
    return "HTTP2".equals(http.getAdditionalProperties().get("protocol")) ? "h2c" : "http";
  }

  private static String path(String text) {
    Matcher origin = ORIGIN.matcher(text);
    boolean isUrl =
        !CONTROL.matcher(text).find() && !BAD_ESCAPE.matcher(text.split("\\?", -1)[0]).find();
    String path = isUrl && origin.lookingAt() ? text.substring(origin.end()) : text;
    return path.startsWith("/") ? path : "/" + path;
  }

  private static String host(Probe probe) {
    if (probe.getHttpGet() != null) {
      return text(probe.getHttpGet().getHost());
    }
    return probe.getTcpSocket() == null ? "" : text(probe.getTcpSocket().getHost());
  }

  private static String text(String optional) {
    return Objects.requireNonNullElse(optional, "");
  }
}
