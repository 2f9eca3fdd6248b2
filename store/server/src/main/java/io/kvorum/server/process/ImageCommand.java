package io.kvorum.server.process;

import io.kvorum.server.config.Flag;
import io.kvorum.server.config.FlagTable;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Adapts a container's command line, so that the image works where etcd's is used.
 *
 * <p>The image's defaults are applied here, because as CMD or ENV they would conflict with the
 * user's own variables or flags, which a member refuses as etcd does.
 */
final class ImageCommand {
  /** Set in the image alone: the data directory of a member that is given none. */
  static final String DATA_DIR = "KVORUM_IMAGE_DATA_DIR";

  private static final String JAVA = "/opt/java/bin/java";
  private static final String DEREGISTER = "io.kvorum.server.agent.registration.Deregister";

  private ImageCommand() {}

  /**
   * Turns the operator's preStop hook for the JVM image into the command that does the same. The
   * operator cannot see which build a tag holds, so the native image has a file at the path of the
   * JVM, which the kernel runs as this program with that path as its first argument.
   */
  static List<String> withoutJava(List<String> arguments) {
    boolean hook =
        !arguments.isEmpty()
            && arguments.getFirst().equals(JAVA)
            && arguments.getLast().equals(DEREGISTER);
    return hook ? List.of("agent", "deregister") : arguments;
  }

  /**
   * Returns "etcd" or "kvorum" if the first argument names the program. etcd's image has no entry
   * point, so commands for it begin with that name. The kernel passes it too when it runs the
   * image's /usr/local/bin/etcd.
   */
  static Optional<String> programName(List<String> arguments) {
    return arguments.stream()
        .limit(1)
        .filter(first -> !first.startsWith("-"))
        .map(first -> first.substring(first.lastIndexOf('/') + 1))
        .filter(name -> name.equals("etcd") || name.equals("kvorum"))
        .findFirst();
  }

  /** Returns whether a volume is mounted where etcd's default, ./NAME.etcd, would look. */
  static boolean hasDataInWorkingDirectory() {
    String[] found = new File(".").list((directory, name) -> name.endsWith(".etcd"));
    return found != null && found.length > 0;
  }

  /** Returns a member's flags with the image's defaults. Outside the image, nothing is added. */
  static List<String> withDefaults(
      List<String> flags, Map<String, String> environment, BooleanSupplier dataInWorkingDirectory) {
    String dataDir = environment.getOrDefault(DATA_DIR, "");
    if (dataDir.isEmpty() || isSet(FlagTable.create().get("config-file"), flags, environment)) {
      return flags;
    }
    Map<String, Flag> table = FlagTable.create().all();
    if (isSet(table.get("data-dir"), flags, environment) || dataInWorkingDirectory.getAsBoolean()) {
      return flags;
    }
    List<String> all = new ArrayList<>(List.of("--data-dir=" + dataDir));
    // A user who configures anything gets etcd's loopback default, so that no port is exposed by
    // surprise.
    if (flags.isEmpty() && table.values().stream().noneMatch(f -> isSet(f, flags, environment))) {
      all.add("--listen-client-urls=http://0.0.0.0:2379");
      all.add("--advertise-client-urls=http://localhost:2379");
    }
    all.addAll(flags);
    return all;
  }

  private static boolean isSet(Flag flag, List<String> flags, Map<String, String> environment) {
    return !environment.getOrDefault(flag.environment(), "").isEmpty()
        || flags.stream().anyMatch(given -> given.matches("(?s)--?" + flag.name() + "(=.*)?"));
  }
}
