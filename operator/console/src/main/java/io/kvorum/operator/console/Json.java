package io.kvorum.operator.console;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.StringWriter;
import java.net.HttpURLConnection;
import java.util.Optional;

/** Reads and writes the JSON of the console's API. */
final class Json {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  /** Indentation multiplies the size of deeply nested JSON. */
  private static final int INDENTED_CHARS_MAX = 2 << 20;

  private Json() {}

  /** Serializes the value without line breaks. */
  static String text(Object value) {
    try {
      return MAPPER.writeValueAsString(value);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Puts each element of an object or array on its own line, without changing any number. */
  static Optional<String> indented(String text) {
    if (!text.startsWith("{") && !text.startsWith("[")) {
      return Optional.empty();
    }
    StringWriter out = new StringWriter();
    try (JsonParser parser = MAPPER.createParser(text);
        JsonGenerator generator = MAPPER.createGenerator(out)) {
      DefaultIndenter lines = new DefaultIndenter("  ", "\n");
      generator.setPrettyPrinter(
          new DefaultPrettyPrinter(
                  Separators.createDefaultInstance()
                      .withObjectFieldValueSpacing(Separators.Spacing.AFTER))
              .withObjectIndenter(lines)
              .withArrayIndenter(lines));
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (out.getBuffer().length() > INDENTED_CHARS_MAX) {
          return Optional.empty();
        } else if (token.isNumeric()) {
          generator.writeNumber(parser.getText());
        } else {
          generator.copyCurrentEvent(parser);
        }
      }
    } catch (IOException notJson) {
      return Optional.empty();
    }
    return Optional.of(out.toString());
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
