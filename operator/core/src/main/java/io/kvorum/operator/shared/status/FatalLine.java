package io.kvorum.operator.shared.status;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Optional;

/** Finds the cause in the end of a member's log, so that a condition need not quote all of it. */
public final class FatalLine {
  private static final ObjectMapper JSON = new ObjectMapper();

  private FatalLine() {}

  /** Returns "message: error" of the last JSON line of level fatal, if there is one. */
  public static Optional<String> in(String log) {
    return log.lines().toList().reversed().stream()
        .flatMap(line -> cause(line).stream())
        .findFirst();
  }

  /** Returns "message: error" if this line is a JSON entry of level fatal. */
  public static Optional<String> cause(String line) {
    try {
      JsonNode entry = JSON.readTree(line);
      if (!entry.path("level").asText().equals("fatal")) {
        return Optional.empty();
      }
      String error = entry.path("error").asText();
      return Optional.of(entry.path("msg").asText() + (error.isEmpty() ? "" : ": " + error));
    } catch (JsonProcessingException notJson) {
      return Optional.empty();
    }
  }
}
