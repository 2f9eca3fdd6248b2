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
 * A request to the console's API, detached from its connection.
 *
 * @param token the bearer token, or empty
 * @param path the path parameters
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

  /** Omits the token, so that it cannot reach a log. */
  @Override
  public String toString() {
    return "Ask[path=" + path + "]";
  }

  /** Returns the cluster that the path names. */
  ClusterRef cluster() {
    return new ClusterRef(path.get("namespace"), path.get("name"));
  }

  /**
   * Returns a base64url query parameter, or no bytes if it is absent.
   *
   * @throws ConsoleException if it is not valid base64url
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

  /** Like {@link #bytes}, but the parameter is required. */
  ByteString requiredBytes(String name) {
    ByteString bytes = bytes(name);
    if (bytes.isEmpty()) {
      throw badRequest("\"" + name + "\" is missing");
    }
    return bytes;
  }

  /**
   * Returns a numeric query parameter.
   *
   * @throws ConsoleException if it is not a number from 0 to {@code max}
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
      // The error below names the valid range.
    }
    throw badRequest("\"" + name + "\" must be a number from 0 to " + max);
  }

  private static ConsoleException badRequest(String message) {
    return new ConsoleException(HttpURLConnection.HTTP_BAD_REQUEST, message);
  }
}
