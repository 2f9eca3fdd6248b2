package io.kvorum.server.cli;

import com.google.gson.JsonObject;
import java.io.IOException;

/**
 * Prints an object with one array of any length in bounded memory. It holds back the first {@value
 * #BLOCK_CHARS} characters, so that a failure leaves no partial JSON unless the list is very long.
 */
public final class JsonList {
  private static final int BLOCK_CHARS = 4 << 20;

  private final Printer printer;
  private final String lineBreak;
  private final StringBuilder pending = new StringBuilder();
  private boolean empty = true;

  /** Starts the array. The line break, which may be empty, precedes each element. */
  public JsonList(Printer printer, String name, String lineBreak) {
    this.printer = printer;
    this.lineBreak = lineBreak;
    pending.append("{\"").append(name).append("\":[");
  }

  public void add(JsonObject element) throws IOException {
    pending.append(empty ? "" : ",").append(lineBreak).append(element);
    empty = false;
    if (pending.length() > BLOCK_CHARS) {
      printer.write(pending.toString());
      pending.setLength(0);
    }
  }

  /** Ends the array, and then the object after these fields, each of which begins with a comma. */
  public void end(String... fields) throws IOException {
    printer.line(pending + lineBreak + "]" + String.join("", fields) + "}");
  }
}
