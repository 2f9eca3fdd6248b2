package io.kvorum.server.agent.probe;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The headers of an HTTP probe. Their values may be secrets, so neither {@link #toString} nor an
 * error message contains one.
 */
public final class ProbeHeaders {
  /** No headers besides the defaults. */
  public static final ProbeHeaders NONE = new ProbeHeaders(Collections.emptyMap());

  /** Applications recognize probes by this prefix, for example to skip a login or a redirect. */
  static final String USER_AGENT = "kube-probe/1.37";

  private static final Pattern HEADER =
      Pattern.compile("([-A-Za-z0-9!#$%&'*+.^_`|~]+):[ \\t]*+([^\\x00-\\x08\\x0a-\\x1f\\x7f]*)");
  private static final Pattern WORD_START = Pattern.compile("(?<=^|-)[a-z]");

  /** Go's HTTP client does not copy these from a request's headers. */
  private static final Set<String> NOT_COPIED =
      Set.of("Host", "User-Agent", "Content-Length", "Transfer-Encoding", "Trailer");

  private final Map<String, List<String>> values;

  private ProbeHeaders(Map<String, List<String>> values) {
    this.values = values;
  }

  /**
   * Parses the values of a repeatable flag, each of which is {@code NAME: VALUE}.
   *
   * @throws IllegalArgumentException if one is malformed
   */
  public static ProbeHeaders parse(String flag, List<String> headers) {
    Map<String, List<String>> values = new TreeMap<>();
    for (int index = 0; index < headers.size(); index++) {
      Matcher header = HEADER.matcher(headers.get(index));
      if (!header.matches()) {
        throw new IllegalArgumentException(
            flag + " number " + (index + 1) + " must be NAME: VALUE, without control characters");
      }
      String name =
          WORD_START
              .matcher(header.group(1).toLowerCase(Locale.ROOT))
              .replaceAll(letter -> letter.group().toUpperCase(Locale.ROOT));
      values.computeIfAbsent(name, _ -> new ArrayList<>()).add(header.group(2).trim());
    }
    return new ProbeHeaders(values);
  }

  /** Returns the first value of a header, unless it is empty. */
  Optional<String> first(String name) {
    return values.getOrDefault(name, List.of()).stream()
        .findFirst()
        .filter(value -> !value.isEmpty());
  }

  /**
   * Returns the headers of one request. {@code User-Agent} and {@code Accept} have defaults, which
   * an empty value removes.
   */
  HttpHeaders forRequest(String host) {
    HttpHeaders headers = new DefaultHttpHeaders().add("Host", utf8(host));
    if (!values.containsKey("User-Agent")) {
      headers.add("User-Agent", USER_AGENT);
    }
    first("User-Agent").ifPresent(agent -> headers.add("User-Agent", utf8(agent)));
    values.forEach((name, all) -> {
      if (!NOT_COPIED.contains(name)) {
        all.forEach(value -> headers.add(name, utf8(value)));
      }
    });
    if (!values.containsKey("Accept")) {
      headers.add("Accept", "*/*");
    } else if (first("Accept").isEmpty()) {
      headers.remove("Accept");
    }
    return headers;
  }

  private static AsciiString utf8(String value) {
    return new AsciiString(value.getBytes(StandardCharsets.UTF_8), false);
  }

  /** Returns only the names. */
  @Override
  public String toString() {
    return values.keySet().toString();
  }
}
