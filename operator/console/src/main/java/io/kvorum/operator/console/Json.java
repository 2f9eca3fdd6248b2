package io.kvorum.operator.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.HttpURLConnection;

/** Reads and writes the JSON of the console's API. */
final class Json {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private Json() {}

  /** Serializes the value without line breaks. */
  static String text(Object value) {
    try {
      return MAPPER.writeValueAsString(value);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Parses a request body.
   *
   * @throws ConsoleException if it is not a JSON object
   */
  static JsonNode object(String text) {
    try {
      JsonNode read = MAPPER.readTree(text);
      if (read != null && read.isObject()) {
        return read;
      }
    } catch (JsonProcessingException e) {
      // The error below covers this case too.
    }
    throw new ConsoleException(
        HttpURLConnection.HTTP_BAD_REQUEST, "the request must have a JSON object as its body");
  }
}
