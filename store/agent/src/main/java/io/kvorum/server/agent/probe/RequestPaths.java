package io.kvorum.server.agent.probe;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Escapes and resolves paths as Go's {@code net/url} does. {@code java.net.URI} rejects many paths
 * that the kubelet sends and follows, such as those with a space.
 */
final class RequestPaths {
  private static final Pattern BAD_ESCAPE = Pattern.compile("%(?![0-9A-Fa-f]{2})");
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");
  private static final Pattern ALREADY_ESCAPED =
      Pattern.compile("[-A-Za-z0-9._~!$&'()*+,;=:@/\\[\\]%]*");
  private static final String NEVER_ESCAPED = "-._~$&+,/:;=@";

  private RequestPaths() {}

  /** Returns the path and query that the kubelet requests for the {@code path} of a probe. */
  static String ofProbe(String text) {
    if (!isWellFormed(text)) {
      // The kubelet then takes the whole text as a literal path.
      return rooted(escape(text.getBytes(StandardCharsets.UTF_8)));
    }
    String reference = before('#', text);
    String path = before('?', reference);
    return rooted(escaped(path)) + reference.substring(path.length());
  }

  /** Whether the text has no control character, and no invalid escape outside its query. */
  static boolean isWellFormed(String text) {
    String reference = before('#', text);
    return !CONTROL.matcher(reference).find()
        && !BAD_ESCAPE.matcher(before('?', reference)).find()
        && !BAD_ESCAPE.matcher(text.substring(reference.length())).find();
  }

  /**
   * Resolves a reference without a scheme and host, by RFC 3986.
   *
   * @param base the path and query of the previous request
   * @param text a {@linkplain #isWellFormed well-formed} reference
   */
  static String resolve(String base, String text) {
    String reference = before('#', text);
    if (reference.isEmpty()) {
      return base;
    }
    String path = escaped(before('?', reference));
    String query = reference.substring(before('?', reference).length());
    String basePath = before('?', base);
    if (path.isEmpty()) {
      return withoutDotSegments(basePath) + query;
    }
    String directory =
        path.startsWith("/") ? "" : basePath.substring(0, basePath.lastIndexOf('/') + 1);
    return withoutDotSegments(directory + path) + query;
  }

  private static String withoutDotSegments(String path) {
    Deque<String> kept = new ArrayDeque<>();
    String[] segments = path.substring(1).split("/", -1);
    for (String segment : segments) {
      if (segment.equals("..")) {
        kept.pollLast();
      } else if (!segment.equals(".")) {
        kept.addLast(segment);
      }
    }
    String last = segments[segments.length - 1];
    if (last.equals(".") || last.equals("..")) {
      kept.addLast("");
    }
    return "/" + String.join("/", kept);
  }

  private static String escaped(String path) {
    return ALREADY_ESCAPED.matcher(path).matches() ? path : escape(unescape(path));
  }

  private static byte[] unescape(String path) {
    byte[] bytes = path.getBytes(StandardCharsets.UTF_8);
    ByteArrayOutputStream plain = new ByteArrayOutputStream();
    int next = 0;
    while (next < bytes.length) {
      if (bytes[next] == '%') {
        plain.write(
            HexFormat.fromHexDigit(bytes[next + 1]) * 16 + HexFormat.fromHexDigit(bytes[next + 2]));
        next += 3;
      } else {
        plain.write(bytes[next++]);
      }
    }
    return plain.toByteArray();
  }

  private static String escape(byte[] path) {
    StringBuilder text = new StringBuilder();
    for (byte each : path) {
      if (each > 0 && (Character.isLetterOrDigit(each) || NEVER_ESCAPED.indexOf(each) >= 0)) {
        text.append((char) each);
      } else {
        text.append('%').append(HexFormat.of().withUpperCase().toHexDigits(each));
      }
    }
    return text.toString();
  }

  private static String rooted(String path) {
    return path.startsWith("/") ? path : "/" + path;
  }

  private static String before(char delimiter, String text) {
    int index = text.indexOf(delimiter);
    return index < 0 ? text : text.substring(0, index);
  }
}
