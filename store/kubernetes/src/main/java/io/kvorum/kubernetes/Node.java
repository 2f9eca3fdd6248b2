package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** An encoded object, or a part of one. It is read in place, because a tree takes far more heap. */
sealed interface Node permits ProtobufNode, JsonNode {
  /** Passes on each value at a path: a String for a scalar, and a Node for an object. */
  void select(String path, Consumer<Object> found) throws IOException;

  /** Reads everything to find damage, and returns the most values that a tree of it can have. */
  int count() throws IOException;

  /** Sets a string. Without a text it removes the field, whatever its type. */
  ByteString with(List<String> path, Optional<String> text) throws IOException;

  ByteString withFieldOf(List<String> path, Node other) throws IOException;

  /** Returns the last scalar at a path, or the empty string. */
  default String text(String path) throws IOException {
    String[] last = {""};
    select(path, value -> last[0] = value instanceof String text ? text : last[0]);
    return last[0];
  }

  /** Returns what follows a name in a path that begins with it. The name may contain dots. */
  static Optional<String> below(String name, String path) {
    if (path.equals(name)) {
      return Optional.of("");
    }
    boolean inside = path.startsWith(name) && path.charAt(name.length()) == '.';
    return inside ? Optional.of(path.substring(name.length() + 1)) : Optional.empty();
  }
}
