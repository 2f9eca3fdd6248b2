package io.kvorum.operator.console;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.myers.MyersDiffWithLinearSpace;
import com.google.protobuf.ByteString;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The difference between two values, as the hunks of a unified diff. Pure.
 *
 * @param equal whether the bytes are equal; different bytes can look the same after formatting
 * @param lines each begins with {@code @}, {@code +}, {@code -} or a space
 */
record ValueDiff(boolean equal, List<String> lines) {
  /** The time of a comparison can grow with the square of this. */
  private static final int LINES_MAX = 5_000;

  private static final int CONTEXT_LINES = 3;
  private static final int FILE_NAME_LINES = 2;
  private static final int HEX_BYTES_PER_LINE = 16;

  /** Compares Kubernetes objects as YAML, JSON with indentation, and binary data in hexadecimal. */
  static ValueDiff of(ByteString before, ByteString after) {
    List<String> old = lines(before);
    List<String> unified =
        UnifiedDiffUtils.generateUnifiedDiff(
            "before",
            "after",
            old,
            DiffUtils.diff(old, lines(after), new MyersDiffWithLinearSpace<>()),
            CONTEXT_LINES);
    return new ValueDiff(
        before.equals(after), removedFirst(unified.stream().skip(FILE_NAME_LINES).toList()));
  }

  /** The algorithm mixes the removed and the added lines of one change in any order. */
  private static List<String> removedFirst(List<String> lines) {
    List<String> sorted = new ArrayList<>();
    List<String> added = new ArrayList<>();
    for (String line : lines) {
      if (!line.startsWith("+") && !line.startsWith("-")) {
        sorted.addAll(added);
        added.clear();
      }
      (line.startsWith("+") ? added : sorted).add(line);
    }
    sorted.addAll(added);
    return List.copyOf(sorted);
  }

  private static List<String> lines(ByteString value) {
    if (value.size() > KeyValues.VALUE_BYTES_MAX) {
      throw tooLarge();
    }
    List<String> lines =
        KubernetesYaml.of(value)
            .map(String::stripTrailing)
            .or(() -> text(value).map(text -> Json.indented(text).orElse(text)))
            .map(text -> List.of(text.split("\n", -1)))
            .orElseGet(() -> hex(value));
    if (lines.size() > LINES_MAX) {
      throw tooLarge();
    }
    return lines;
  }

  private static Optional<String> text(ByteString value) {
    return Optional.of(value.toString(StandardCharsets.UTF_8))
        .filter(text -> value.isValidUtf8() && text.indexOf('\0') < 0);
  }

  private static List<String> hex(ByteString value) {
    byte[] bytes = value.toByteArray();
    List<String> lines = new ArrayList<>();
    for (int from = 0; from < bytes.length; from += HEX_BYTES_PER_LINE) {
      int to = Math.min(bytes.length, from + HEX_BYTES_PER_LINE);
      lines.add(HexFormat.ofDelimiter(" ").formatHex(bytes, from, to));
    }
    return lines;
  }

  private static ConsoleException tooLarge() {
    return new ConsoleException(
        HttpURLConnection.HTTP_ENTITY_TOO_LARGE,
        "the console compares values of up to 256 KiB and 5,000 lines; read these with etcdctl get"
            + " --rev");
  }
}
