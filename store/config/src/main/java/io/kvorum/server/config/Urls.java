package io.kvorum.server.config;

import io.kvorum.client.Redaction;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;

/** URLs of members: a scheme, a host and a port, nothing else; or the path of a Unix socket. */
public final class Urls {
  private static final int ESCAPE_CHARS = 3;

  private Urls() {}

  /**
   * Comma-separated URLs, sorted and without duplicates.
   *
   * @throws IllegalArgumentException with etcd's text
   */
  public static List<String> parse(String text) {
    TreeSet<String> urls = new TreeSet<>();
    try {
      for (String part : text.split(",", -1)) {
        urls.add(one(part.strip()));
      }
    } catch (IllegalArgumentException malformed) {
      // etcd's text would repeat the password.
      throw Redaction.hasCredentials(text) ? new IllegalArgumentException(Redaction.NO_CREDENTIALS) : malformed;
    }
    return List.copyOf(urls);
  }

  private static String one(String written) {
    // Go puts the scheme in lower case, and escapes the spaces of a path.
    int end = Math.max(0, written.indexOf(':'));
    String lower = written.substring(0, end).toLowerCase(Locale.ROOT) + written.substring(end);
    String url = lower.matches("unixs?:/.*") ? lower.replace(" ", "%20") : lower;
    URI uri;
    try {
      uri = new URI(url);
    } catch (URISyntaxException e) {
      boolean escape = e.getIndex() >= 0 && url.startsWith("%", e.getIndex());
      String reason = escape ? "invalid URL escape " + GoSyntax.quote(url.substring(e.getIndex(), Math.min(url.length(), e.getIndex() + ESCAPE_CHARS))) : e.getReason();
      throw new IllegalArgumentException("parse " + GoSyntax.quote(url) + ": " + reason);
    }
    String scheme = uri.getScheme() == null ? "" : uri.getScheme();
    switch (scheme) {
      case "http", "https" -> {
        String authority = uri.getRawAuthority() == null ? "" : uri.getRawAuthority();
        String port = authority.substring(Math.max(authority.lastIndexOf('@'), authority.lastIndexOf(']')) + 1);
        port = port.indexOf(':') < 0 ? "" : port.substring(port.indexOf(':'));
        if (!port.isEmpty() && !port.substring(1).chars().allMatch(c -> c >= '0' && c <= '9')) {
          throw new IllegalArgumentException("parse " + GoSyntax.quote(url) + ": invalid port " + GoSyntax.quote(port) + " after host");
        }
        int colon = authority.lastIndexOf(':');
        boolean bareIp6 = colon >= 0 && authority.indexOf(':') != colon && !authority.contains("]");
        if (colon < 0 || bareIp6 || authority.endsWith("]")) {
          throw new IllegalArgumentException("URL address does not have the form \"host:port\": " + url);
        }
        if (uri.getRawPath() != null && !uri.getRawPath().isEmpty()) {
          throw new IllegalArgumentException("URL must not contain a path: " + url);
        }
      }
      case "unix", "unixs" -> {
        // The address is a path.
      }
      default -> throw new IllegalArgumentException("URL scheme must be http, https, unix, or unixs: " + url);
    }
    return url;
  }

  public static String scheme(String url) {
    return url.substring(0, url.indexOf(':'));
  }

  public static boolean isUnix(String url) {
    return url.startsWith("unix");
  }

  /** Whether connections are to be encrypted. */
  public static boolean isTls(String url) {
    return scheme(url).equals("https") || scheme(url).equals("unixs");
  }

  /** Host of an http URL, without the brackets of an IPv6 address; empty for a Unix socket. */
  public static String host(String url) {
    if (isUnix(url)) {
      return "";
    }
    String authority = url.substring(url.indexOf("://") + 3);
    String host = authority.substring(0, authority.lastIndexOf(':'));
    return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
  }

  /** Port of an http URL, -1 when it is not a number in range. */
  public static int port(String url) {
    try {
      int port = Integer.parseInt(url.substring(url.lastIndexOf(':') + 1));
      return port >= 0 && port <= 65_535 ? port : -1;
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  /** The file of a Unix socket: all behind {@code unix://}, or {@code unix:}. A relative path begins where the process was started, as in etcd. */
  public static String socketPath(String url) {
    String rest = url.substring(url.indexOf(':') + 1);
    String path = rest.startsWith("//") ? rest.substring(2) : rest;
    return path.indexOf('%') < 0 ? path : URLDecoder.decode(path.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  /** The name that a certificate must have for connections to a Unix socket: the file's name up to a colon, as for etcd's clients. */
  public static String socketName(String path) {
    String file = path.substring(path.lastIndexOf('/') + 1);
    return file.contains(":") ? file.substring(0, file.indexOf(':')) : file;
  }

  /** The same address with the other kind of connections: encrypted for plain, plain for encrypted. */
  public static String counterpart(String url) {
    String scheme = scheme(url);
    return (scheme.endsWith("s") ? scheme.substring(0, scheme.length() - 1) : scheme + "s") + url.substring(scheme.length());
  }

  /** The address to bind; resolves {@code localhost}, nothing else. */
  public static SocketAddress bindAddress(String url) {
    return isUnix(url) ? UnixDomainSocketAddress.of(socketPath(url)) : new InetSocketAddress(host(url), port(url));
  }

  /** A listening URL as the log shows its address. */
  public static String address(String url) {
    return isUnix(url) ? socketPath(url) : host(url) + ":" + port(url);
  }

  /** Whether the host is an IP address, without asking a name server. */
  static boolean isIp(String host) {
    if (host.indexOf(':') >= 0) {
      return host.chars().allMatch(c -> Character.digit(c, 16) >= 0 || c == ':' || c == '.' || c == '%');
    }
    String[] parts = host.split("\\.", -1);
    if (parts.length != 4) {
      return false;
    }
    for (String part : parts) {
      if (part.isEmpty() || part.length() > 3 || part.length() > 1 && part.startsWith("0") || !part.chars().allMatch(Character::isDigit) || Integer.parseInt(part) > 255) {
        return false;
      }
    }
    return true;
  }

  /** Returns the text to append to an error about an initial cluster if an entry lacks its name or its URL, or else the empty string. */
  public static String clusterHint(String text) {
    for (String entry : text.split(",")) {
      if (!entry.matches("[^=]*=[^=]+")) {
        return " (each entry of --initial-cluster must have the form NAME=URL, with no ',' or '=' in NAME, but one is " + GoSyntax.quote(entry) + ")";
      }
    }
    return "";
  }

  /** {@code name=url,name=url2,other=url3} as names in order with their URLs. */
  static java.util.SortedMap<String, List<String>> cluster(String text) {
    java.util.SortedMap<String, List<String>> members = new java.util.TreeMap<>();
    for (String part : text.split(",")) {
      // Loops in templates leave empty entries, which etcd skips.
      if (part.isBlank() && !text.isBlank()) {
        continue;
      }
      int equals = part.indexOf('=');
      String name = equals < 0 ? part : part.substring(0, equals);
      members.computeIfAbsent(name.strip(), any -> new ArrayList<>()).add(equals < 0 ? "" : part.substring(equals + 1));
    }
    members.replaceAll((name, urls) -> parse(String.join(",", urls)));
    return members;
  }
}
