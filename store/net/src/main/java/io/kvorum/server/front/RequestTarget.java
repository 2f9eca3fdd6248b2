package io.kvorum.server.front;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The target of an HTTP request, as etcd reads it.
 *
 * @param host the host of an absolute URL, which replaces the Host header; otherwise empty
 * @param path the decoded path
 * @param query the decoded values of each parameter
 */
record RequestTarget(String host, String path, Map<String, List<String>> query) {
  /** Further parameters are ignored. */
  private static final int PARAMETERS_MAX = 1_024;

  private static final Pattern SCHEME_AND_HOST =
      Pattern.compile("https?://(?:[^/?@]*+@)?([^/?]*+)", Pattern.CASE_INSENSITIVE);

  /**
   * Parses a path or an absolute URL.
   *
   * @throws IllegalArgumentException if the path has an invalid escape
   */
  static RequestTarget parse(String target) {
    Matcher absolute = SCHEME_AND_HOST.matcher(target);
    boolean isAbsolute = absolute.lookingAt();
    QueryStringDecoder rest =
        new QueryStringDecoder(isAbsolute ? target.substring(absolute.end()) : target);
    return new RequestTarget(
        isAbsolute ? absolute.group(1) : "", rest.path(), parameters(rest.rawQuery()));
  }

  /** Leaves out each parameter that has a semicolon or an invalid escape, and keeps the others. */
  private static Map<String, List<String>> parameters(String query) {
    Map<String, List<String>> parameters = new LinkedHashMap<>();
    String[] pairs = query.split("&", PARAMETERS_MAX + 1);
    for (int i = 0; i < Math.min(pairs.length, PARAMETERS_MAX); i++) {
      if (pairs[i].isEmpty() || pairs[i].contains(";")) {
        continue;
      }
      String[] pair = pairs[i].split("=", 2);
      try {
        String name = QueryStringDecoder.decodeComponent(pair[0]);
        String value = pair.length == 1 ? "" : QueryStringDecoder.decodeComponent(pair[1]);
        parameters.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
      } catch (IllegalArgumentException _) {
        // A probe with a stray percent sign in its query still gets its response.
      }
    }
    return parameters;
  }
}
