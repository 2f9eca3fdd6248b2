package io.kvorum.server.rehearsal;

import io.kvorum.files.CheckedFiles;
import io.kvorum.server.base.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The flags, the variables and the user with which a systemd unit starts etcd. */
final class EtcdUnit {
  /** Where systemd looks for units. The first directory wins. */
  static final List<Path> DIRECTORIES =
      Stream.of("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
          .map(root -> Path.of(root, "systemd/system"))
          .toList();

  private static final String QUOTED = "\"((?:\\\\.|[^\"])*+)\"|'([^']*)'";
  private static final Pattern WORD = Pattern.compile("(?:" + QUOTED + "|\\\\.|\\S)++");
  private static final Pattern ASSIGNMENT =
      Pattern.compile("(?m)^\\h*(\\w+)\\h*=\\h*(" + QUOTED + "|.*?)\\h*$");

  final Map<String, String> environment = new HashMap<>();
  final List<Path> files;
  private final Map<String, List<String>> settings = new HashMap<>();
  private final String name;

  /** Reads a unit, given by its name or its path, with its drop-ins and environment files. */
  EtcdUnit(String unit, List<Path> directories) throws IOException {
    name = unit.replaceAll(".*/|\\.service$", "");
    files = files(unit, new ArrayList<>(directories));
    for (Path file : files) {
      for (MatchResult line : assignments(file, " ")) {
        settings.computeIfAbsent(line.group(1), _ -> new ArrayList<>()).add(line.group(2));
      }
    }
    for (String word : words(String.join(" ", values("Environment")))) {
      environment.put(word.split("=", 2)[0], word.substring(word.indexOf('=') + 1));
    }
    for (String value : values("EnvironmentFile")) {
      Path file = Path.of(value.replaceFirst("^-", ""));
      if (CheckedFiles.exists(file)) {
        assignments(file, "").forEach(line -> environment.put(line.group(1), bare(line.group(2))));
      } else if (!value.startsWith("-")) {
        throw new IOException("the unit " + name + " needs " + file + ", which does not exist");
      }
    }
  }

  private List<Path> files(String unit, List<Path> directories) throws IOException {
    List<Path> files = new ArrayList<>();
    if (unit.contains("/")) {
      files.add(Path.of(unit));
      directories.add(Path.of(unit).getParent());
    }
    Map<Path, Path> dropIns = new TreeMap<>();
    for (Path directory : directories) {
      for (String ownOrTemplate : List.of(name, name.replaceFirst("@.*", "@"))) {
        if (files.isEmpty() && CheckedFiles.exists(directory.resolve(ownOrTemplate + ".service"))) {
          files.add(directory.resolve(ownOrTemplate + ".service"));
        }
        CheckedFiles.list(directory.resolve(ownOrTemplate + ".service.d")).stream()
            .filter(file -> file.toString().endsWith(".conf"))
            .forEach(file -> dropIns.putIfAbsent(file.getFileName(), file));
      }
    }
    if (files.isEmpty() || !CheckedFiles.exists(files.getFirst())) {
      throw new IOException("there is no unit " + unit + "; give the name or path of etcd's unit");
    }
    files.addAll(dropIns.values());
    return files;
  }

  /** Returns the value of a setting that has only one. */
  String last(String key, String absent) throws IOException {
    return values(key).isEmpty() ? absent : values(key).getLast();
  }

  /** Returns the words after etcd's name, which may follow that of a wrapper or a shell. */
  List<String> flags() throws IOException {
    List<String> command = new ArrayList<>();
    for (String word : words(String.join(" ", values("ExecStart")))) {
      String expanded =
          replace(word, "\\$\\{?(\\w+)}?", m -> environment.getOrDefault(m.group(1), ""));
      boolean split = word.matches("\\$\\w+") || String.join(" ", command).matches("\\S*sh -c");
      command.addAll(split ? words(expanded) : List.of(expanded));
    }
    for (int i = 0; i < command.size(); i++) {
      // After a flag, such a word may be a directory or the name of a container.
      if (command.get(i).startsWith("--")) {
        break;
      } else if (command.get(i).matches("(.*/)?etcd[\\d.-]*")) {
        return command.subList(i + 1, command.size());
      }
    }
    throw new IOException(
        "ExecStart of " + name + " does not start etcd directly; add its flags after --");
  }

  /** An empty assignment discards the earlier ones. */
  private List<String> values(String key) throws IOException {
    List<String> all = settings.getOrDefault(key, List.of());
    String host = TextFile.read(Path.of("/proc/sys/kernel/hostname")).strip();
    Function<MatchResult, String> specifier =
        match ->
            switch (match.group(1)) {
              case "%" -> "%";
              case "H" -> host;
              case "l" -> host.split("\\.", 2)[0];
              case "N" -> name;
              case "p" -> name.replaceFirst("@.*", "");
              case "i" -> name.replaceFirst("[^@]*@?", "");
              case "S" -> "/var/lib";
              default -> match.group();
            };
    return all.subList(all.lastIndexOf("") + 1, all.size()).stream()
        .map(value -> replace(value, "%(.)", specifier))
        .toList();
  }

  /** The joint replaces the backslash at the end of a continued line. */
  private static List<MatchResult> assignments(Path file, String joint) throws IOException {
    String text = TextFile.read(file).replaceAll("(?m)^\\h*[#;].*\\R?", "");
    return ASSIGNMENT.matcher(text.replaceAll("\\\\\\R", joint)).results().toList();
  }

  private static List<String> words(String text) {
    return WORD.matcher(text).results().map(word -> bare(word.group())).toList();
  }

  private static String bare(String word) {
    return word.replaceAll("(?<!\\\\)(?:" + QUOTED + ")", "$1$2").replaceAll("\\\\(.)", "$1");
  }

  private static String replace(String text, String regex, Function<MatchResult, String> by) {
    return Pattern.compile(regex).matcher(text).replaceAll(by.andThen(Matcher::quoteReplacement));
  }
}
