package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ShellWords;
import io.kvorum.server.config.ArgumentBytes;
import io.kvorum.server.quota.PrefixText;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Writes commands for a shell, with the options of the present one but without its secrets. */
public record CommandText(CommandSpec spec, Map<String, String> environment) {
  private static final List<String> CONNECTION =
      Stream.of(ConnectionFlag.values()).map(ConnectionFlag::option).toList();

  /** Returns a command with the connection flags, the options that are kept, and more words. */
  public String of(String key, Predicate<String> kept, String more) {
    String launcher = environment.getOrDefault("KVORUM_UNDO_COMMAND", "");
    StringBuilder text = new StringBuilder(launcher.isEmpty() ? spec.name() : launcher);
    text.append(key.startsWith("-") ? "" : " " + quote(key));
    // In a Job, kubectl kvorum adds options that mean nothing on the user's machine.
    var added = List.of(environment.getOrDefault("KVORUM_UNDO_ADDED", "").split(" ", -1));
    if (added.contains("--from-backup") && kept.test("--from-backup")) {
      text.append(" --from-backup=" + quote(environment.getOrDefault("KVORUM_UNDO_BACKUP", "")));
    }
    Predicate<String> typed =
        name -> Stream.of(spec.findOption(name).names()).noneMatch(added::contains);
    return text
        + options(kept.or(CONNECTION::contains).and(typed))
        + more
        + (key.startsWith("-") ? " -- " + quote(key) : "");
  }

  /** Returns another command that connects as this one did, and refuses any other cluster. */
  public String bound(String words, Session.Identity target) {
    String program = spec.name().replaceFirst(" .*", "");
    return program + " " + words + options(CONNECTION::contains) + " --target=" + target;
  }

  public String options(Predicate<String> kept) {
    StringBuilder text = new StringBuilder();
    for (var option : spec.commandLine().getParseResult().matchedOptionsSet()) {
      String name = option.longestName();
      boolean secret = name.endsWith("-password") || name.endsWith("-token");
      if (secret || !kept.test(name)) {
        continue;
      }
      for (String value : option.originalStringValues()) {
        String shown = name.endsWith("-user") ? value.split(":", 2)[0] : value;
        text.append(
            " " + name + (Boolean.TRUE.equals(option.getValue()) ? "" : "=" + quote(shown)));
      }
    }
    return text.toString();
  }

  private static String quote(String word) {
    String escaped = PrefixText.of(ByteString.copyFrom(ArgumentBytes.of(word)));
    return escaped.contains("\\") ? "$'" + escaped + "'" : ShellWords.quote(escaped);
  }
}
