package io.kvorum.server.rehearsal;

import io.kvorum.client.TextFile;
import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The files of etcd's systemd unit, and the restrictions that Kvorum would inherit from them. */
final class EtcdUnit {
  /** Where systemd looks for units. The first directory wins. */
  static final List<Path> DIRECTORIES =
      Stream.of(
              "/run/systemd/transient",
              "/etc/systemd/system",
              "/run/systemd/system",
              "/run/systemd/generator",
              "/usr/local/lib/systemd/system",
              "/usr/lib/systemd/system",
              "/lib/systemd/system",
              "/run/systemd/generator.late")
          .map(Path::of)
          .toList();

  final List<Path> files;
  private final Map<String, List<String>> settings = new HashMap<>();
  private final String name;

  /** Reads a unit, given by its name or its path, with its drop-ins. */
  EtcdUnit(String unit, List<Path> directories) throws IOException {
    name = name(unit);
    files = files(unit, new ArrayList<>(directories));
    for (Path file : files) {
      String text = TextFile.read(file).replaceAll("(?m)^\\h*[#;].*\\R?", "");
      for (String line : text.replaceAll("\\\\\\R", " ").lines().toList()) {
        String[] pair = line.strip().split("\\s*=\\s*", 2);
        if (pair.length == 2) {
          settings.computeIfAbsent(pair[0], _ -> new ArrayList<>()).add(pair[1]);
        }
      }
    }
  }

  static String name(String unit) {
    return unit.replaceAll(".*/|\\.service$", "");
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

  /** Returns the environment files, of which Debian's is named after the unit. */
  List<Path> environmentFiles() {
    return values("EnvironmentFile").stream()
        .map(value -> Path.of(value.replaceFirst("^-", "").replace("%p", name)))
        .toList();
  }

  boolean stopsJitCompiler() {
    List<String> values = values("MemoryDenyWriteExecute");
    return !values.isEmpty() && values.getLast().matches("(?i)1|y|yes|t|true|on");
  }

  /** Returns whether the unit forbids executing this file. The longest path that matches counts. */
  boolean forbids(Path program) throws IOException {
    return longestMatch("NoExecPaths", program) > longestMatch("ExecPaths", program);
  }

  private int longestMatch(String key, Path program) throws IOException {
    int longest = -1;
    for (String word : String.join(" ", values(key)).split("\\s+", -1)) {
      Path path = Path.of(word.replaceAll("^\"?[-+]*|\"$", ""));
      if (path.isAbsolute() && Files.exists(path) && program.startsWith(path.toRealPath())) {
        longest = Math.max(longest, path.toRealPath().getNameCount());
      }
    }
    return longest;
  }

  /** Returns the limits that may be too tight for Kvorum, depending on its data and its load. */
  List<String> limits() {
    return Stream.of(
            "MemoryMax", "MemoryLimit", "LimitAS", "LimitNPROC", "TasksMax", "SystemCallFilter")
        .flatMap(key -> values(key).stream().map(value -> key + "=" + value))
        .filter(limit -> !limit.matches("\\w+=(infinity|@system-service)"))
        .toList();
  }

  /** An empty assignment discards the earlier ones. */
  private List<String> values(String key) {
    List<String> all = settings.getOrDefault(key, List.of());
    return all.subList(all.lastIndexOf("") + 1, all.size());
  }
}
