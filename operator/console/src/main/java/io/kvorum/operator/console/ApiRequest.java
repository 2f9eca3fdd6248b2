package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.operator.workload.Declaration.ClusterRef;
import io.vertx.core.MultiMap;
import io.vertx.ext.web.RoutingContext;
import java.net.HttpURLConnection;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;

/**
 * One request as its answer needs it, apart from the connection.
 *
 * @param token that the caller shows, empty for none
 * @param path the named parts of the path
 */
record ApiRequest(String token, Map<String, String> path, MultiMap query, String body) {
  private static final String BEARER = "Bearer ";

  static ApiRequest of(RoutingContext context) {
    String header = context.request().getHeader("Authorization");
    boolean bearer = header != null && header.regionMatches(true, 0, BEARER, 0, BEARER.length());
    return new ApiRequest(
        bearer ? header.substring(BEARER.length()).strip() : "",
        Map.copyOf(context.pathParams()),
        context.queryParams(),
        Objects.requireNonNullElse(context.body().asString(), ""));
  }

  /** Without the token. */
  @Override
  public String toString() {
    return "Ask[path=" + path + "]";
  }

  /** The cluster that it is about. */
  ClusterRef cluster() {
    return new ClusterRef(path.get("namespace"), path.get("name"));
  }

  /**
   * A key of the store; empty when it is not there.
   *
   * @throws ConsoleException when it is no base64
   */
  ByteString bytes(String name) {
    try {
      String text = query.get(name);
      return text == null
          ? ByteString.EMPTY
          : ByteString.copyFrom(Base64.getUrlDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      throw badRequest("\"" + name + "\" must be base64url");
    }
  }

  /** As {@link #bytes}, and it must be there. */
  ByteString requiredBytes(String name) {
    ByteString bytes = bytes(name);
    if (bytes.isEmpty()) {
      throw badRequest("\"" + name + "\" is missing");
    }
    return bytes;
  }

  /**
   * A number.
   *
   * @param defaultValue when it is not there
   * @throws ConsoleException when it is none from 0 to {@code most}
   */
  long number(String name, long defaultValue, long max) {
    String text = query.get(name);
    if (text == null) {
      return defaultValue;
    }
    try {
      long number = Long.parseLong(text);
      if (number >= 0 && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Said below, with the range.
    }
    throw badRequest("\"" + name + "\" must be a number from 0 to " + max);
  }

  private static ConsoleException badRequest(String message) {
    return new ConsoleException(HttpURLConnection.HTTP_BAD_REQUEST, message);
  }
}
