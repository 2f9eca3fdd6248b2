package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A request under construction. Its parameters and headers are sorted, as signatures need them. */
final class RestRequest {
  final String method;
  final String url;
  final Map<String, String> parameters = new TreeMap<>();
  final Map<String, String> headers = new TreeMap<>();
  byte[] body = new byte[0];

  RestRequest(String method, String url) {
    this.method = method;
    this.url = url;
  }

  /** Sets a parameter of the query, unless the value is empty. */
  RestRequest parameter(String name, String value) {
    if (!value.isEmpty()) {
      parameters.put(name, value);
    }
    return this;
  }

  /** Sets the parameters of an encoded query. */
  RestRequest query(String encoded) {
    for (String pair : encoded.split("&", -1)) {
      String[] parts = pair.split("=", 2);
      parameter(
          parts[0],
          parts.length == 1 ? "" : URLDecoder.decode(parts[1].replace("+", "%2B"), UTF_8));
    }
    return this;
  }

  RestRequest header(String name, String value) {
    headers.put(name.toLowerCase(Locale.ROOT), value);
    return this;
  }

  RestRequest body(String type, byte[] bytes) {
    body = bytes;
    return header("Content-Type", type);
  }

  URI uri() {
    return URI.create(parameters.isEmpty() ? url : url + "?" + form(parameters));
  }

  static String form(Map<String, String> values) {
    return values.entrySet().stream()
        .map(value -> encode(value.getKey()) + "=" + encode(value.getValue()))
        .collect(Collectors.joining("&"));
  }

  static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  /** Checks a URL that the user gave, and returns it without a final slash. */
  static String baseUrl(String setting, String url) {
    if (!url.matches("https?://([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:]+])(:[0-9]{1,5})?(/[\\w./-]*)?")) {
      throw new IllegalArgumentException(
          setting
              + " must give a URL such as https://host:port/path, without a user, a query or an"
              + " underscore in the host");
    }
    return url.replaceFirst("/+$", "");
  }
}
