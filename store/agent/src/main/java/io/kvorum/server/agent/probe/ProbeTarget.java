package io.kvorum.server.agent.probe;

import io.kvorum.client.Redaction;
import java.net.InetAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a probe connects to.
 *
 * @param host a host name, or an IP address without brackets
 * @param resource the path and query of an HTTP request, or the name of a gRPC service
 */
public record ProbeTarget(Protocol protocol, String host, int port, String resource) {
  private static final int PORT_MAX = 65_535;
  private static final Pattern URL =
      Pattern.compile(
          "([a-z0-9]+)://(\\[[0-9A-Fa-f:.]+]|[-A-Za-z0-9._]*):([0-9]{1,5})([/?#].*)?",
          Pattern.DOTALL);

  /** The scheme of a probe's URL. */
  public enum Protocol {
    HTTP,
    HTTPS,
    /** HTTP/2 without TLS. */
    H2C,
    TCP,
    GRPC,
    /** gRPC with TLS. */
    GRPCS;

    /** Whether the probe is an HTTP GET. */
    public boolean isHttp() {
      return this == HTTP || this == HTTPS || this == H2C;
    }

    String scheme() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Parses the value of a flag. The path may be any text that a pod's probe can have.
   *
   * @param flag the flag's name, for the error message
   * @param defaultHost the host of a URL that has none, such as {@code http://:8080/ready}
   * @return empty for {@code none}
   * @throws IllegalArgumentException if the text is not a probe's URL
   */
  public static Optional<ProbeTarget> parse(String flag, String text, String defaultHost) {
    if (text.equals("none")) {
      return Optional.empty();
    }
    Matcher url = URL.matcher(text);
    if (!url.matches()) {
      throw malformed(flag, text);
    }
    Protocol protocol =
        Arrays.stream(Protocol.values())
            .filter(candidate -> candidate.scheme().equals(url.group(1)))
            .findFirst()
            .orElseThrow(() -> malformed(flag, text));
    String host = withoutBrackets(url.group(2).isEmpty() ? defaultHost : url.group(2));
    int port = Integer.parseInt(url.group(3));
    String rest = url.group(4) == null ? "" : url.group(4);
    if (port < 1
        || port > PORT_MAX
        || (url.group(2).startsWith("[") && literal(host).isEmpty())
        || (protocol == Protocol.TCP && !rest.isEmpty() && !rest.equals("/"))) {
      throw malformed(flag, text);
    }
    try {
      return Optional.of(new ProbeTarget(protocol, host, port, resource(protocol, rest)));
    } catch (IllegalArgumentException badEscape) {
      throw malformed(flag, text);
    }
  }

  private static String resource(Protocol protocol, String rest) {
    return switch (protocol) {
      case HTTP, HTTPS, H2C -> RequestPaths.ofProbe(rest);
      case TCP -> "";
      case GRPC, GRPCS -> {
        String path = rest.replaceFirst("(?s)[?#].*", "").replaceFirst("^/", "");
        yield URLDecoder.decode(path.replace("+", "%2B"), StandardCharsets.UTF_8);
      }
    };
  }

  private static IllegalArgumentException malformed(String flag, String text) {
    return new IllegalArgumentException(
        flag
            + "="
            + Redaction.url(text)
            + " must be http://HOST:PORT/PATH (or https, h2c), tcp://HOST:PORT,"
            + " grpc://HOST:PORT[/SERVICE] (or grpcs), or none");
  }

  /** Returns the address if the host, with or without brackets, is not a name. */
  public static Optional<InetAddress> literal(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(withoutBrackets(host)));
    } catch (IllegalArgumentException name) {
      return Optional.empty();
    }
  }

  static String withoutBrackets(String host) {
    return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
  }

  boolean isOnLoopback() {
    return host.equals("localhost")
        || literal(host).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  ProbeTarget withHost(String other) {
    return new ProbeTarget(protocol, withoutBrackets(other), port, resource);
  }

  /** Returns HOST:PORT, with an IPv6 address in brackets. */
  String authority() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  @Override
  public String toString() {
    String separator = protocol.isHttp() || resource.isEmpty() ? "" : "/";
    return protocol.scheme() + "://" + authority() + separator + resource;
  }
}
