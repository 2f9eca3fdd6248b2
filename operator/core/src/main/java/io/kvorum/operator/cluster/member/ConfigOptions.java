package io.kvorum.operator.cluster.member;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Validates and normalizes {@code spec.config}, whose keys are the server's flag names. A member
 * reports the hash of its parsed configuration, so names and values must be normalized as the
 * server does. Otherwise the hashes would never match.
 */
public final class ConfigOptions {
  /**
   * Lists each flag's name, its type, its {@link Change}, and its current name or feature gate. A
   * test of the server generates the file from the server's own table.
   */
  private static final String RESOURCE = "server-options.txt";

  private static final String GATES = "feature-gates";
  private static final Map<String, Boolean> BOOLEANS =
      Map.ofEntries(
          Map.entry("1", true),
          Map.entry("t", true),
          Map.entry("T", true),
          Map.entry("true", true),
          Map.entry("TRUE", true),
          Map.entry("True", true),
          Map.entry("0", false),
          Map.entry("f", false),
          Map.entry("F", false),
          Map.entry("false", false),
          Map.entry("FALSE", false),
          Map.entry("False", false));
  private static final Map<String, Option> KNOWN = read();

  private ConfigOptions() {}

  /** What a member needs when an option changes in its file. */
  private enum Change {
    RESTART,
    RELOAD,
    /** The server accepts it as a flag, but ignores it in a configuration file. */
    IGNORED_IN_FILE,
    /** It concerns the command line itself, or a feature of etcd that the server does not have. */
    NO_OPTION
  }

  /**
   * An option of the server.
   *
   * @param currentName names a feature gate if it begins with a capital letter
   */
  private record Option(String kind, Change change, String currentName) {
    boolean gate() {
      return Character.isUpperCase(currentName.charAt(0));
    }
  }

  private static Map<String, Option> read() {
    try (InputStream list = ConfigOptions.class.getResourceAsStream(RESOURCE)) {
      Map<String, Option> known = new HashMap<>();
      for (String line : new String(list.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        String[] words = line.split(" ");
        known.put(words[0], new Option(words[1], Change.valueOf(words[2]), words[3]));
      }
      // etcd's file spells this one differently from its flag.
      known.put("experimental-snapshot-catch-up-entries", known.get("snapshot-catchup-entries"));
      return Map.copyOf(known);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the current name of an option. An unknown name is returned unchanged. */
  public static String present(String name) {
    Option option = KNOWN.get(name);
    return option == null || option.gate() ? name : option.currentName();
  }

  private static boolean isOption(String name) {
    return change(name) != Change.NO_OPTION;
  }

  private static Change change(String name) {
    return KNOWN.containsKey(name) ? KNOWN.get(name).change() : Change.NO_OPTION;
  }

  /** Whether a running member takes a new value of this option without a restart. */
  public static boolean isReloadable(String name) {
    return change(name) == Change.RELOAD || change(name) == Change.IGNORED_IN_FILE;
  }

  /** Removes the options that a member ignores in its file and therefore omits from its hash. */
  public static Map<String, String> effective(Map<String, String> config) {
    Map<String, String> left = new TreeMap<>(config);
    left.keySet()
        .removeIf(name -> !isOption(name.strip()) || change(name) == Change.IGNORED_IN_FILE);
    return left;
  }

  /** Returns why the server would reject or misread the configuration, or empty if it is valid. */
  public static Optional<String> problem(Map<String, String> config) {
    Map<String, String> given = new HashMap<>();
    for (String name : config.keySet().stream().sorted().toList()) {
      Option option = KNOWN.get(name);
      String value = config.get(name);
      if (!isOption(name)) {
        return Optional.of("config." + name + " is not an option of the server");
      }
      if (value.chars().anyMatch(Character::isISOControl)) {
        return Optional.of(
            "config." + name + " has a line break or another control character in its value");
      }
      if (option.kind().equals("BOOL") && !value.isEmpty() && !BOOLEANS.containsKey(value)) {
        return Optional.of("config." + name + " must be true or false");
      }
      if (option.kind().equals("GATES") && gates(value).isEmpty()) {
        return Optional.of("config." + name + " must be a list such as Name=true,Other=false");
      }
      String other = given.put(option.currentName(), name);
      if (other != null) {
        return Optional.of("config." + other + " and config." + name + " are the same option");
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the {@link #effective} options with their current names and normalized values. An
   * invalid value stays unchanged.
   */
  static SortedMap<String, String> canonical(Map<String, String> config) {
    SortedMap<String, String> values = new TreeMap<>();
    SortedMap<String, Boolean> gates = new TreeMap<>();
    Map<String, String> effective = effective(config);
    effective.forEach((name, value) -> {
      Option option = KNOWN.getOrDefault(name, new Option("", Change.NO_OPTION, name));
      if (option.kind().equals("BOOL") && BOOLEANS.containsKey(value)) {
        if (option.gate()) {
          gates.put(option.currentName(), BOOLEANS.get(value));
        } else {
          values.put(option.currentName(), BOOLEANS.get(value).toString());
        }
      } else if (option.kind().equals("GATES") && gates(value).isPresent()) {
        gates(value).get().forEach(gates::putIfAbsent);
      } else {
        values.put(option.currentName(), value);
      }
    });
    if (!gates.isEmpty()) {
      values.put(
          GATES,
          gates.entrySet().stream()
              .map(gate -> gate.getKey() + "=" + gate.getValue())
              .collect(Collectors.joining(",")));
    }
    return values;
  }

  /** Parses a list of feature gates. Returns empty if it is malformed. */
  private static Optional<Map<String, Boolean>> gates(String list) {
    Map<String, Boolean> gates = new TreeMap<>();
    for (String part : List.of(list.split(","))) {
      String[] pair = part.strip().split("=", 2);
      if (!part.isBlank()) {
        if (pair.length < 2 || !BOOLEANS.containsKey(pair[1].strip())) {
          return Optional.empty();
        }
        gates.put(pair[0].strip(), BOOLEANS.get(pair[1].strip()));
      }
    }
    return Optional.of(gates);
  }
}
