package io.kvorum.server.cli;

import com.google.gson.JsonObject;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/** The options of every command that prints a result. */
public final class OutputOptions {
  /** The names are typed and completed as they stand here. A table is the simple format. */
  private enum Format {
    simple,
    table,
    json
  }

  @Option(
      names = {"-w", "--write-out"},
      paramLabel = "FORMAT",
      description = "output format: simple (default) or json")
  private Format format = Format.simple;

  @Option(names = "--json", hidden = true)
  private boolean json;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this help")
  private boolean help;

  public boolean isJson() {
    return json || isWriteOutJson();
  }

  /** Disregards {@code --json}, which scripts pass to dump-log without expecting JSON. */
  public boolean isWriteOutJson() {
    return format == Format.json;
  }

  /** Returns the text, or the fields as a JSON object. */
  public String either(String text, Map<String, ?> fields) {
    JsonObject object = new JsonObject();
    new TreeMap<>(fields).forEach((name, value) -> object.add(name, Printer.scalar(value)));
    return isJson() ? object.toString() : text;
  }
}
