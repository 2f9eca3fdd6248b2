package io.kvorum.server.process;

import io.kvorum.client.Redaction;
import io.kvorum.server.config.ArgumentBytes;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/** Refuses bytes that are not text everywhere but in keys, values and prefixes. */
final class BinaryArguments {
  private static final Set<String> OPTIONS =
      Set.of("--mirror", "--position-key", "--prefix", "--separator", "--to");
  private static final Set<String> VARIABLES =
      Set.of("ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END", "KVORUM_AGENT_MIRROR");

  private BinaryArguments() {}

  /** A member takes only text. */
  static void checkMember(List<String> arguments, Map<String, String> environment) {
    String flag = "an argument";
    for (String argument : arguments) {
      flag = argument.startsWith("-") ? Redaction.flagName(argument) : flag;
      ArgumentBytes.requireText(flag, argument);
    }
    checkVariables(environment, "ETCD_");
  }

  /**
   * Adds the check to a command. Its positional arguments are paths, fixed words, keys or values.
   */
  static void checkCommand(CommandLine line, Map<String, String> environment) {
    line.registerConverter(Path.class, BinaryArguments::path);
    line.setExecutionStrategy(parsed -> {
      try {
        checkVariables(environment, "ETCDCTL_");
        for (OptionSpec option : parsed.matchedOptions()) {
          if (!OPTIONS.contains(option.longestName())) {
            option
                .originalStringValues()
                .forEach(value -> ArgumentBytes.requireText(option.longestName(), value));
          }
        }
      } catch (IllegalArgumentException binary) {
        throw new ParameterException(line, binary.getMessage());
      }
      return new CommandLine.RunLast().execute(parsed);
    });
  }

  private static void checkVariables(Map<String, String> environment, String prefix) {
    environment.forEach((name, value) -> {
      if ((name.startsWith(prefix) || name.startsWith("KVORUM_")) && !VARIABLES.contains(name)) {
        ArgumentBytes.requireText(name, value);
      }
    });
  }

  private static Path path(String text) {
    try {
      return Path.of(ArgumentBytes.requireText("the path", text));
    } catch (IllegalArgumentException binary) {
      throw new TypeConversionException(binary.getMessage());
    }
  }
}
