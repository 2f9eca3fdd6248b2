package io.kvorum.server.agent.probe;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL of one request of an HTTP probe.
 *
 * @param authority the host, and the port if the URL names one
 * @param resource the escaped path and the query
 */
record HttpUrl(String scheme, String authority, String resource) {
  private static final int PORT_MAX = 65_535;
  private static final Pattern REFERENCE =
      Pattern.compile(
          "(?:([A-Za-z][-+.A-Za-z0-9]*):)?(?://(?:[^/?#]*@)?([^/?#]*))?(.*)", Pattern.DOTALL);
  private static final Pattern AUTHORITY =
      Pattern.compile("(\\[[^]]*]|[^\\[:\\s\\\\^`{|}]*)(?::([0-9]*))?");

  static HttpUrl of(ProbeTarget target) {
    String scheme = target.protocol() == ProbeTarget.Protocol.HTTPS ? "https" : "http";
    return new HttpUrl(scheme, target.authority(), target.resource());
  }

  /** Whether the value of a {@code Location} header names a scheme. */
  static boolean isAbsolute(String location) {
    return parts(location).group(1) != null;
  }

  /** Returns the URL that a {@code Location} header of this URL's response refers to. */
  HttpUrl resolve(String location) throws ProbeException {
    Matcher parts = parts(location);
    String otherScheme = parts.group(1);
    String otherAuthority = parts.group(2) == null ? "" : parts.group(2);
    String rest = parts.group(3);
    boolean relative = otherScheme == null && otherAuthority.isEmpty();
    if (!RequestPaths.isWellFormed(rest)
        || !AUTHORITY.matcher(otherAuthority).matches()
        || (relative && rest.split("[/?#]", -1)[0].contains(":"))) {
      throw new ProbeException("the Location header of a redirect is not a URL");
    }
    return relative
        ? new HttpUrl(scheme, authority, RequestPaths.resolve(resource, rest))
        : new HttpUrl(
            otherScheme == null ? scheme : otherScheme.toLowerCase(Locale.ROOT),
            otherAuthority,
            RequestPaths.resolve("/", rest));
  }

  private static Matcher parts(String location) {
    Matcher parts = REFERENCE.matcher(location);
    if (!parts.matches()) {
      throw new AssertionError("every part of the pattern is optional");
    }
    return parts;
  }

  boolean isSecure() {
    return scheme.equals("https");
  }

  /** Returns the host without brackets. */
  String host() {
    return ProbeTarget.withoutBrackets(authority.replaceFirst(":[0-9]*$", ""));
  }

  int port() throws ProbeException {
    Matcher parts = AUTHORITY.matcher(authority);
    String digits = parts.matches() && parts.group(2) != null ? parts.group(2) : "";
    if (!(isSecure() || scheme.equals("http"))) {
      throw new ProbeException("a redirect leads to a URL that is neither http nor https");
    }
    if (digits.isEmpty()) {
      return isSecure() ? 443 : 80;
    }
    if (digits.length() > 5 || Integer.parseInt(digits) > PORT_MAX) {
      throw new ProbeException("a redirect leads to an invalid port");
    }
    return Integer.parseInt(digits);
  }

  @Override
  public String toString() {
    return scheme + "://" + authority + resource;
  }
}
