package io.kvorum.server.audit;

import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;

/**
 * One entry of the audit log. It is written as one line of ASCII, or as several numbered lines if
 * it has many operations.
 *
 * @param operations the changes of keys
 */
record AuditEvent(Instant time, Fields fields, List<Fields> operations) {
  static final int OPERATIONS_PER_LINE = 100;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'").withZone(ZoneOffset.UTC);

  long heapBytes() {
    long bytes = fields.heapBytes();
    for (Fields operation : operations) {
      bytes += operation.heapBytes();
    }
    return bytes;
  }

  int lines() {
    return Math.max(1, Math.ceilDiv(operations.size(), OPERATIONS_PER_LINE));
  }

  /** Returns the line with this index, including its line feed. */
  byte[] line(String member, int index) {
    StringWriter text = new StringWriter();
    try (JsonWriter out = new JsonWriter(text)) {
      out.beginObject().name("log").value("audit");
      out.name("ts").value(TIME.format(time)).name("member").value(member);
      fields.writeTo(out);
      if (lines() > 1) {
        out.name("part").value(index + 1L).name("parts").value(lines());
      }
      if (!operations.isEmpty()) {
        int from = index * OPERATIONS_PER_LINE;
        int to = Math.min(operations.size(), from + OPERATIONS_PER_LINE);
        out.name("operations").beginArray();
        for (Fields operation : operations.subList(from, to)) {
          operation.writeTo(out.beginObject());
          out.endObject();
        }
        out.endArray();
      }
      out.endObject();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return ascii(text.toString());
  }

  /**
   * JSON allows characters that some readers take for a line break or a terminal command, such as
   * U+0085 and U+009B. They can only be inside strings, where an escape means the same.
   */
  private static byte[] ascii(String json) {
    StringBuilder line = new StringBuilder(json.length() + 1);
    for (int i = 0; i < json.length(); i++) {
      char c = json.charAt(i);
      if (c <= '~') {
        line.append(c);
      } else {
        line.append("\\u").append(HexFormat.of().toHexDigits(c));
      }
    }
    return line.append('\n').toString().getBytes(StandardCharsets.US_ASCII);
  }
}
