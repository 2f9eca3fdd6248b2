package io.kvorum.server.front;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One HTTP request.
 *
 * @param method in capitals
 * @param path decoded, without the query
 * @param query values by name; a name without a value has an empty one
 * @param headers last value by lower-case name
 * @param body at most as long as the port allows
 * @param secure whether it came over TLS
 * @param origin the connection that it came on
 * @param streamed the body if it is still arriving; {@code body} is empty then
 */
public record HttpRequest(String method, String path, Map<String, List<String>> query, Map<String, String> headers, byte[] body, boolean secure, CallOrigin origin, Optional<StreamedBody> streamed) {
  /** A request that came on no connection. */
  public HttpRequest(String method, String path, Map<String, List<String>> query, Map<String, String> headers, byte[] body, boolean secure) {
    this(method, path, query, headers, body, secure, CallOrigin.NONE, Optional.empty());
  }

  /** First value of a query parameter, or empty. */
  public String parameter(String name) {
    List<String> values = query.getOrDefault(name, List.of());
    return values.isEmpty() ? "" : values.getFirst();
  }

  /** A header's value, or empty. */
  public String header(String name) {
    return headers.getOrDefault(name, "");
  }
}
