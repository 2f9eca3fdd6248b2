package io.kvorum.operator.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.vertx.core.MultiMap;
import io.vertx.ext.web.RoutingContext;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A request to the console's API, detached from its connection.
 *
 * @param token the bearer token, or empty
 * @param storeHeader the header with the token of a store user, or empty
 * @param path the path parameters
 */
record ApiRequest(
    String token, String storeHeader, Map<String, String> path, MultiMap query, String body) {
  private static final String BEARER = "Bearer ";

  static ApiRequest of(RoutingContext context) {
    String header = context.request().getHeader("Authorization");
    boolean bearer = header != null && header.regionMatches(true, 0, BEARER, 0, BEARER.length());
    return new ApiRequest(
        bearer ? header.substring(BEARER.length()).strip() : "",
        Objects.requireNonNullElse(context.request().getHeader("Kvorum-Store-Token"), ""),
        Map.copyOf(context.pathParams()),
        context.queryParams(),
        Objects.requireNonNullElse(context.body().asString(), ""));
  }

  /** Omits the tokens and the body, so that they cannot reach a log. */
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
      throw ConsoleException.badRequest("\"" + name + "\" must be base64url");
    }
  }

  /** Returns the token that the store gave to the caller, if the caller has logged in there. */
  Optional<String> storeToken() {
    if (!storeHeader.matches("[A-Za-z0-9._=-]*")) {
      throw ConsoleException.badRequest("the header Kvorum-Store-Token is not a token");
    }
    return storeHeader.isEmpty() ? Optional.empty() : Optional.of(storeHeader);
  }

  JsonNode json() {
    return Json.object(body);
  }

  /** Returns a query parameter, or the empty string if it is absent. */
  String text(String name) {
    return Objects.requireNonNullElse(query.get(name), "");
  }

  /** Returns the query parameter {@code limit}, raised to 1. */
  int limit(int defaultValue, int max) {
    return (int) Math.max(1, number("limit", defaultValue, max));
  }

  /** Parses the id of a lease or a member. */
  static long id(String name, String text) {
    if (!text.matches("[0-9a-fA-F]{1,16}")) {
      throw ConsoleException.badRequest("\"" + name + "\" must be a hexadecimal id");
    }
    return Long.parseUnsignedLong(text, 16);
  }

  /** Like {@link #bytes}, but the parameter is required. */
  ByteString requiredBytes(String name) {
    ByteString bytes = bytes(name);
    if (bytes.isEmpty()) {
      throw ConsoleException.badRequest("\"" + name + "\" is missing");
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
    throw ConsoleException.badRequest("\"" + name + "\" must be a number from 0 to " + max);
  }
}
