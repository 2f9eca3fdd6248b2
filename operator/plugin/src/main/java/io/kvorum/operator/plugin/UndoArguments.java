package io.kvorum.operator.plugin;

import io.kvorum.client.PointInTime;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The command line of undo or history.
 *
 * @param words the command and its arguments before "--"
 * @param clock is fixed, so that an age does not move while a pod starts
 */
record UndoArguments(List<String> words, List<String> rest, Clock clock) {
  private static final String SOURCE = "--from-backup";

  static UndoArguments of(List<String> command, Clock clock) {
    int end = command.contains("--") ? command.indexOf("--") : command.size();
    List<String> words = new ArrayList<>(command.subList(1, 2));
    for (String word : command.subList(2, end)) {
      boolean value = words.getLast().matches(SOURCE + "|--time|--since") && !word.startsWith("-");
      words.add(value ? words.removeLast() + "=" + word : word);
    }
    Clock fixed = Clock.fixed(clock.instant(), clock.getZone());
    return new UndoArguments(words, command.subList(end, command.size()), fixed);
  }

  boolean has(String pattern) {
    return words.stream().anyMatch(word -> word.split("=", 2)[0].matches(pattern));
  }

  boolean lacksPoint() {
    return words.getFirst().equals("undo") && !has("--time|--rev|--id|--kubernetes");
  }

  /** Returns the value of --from-backup, unless it names a repository for this machine to read. */
  Optional<String> source() {
    return words.stream()
        .filter(word -> word.matches(SOURCE + "(=(pvc://.*|[a-z0-9][-.a-z0-9]*))?"))
        .map(word -> word.replaceFirst(SOURCE + "=?", ""))
        .filter(value -> value.isEmpty() || !Files.isDirectory(Path.of(value, "backups")))
        .findFirst();
  }

  List<String> inJob(List<String> added) {
    List<String> command = new ArrayList<>(List.of("kvorum"));
    words.stream().filter(word -> !word.startsWith(SOURCE)).map(this::pinned).forEach(command::add);
    // That plan has ended with its Job, and undo would refuse it in a new preview.
    command.removeIf(word -> word.startsWith("--plan=") && !has("--apply"));
    command.addAll(added);
    command.addAll(rest);
    return command;
  }

  private String pinned(String word) {
    String[] parts = word.split("=", 2);
    try {
      boolean time = word.matches("--(time|since)=.*");
      return time ? parts[0] + "=" + PointInTime.parse(parts[0], parts[1], clock) : word;
    } catch (IllegalArgumentException wrong) {
      throw new PluginException(wrong.getMessage());
    }
  }
}
