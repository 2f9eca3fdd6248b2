package io.kvorum.server.config;

import java.util.stream.Collectors;

/** The texts of -h and of a command line that cannot be understood. */
final class Usage {
  static final String LINE =
      """
      Usage:

        etcd [flags]
          Start a server.

        etcd --version
          Show the version.

        etcd -h | --help
          Show the help information.

        etcd --config-file
          Path to the server configuration file. Note that if a configuration file is provided, other command line flags and environment variables will be ignored.

        kvorum --help
          List Kvorum's own commands, such as backup and restore.
      """;

  /** Follows an error, which the whole usage would push off the screen. */
  static final String SHORT =
      """
      Usage:
        kvorum [flags]   Start a member.
        kvorum --help    List the flags and commands.
      """;

  private Usage() {}

  static String flags(FlagTable table) {
    StringBuilder out = new StringBuilder();
    for (Flag.Section section : Flag.Section.values()) {
      if (section == Flag.Section.HIDDEN) {
        continue;
      }
      out.append('\n').append(section.title).append(":\n");
      out.append(table.section(section).stream().map(Usage::flag).collect(Collectors.joining()));
    }
    return out.append("\nCAUTIOUS with unsafe flag! It may break the guarantees given by the consensus protocol!\n").toString();
  }

  private static String flag(Flag flag) {
    String note =
        switch (flag.effect()) {
          case ACTIVE, RELOADABLE -> "";
          case NO_EFFECT -> " (accepted, no effect)";
          case REMOVED -> " (refused)";
        };
    String shown = flag.name().equals("data-dir") ? "${name}.etcd" : flag.defaultValue();
    String options = flag.kind() == Flag.Kind.GATES ? " Options are:\n    " + String.join("\n    ", FeatureGates.known()) : "";
    return "  --" + flag.name() + " '" + shown + "'\n    " + flag.help() + note + options + "\n";
  }
}
