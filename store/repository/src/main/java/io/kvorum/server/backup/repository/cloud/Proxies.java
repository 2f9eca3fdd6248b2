package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.MalformedURLException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLDecoder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;

/** Chooses a proxy by {@code HTTPS_PROXY}, {@code HTTP_PROXY} and {@code NO_PROXY}. */
final class Proxies extends ProxySelector {
  private static final Pattern WITH_PORT = Pattern.compile("(\\[.*]|[^:]*):([0-9]+)");

  private final Map<String, String> environment;
  private final boolean onlyHttps;

  Proxies(Map<String, String> environment) {
    this(environment, false);
  }

  private Proxies(Map<String, String> environment, boolean onlyHttps) {
    this.environment = environment;
    this.onlyHttps = onlyHttps;
  }

  /** Returns proxies that plain HTTP bypasses. */
  static Proxies forHttps(Map<String, String> environment) {
    return new Proxies(environment, true);
  }

  boolean isEmpty() {
    return variable("https_proxy").isEmpty() && variable("http_proxy").isEmpty();
  }

  @Override
  public List<Proxy> select(URI target) {
    return List.of(
        proxyFor(target)
            .map(url ->
                new Proxy(
                    Proxy.Type.HTTP, InetSocketAddress.createUnresolved(url.getHost(), port(url))))
            .orElse(Proxy.NO_PROXY));
  }

  @Override
  public void connectFailed(URI target, SocketAddress proxy, IOException failure) {
    // There is no other proxy to try, and the request reports the failure.
  }

  /** Returns the user and password of the target's proxy, if it has them. */
  Optional<UsernamePasswordCredentials> login(URI target) {
    return proxyFor(target)
        .map(URL::getUserInfo)
        .map(raw -> URLDecoder.decode(raw.replace("+", "%2B"), UTF_8).split(":", 2))
        .map(parts ->
            new UsernamePasswordCredentials(
                parts[0], (parts.length > 1 ? parts[1] : "").toCharArray()));
  }

  /**
   * Refuses a URL to which a token would travel in plain text. Whoever reads a token can use it.
   *
   * @param setting the option or variable that gave the URL
   */
  void requireConfidential(String setting, String url) {
    URI target = URI.create(url);
    String host = String.valueOf(target.getHost());
    boolean loopback =
        host.equals("localhost") || isInNetwork(host, "127.0.0.0/8") || isInNetwork(host, "::1");
    if (!target.getScheme().equals("https") && !(loopback && proxyFor(target).isEmpty())) {
      throw new IllegalArgumentException(
          setting
              + " must begin with https://, because its requests carry a token; http:// is allowed"
              + " only for a loopback address without a proxy");
    }
  }

  /** Unlike a URI, a URL knows a host with an underscore. */
  private static URL url(URI target) {
    try {
      return target.toURL();
    } catch (MalformedURLException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Optional<URL> proxyFor(URI target) {
    if (onlyHttps && !target.getScheme().equals("https")) {
      return Optional.empty();
    }
    URL url = url(target);
    boolean direct =
        Stream.of(variable("no_proxy").toLowerCase(Locale.ROOT).split("[,|\\s]+"))
            .anyMatch(entry -> !entry.isEmpty() && matches(entry, url));
    return direct ? Optional.empty() : configured(target.getScheme());
  }

  /** HTTPS falls back to {@code HTTP_PROXY}, which is all that versions before 0.4.0 read. */
  private Optional<URL> configured(String scheme) {
    String name =
        scheme.equals("https") && !variable("https_proxy").isEmpty() ? "https_proxy" : "http_proxy";
    String value = variable(name);
    if (value.isEmpty()) {
      return Optional.empty();
    }
    // The value stays out of the message, because it may contain a password.
    String invalid =
        name.toUpperCase(Locale.ROOT) + " must have the form http://[USER:PASSWORD@]HOST:PORT";
    try {
      URL url = new URI(value.contains("://") ? value : "http://" + value).toURL();
      if (!url.getProtocol().equals("http") || url.getHost().isEmpty()) {
        throw new IllegalArgumentException(invalid);
      }
      return Optional.of(url);
    } catch (URISyntaxException | MalformedURLException e) {
      throw new IllegalArgumentException(invalid);
    }
  }

  private String variable(String name) {
    String lower = environment.getOrDefault(name, "").strip();
    return lower.isEmpty()
        ? environment.getOrDefault(name.toUpperCase(Locale.ROOT), "").strip()
        : lower;
  }

  private static int port(URL url) {
    return url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
  }

  private static boolean matches(String entry, URL target) {
    Matcher withPort = WITH_PORT.matcher(entry);
    if (withPort.matches()) {
      return withPort.group(2).equals(Integer.toString(port(target)))
          && matches(withPort.group(1), target);
    }
    String host = target.getHost().toLowerCase(Locale.ROOT);
    String domain = entry.replaceFirst("^\\*?\\.", "");
    return entry.equals("*")
        || host.equals(domain)
        || host.endsWith("." + domain)
        || isInNetwork(host, entry);
  }

  private static boolean isInNetwork(String host, String network) {
    try {
      String[] parts = network.split("/", 2);
      byte[] address = InetAddress.ofLiteral(host).getAddress();
      byte[] base = InetAddress.ofLiteral(parts[0]).getAddress();
      int freeBits = parts.length == 1 ? 0 : base.length * Byte.SIZE - Integer.parseInt(parts[1]);
      return address.length == base.length
          && new BigInteger(1, address).xor(new BigInteger(1, base)).bitLength() <= freeBits;
    } catch (IllegalArgumentException notAnAddress) {
      return false;
    }
  }
}
