package io.kvorum.client.x509;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.StandardConstants;

/**
 * Host names by the rules of Go, and so of etcd. They allow names that {@link URI} and the JDK's
 * TLS reject, such as {@code app_etcd_1} of Docker Compose and {@code etcd.1} of Swarm.
 */
public final class HostNames {
  private static final Pattern NAME =
      Pattern.compile("(?![\\d.]*$)\\w[\\w-]*+(?:\\.\\w[\\w-]*+)*+\\.?");
  private static final Pattern WITH_PORT = Pattern.compile("([^:]+):\\d+");

  private HostNames() {}

  /** Whether the host is a valid DNS name that {@link URI} does not take for one. */
  public static boolean isRejectedByJava(String host) {
    try {
      return NAME.matcher(host).matches() && new URI("//" + host).getHost() == null;
    } catch (URISyntaxException rejected) {
      return true;
    }
  }

  /**
   * Removes the port from NAME:PORT, and returns any other text unchanged. If Java rejects a name,
   * gRPC passes it to TLS in that form.
   */
  public static String withoutPort(String authority) {
    Matcher parts = WITH_PORT.matcher(authority);
    return parts.matches() ? parts.group(1) : authority;
  }

  /**
   * Whether one of a certificate's DNS names covers the host. Case and a final dot of the host do
   * not matter. A name with a final dot covers only a host with one. A wildcard stands for exactly
   * one label, the leftmost.
   */
  public static boolean matches(List<String> certificateNames, String host) {
    String wanted = withoutFinalDot(host).toLowerCase(Locale.ROOT);
    int dot = wanted.indexOf('.');
    String wildcard = dot > 0 ? "*" + wanted.substring(dot) : wanted;
    return certificateNames.stream()
        .map(name -> name.toLowerCase(Locale.ROOT))
        .anyMatch(
            name -> name.equals(wanted) || name.equals(wildcard) || name.equalsIgnoreCase(host));
  }

  /** Makes a client send the host as SNI, unless it is an IP address. */
  public static void indicate(SSLParameters parameters, String host) {
    if (NAME.matcher(host).matches()) {
      byte[] name = withoutFinalDot(host).getBytes(StandardCharsets.US_ASCII);
      // Unlike SNIHostName, its base class does not validate the name.
      parameters.setServerNames(
          List.of(new SNIServerName(StandardConstants.SNI_HOST_NAME, name) {}));
    }
  }

  private static String withoutFinalDot(String host) {
    return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
  }
}
