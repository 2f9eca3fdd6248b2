package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.HttpResponse;

/**
 * A complete response. Its failures omit the server's message, which may repeat secrets.
 *
 * @param action what the request was for, as the beginning of a message
 */
@SuppressWarnings("ArrayRecordComponent") // A copy would double a download, and nothing compares.
record RestResponse(String action, HttpResponse head, byte[] body) {
  /** A page has at most 1,000 objects, whose names have at most 1 KiB. */
  private static final int JSON_BYTES_MAX = 2 << 20;

  int status() {
    return head.getCode();
  }

  boolean isSuccess() {
    return status() / 100 == 2;
  }

  /** No object of a repository has this type, but the login page of a proxy has. */
  static boolean isWebPage(String contentType) {
    return contentType.toLowerCase(Locale.ROOT).startsWith("text/html");
  }

  /** Returns this response to a request for an object, unless a web page stands in for it. */
  RestResponse requireObject() throws BackupException {
    if (isSuccess() && isWebPage(header("Content-Type"))) {
      throw failure("with a web page; check the endpoint and any proxy");
    }
    return this;
  }

  /** Returns a header, or the empty string. */
  String header(String name) {
    return head.containsHeader(name) ? head.getFirstHeader(name).getValue() : "";
  }

  String text() {
    return new String(body(), UTF_8);
  }

  /** Returns the first group of the pattern in the body, or the empty string. */
  String find(Pattern pattern) {
    Matcher matcher = pattern.matcher(text());
    return matcher.find() ? matcher.group(1) : "";
  }

  <T> T json(Function<JsonObject, T> reader) throws BackupException {
    if (body().length > JSON_BYTES_MAX) {
      throw failure(
          "with a response larger than the limit of "
              + (JSON_BYTES_MAX >> 20)
              + " MiB; check the endpoint and any proxy");
    }
    return parse(() -> reader.apply(JsonParser.parseString(text()).getAsJsonObject()));
  }

  /** Runs a parser that throws an unchecked exception if something is missing or malformed. */
  <T> T parse(Supplier<T> parser) throws BackupException {
    try {
      return parser.get();
    } catch (RuntimeException malformed) {
      throw failure("with an unexpected response; check the endpoint and any proxy");
    }
  }

  String describe(String detail) {
    return (action + ": " + status() + " " + detail).strip();
  }

  BackupException failure(String detail) {
    return new BackupException(Reason.DESTINATION_UNAVAILABLE, describe(detail));
  }
}
