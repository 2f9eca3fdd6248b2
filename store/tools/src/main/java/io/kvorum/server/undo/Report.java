package io.kvorum.server.undo;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.kvorum.server.cli.Printer;
import java.io.IOException;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Prints what happens to each key, as lines of text or of JSON, and counts the keys. */
final class Report {
  enum Action {
    CREATE,
    CHANGE,
    DELETE,
    LEASED,
    CONFLICT,
    OVERSIZED,
    EXISTS,
    UNSAFE,
    CANCEL,
    REPLACE,
    REPLACED,
    LOST,
    REMOVED
  }

  /** Whether the plan changes objects of Kubernetes, and whether one of them was being deleted. */
  boolean hasObjects;

  boolean hasDeleting;

  private final Printer printer;
  final Differences differences;
  private final JsonObject summary = new JsonObject();

  Report(Printer printer, Differences differences, long revision) {
    this.differences = differences;
    this.printer = printer;
    summary.addProperty("revision", revision);
    // The summary has the other actions only if they occur.
    EnumSet.range(Action.CREATE, Action.UNSAFE)
        .forEach(action -> summary.addProperty(word(action), 0));
  }

  void key(Action action, ByteString key) throws IOException {
    key(action, key, Optional.empty(), List.of());
  }

  void key(Action action, ByteString key, Optional<String> note, List<String> diff)
      throws IOException {
    summary.addProperty(word(action), count(action) + 1);
    JsonObject json = new JsonObject();
    json.addProperty("action", word(action));
    json.addProperty("key", Base64.getEncoder().encodeToString(key.toByteArray()));
    note.ifPresent(text -> json.addProperty("note", text));
    String more = note.map(text -> " (" + text + ")").orElse("") + attach(diff, json);
    printer.line(printer.isJson() ? json : word(action) + " " + printer.prefix(key) + more);
  }

  /** Prints the commands for the versions of an object before and after an update. */
  void choice(ByteString key, long updated, String earlier, String later) throws IOException {
    JsonObject json = new JsonObject();
    json.addProperty("key", Base64.getEncoder().encodeToString(key.toByteArray()));
    json.addProperty("earlier", earlier);
    json.addProperty("later", later);
    String text =
        "If the update of %s at revision %d began its deletion, run:\n  %s\nIf it was an edit, run:\n  %s"
            .formatted(printer.prefix(key), updated, earlier, later);
    printer.line(printer.isJson() ? json : text);
  }

  /** Adds a diff to the JSON of a change, and returns it as the text that follows that change. */
  static String attach(List<String> diff, JsonObject json) {
    if (diff.isEmpty()) {
      return "";
    }
    json.addProperty("diff", String.join("\n", diff));
    return "\n    " + String.join("\n    ", diff);
  }

  long count(Action action) {
    return summary.has(word(action)) ? summary.get(word(action)).getAsLong() : 0;
  }

  boolean isIncomplete() {
    return Stream.of(Action.CONFLICT, Action.OVERSIZED, Action.UNSAFE, Action.REPLACED, Action.LOST)
        .anyMatch(action -> count(action) > 0);
  }

  /** Prints a sentence, or else the summary so far with one more field. */
  void say(String sentence, String field, String value) throws IOException {
    summary.addProperty(field, value);
    printer.line(printer.isJson() ? summary : sentence);
    printer.flush();
  }

  private static String word(Action action) {
    return action.name().toLowerCase(Locale.ROOT);
  }
}
