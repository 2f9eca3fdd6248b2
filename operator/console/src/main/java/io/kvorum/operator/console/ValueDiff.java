package io.kvorum.operator.console;

import com.github.difflib.UnifiedDiffUtils;
import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.LineDiff;
import io.kvorum.kubernetes.StoredObject;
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
  private static final int CONTEXT_LINES = 3;
  private static final int FILE_NAME_LINES = 2;
  private static final int HEX_BYTES_PER_LINE = 16;

  /** Compares Kubernetes objects as YAML, JSON with indentation, and binary data in hexadecimal. */
  static ValueDiff of(ByteString before, ByteString after) {
    List<String> old = lines(before);
    List<String> unified =
        UnifiedDiffUtils.generateUnifiedDiff(
            "before", "after", old, LineDiff.of(old, lines(after)), CONTEXT_LINES);
    return new ValueDiff(before.equals(after), unified.stream().skip(FILE_NAME_LINES).toList());
  }

  private static List<String> lines(ByteString value) {
    if (value.size() > KeyValues.VALUE_BYTES_MAX) {
      throw tooLarge();
    }
    List<String> lines =
        KubernetesYaml.of(StoredObject.of(value))
            .map(String::stripTrailing)
            .or(() -> text(value).map(text -> Json.indented(text).orElse(text)))
            .map(text -> List.of(text.split("\n", LineDiff.LINES_MAX + 1)))
            .orElseGet(() -> hex(value));
    if (lines.size() > LineDiff.LINES_MAX) {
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
