package io.kvorum.operator.fields;

import com.fasterxml.jackson.databind.JsonNode;

/** An edit of one field, with the whole spec before and after it. */
public record FieldChange(
    String kind, String example, String field, Verb verb, JsonNode before, JsonNode after) {
  /** What the edit does to the field. */
  public enum Verb {
    SET,
    CHANGE,
    CHANGE_BACK,
    REMOVE
  }

  /** Returns the edit that undoes this one. */
  public FieldChange reverse() {
    Verb opposite =
        switch (verb) {
          case SET -> Verb.REMOVE;
          case REMOVE -> Verb.SET;
          case CHANGE -> Verb.CHANGE_BACK;
          case CHANGE_BACK -> Verb.CHANGE;
        };
    return new FieldChange(kind, example, field, opposite, after, before);
  }

  /** Whether the field is in a part of the schema that no update may change. */
  public boolean immutable() {
    return switch (kind) {
      case "KvorumBackup", "KvorumOperation" -> true;
      // The operator writes the initial peers once.
      case "KvorumMember" -> !(field.equals("/initialPeers") && verb == Verb.SET);
      default -> field.startsWith("/bootstrap");
    };
  }

  @Override
  public String toString() {
    return String.join(" ", kind, example, field, verb.name());
  }
}
