package io.kvorum.client;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.kvorum.client.x509.HostNames;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The client endpoint of a member.
 *
 * @param text the endpoint as the user wrote it
 * @param authority HOST:PORT, with an IPv6 address in brackets; for a Unix socket, {@code
 *     unix:PATH} or {@code unix:///PATH}
 * @param secure whether connections use TLS
 */
public record Address(String text, String authority, boolean secure) {
  private static final String SOCKET = "unix:";

  /** As in etcd, the path after {@code //} may be relative. */
  private static final Pattern SOCKET_FORM =
      Pattern.compile("(?<scheme>unixs?):(?://)?(?<path>\\S+)");

  private static final int PORT_MAX = 65_535;
  private static final Pattern FORM =
      Pattern.compile(
          "(?:(?<scheme>https?)://)?"
              + "(?<authority>(?:\\[[0-9a-fA-F:.]+(?:%[^\\]/]+)?]|[^\\[\\]:/@?#\\s]+)"
              + "(?::(?<port>\\d{1,5}))?)/?");

  /**
   * Parses {@code HOST:PORT}, {@code http://HOST:PORT}, {@code https://HOST:PORT}, {@code
   * unix:///PATH} or, with TLS, {@code unixs:///PATH}. If there is a scheme, only the scheme
   * decides whether TLS is used.
   *
   * @param secureByDefault whether to use TLS if there is no scheme
   * @throws IllegalArgumentException if the text has none of these forms
   */
  public static Address parse(String text, boolean secureByDefault) {
    return parse(text, secureByDefault, true);
  }

  /**
   * As {@link #parse(String, boolean)}. Without a port, gRPC uses 443 for TLS and 80 for plaintext.
   */
  public static Address parse(String given, boolean secureByDefault, boolean needsPort) {
    String text = given.strip();
    Matcher socket = SOCKET_FORM.matcher(text);
    if (socket.matches()) {
      String path = socket.group("path");
      String target = (path.startsWith("/") ? SOCKET + "//" : SOCKET) + path;
      return new Address(text, target, socket.group("scheme").equals("unixs"));
    }
    // As in Go, a missing host means this machine.
    Matcher form = FORM.matcher(text.startsWith(":") ? "localhost" + text : text);
    if (!form.matches() || !isPort(form.group("port"), needsPort)) {
      throw new IllegalArgumentException(
          "not an endpoint (http://HOST:PORT, https://HOST:PORT or unix:///PATH): "
              + Redaction.url(text));
    }
    String scheme = form.group("scheme");
    boolean secure = scheme == null ? secureByDefault : scheme.equals("https");
    return new Address(text, form.group("authority"), secure);
  }

  private static boolean isPort(String digits, boolean needed) {
    if (digits == null) {
      return !needed;
    }
    int port = Integer.parseInt(digits);
    return port > 0 && port <= PORT_MAX;
  }

  /** Whether this is a Unix socket, whose connections cannot fail silently. */
  public boolean isSocket() {
    return authority.startsWith(SOCKET);
  }

  /**
   * Returns the name that the server's certificate must have for a Unix socket with TLS: the file
   * name up to the first colon, as in etcd's clients. Returns empty for all other endpoints.
   */
  public Optional<String> serverName() {
    String file = authority.substring(authority.lastIndexOf('/') + 1).replaceFirst("^unix:", "");
    return isSocket() && secure ? Optional.of(file.replaceFirst(":.*", "")) : Optional.empty();
  }

  /** Returns the gRPC target. */
  public String target() {
    // A URI path cannot contain brackets.
    return isSocket()
        ? authority
        : "dns:///" + authority.replace("%", "%25").replace("[", "%5B").replace("]", "%5D");
  }

  /**
   * Returns a channel builder, on which the caller sets its own limits.
   *
   * @throws IOException if a file of {@code tls} cannot be used
   */
  public ManagedChannelBuilder<?> connect(Tls tls) throws IOException {
    return connect(secure ? tls.credentials() : InsecureChannelCredentials.create());
  }

  /**
   * Returns a channel builder with the caller's TLS credentials, which are used only if this
   * address is secure.
   */
  public ManagedChannelBuilder<?> connect(ChannelCredentials tls) {
    ManagedChannelBuilder<?> builder =
        Grpc.newChannelBuilder(target(), secure ? tls : InsecureChannelCredentials.create());
    serverName().ifPresent(builder::overrideAuthority);
    return withResolver(builder);
  }

  /** Lets a builder for {@link #target()} resolve every host name that etcd accepts. */
  // The replacement of nameResolverFactory is a registry for the whole process.
  @SuppressWarnings("deprecation")
  public <B extends ManagedChannelBuilder<?>> B withResolver(B builder) {
    if (!isSocket() && HostNames.isRejectedByJava(HostNames.withoutPort(authority))) {
      builder.nameResolverFactory(HostResolver.factory(authority));
    }
    return builder;
  }

  /** Returns the endpoint as the user wrote it. */
  @Override
  public String toString() {
    return text;
  }
}
