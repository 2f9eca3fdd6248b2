package io.kvorum.operator.runtime.local;

import io.kvorum.client.Redaction;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What {@code kvorum up} was asked for.
 *
 * @param file the wanted cluster, empty for one with defaults
 * @param members voters of a cluster without a file
 * @param data folder that holds everything
 * @param basePort client port of the first member; the others are 20000, 30000, ... above, each peer port is one above its client port
 * @param console where to look at the cluster in a browser
 */
record UpOptions(Optional<Path> file, int members, Path data, int basePort, Console console) {
  /**
   * The console.
   *
   * @param port of loopback; another one is taken when it is in use
   * @param actions it may ask for operations
   */
  record Console(boolean on, int port, boolean actions) {
    static final Console OFF = new Console(false, 0, false);

    /** Ports between this and the client port of the first member are that member's. */
    private static final int ABOVE = 3;
  }

  /** Without a console. */
  UpOptions(Optional<Path> file, int members, Path data, int basePort) {
    this(file, members, data, basePort, Console.OFF);
  }

  static final String USAGE =
      """
      usage: kvorum up [CLUSTER.yaml] [--members N] [--data DIR] [--base-port PORT] [--console PORT|off] [--console-actions]
        Runs a cluster on this machine until you press Ctrl-C. It restarts members that fail, and replaces those that stay unhealthy.
        Example: kvorum up --members 1
        CLUSTER.yaml      a KvorumCluster manifest; changes to the file are applied while the cluster runs
        --members N       number of members, if there is no manifest: 1, 3, 5 or 7 (default 3)
        --data DIR        directory for data and logs, kept for the next start (default ./kvorum-data)
        --base-port PORT  client port of the first member (default 2379); the other members' ports are 20000, 30000, ... higher
        --console PORT    port of the web console, or off (default: the first member's client port + 3)
        --console-actions let the console change keys, disarm alarms, transfer the leadership, restart members, defragment and compact
      """;

  private static final List<Integer> SIZES = List.of(1, 3, 5, 7);
  private static final int MAX_PORT = 65_535;

  /**
   * Reads the arguments behind {@code up}.
   *
   * @throws IllegalArgumentException with a line for the user
   */
  static UpOptions parse(List<String> arguments) {
    Optional<Path> file = Optional.empty();
    int members = 0;
    Path data = Path.of("kvorum-data");
    int basePort = 2379;
    String console = "";
    boolean actions = false;
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      if (!argument.startsWith("-")) {
        if (file.isPresent()) {
          throw new IllegalArgumentException("only one cluster file can be given, not both " + file.get() + " and " + argument);
        }
        file = Optional.of(Path.of(argument).toAbsolutePath().normalize());
        continue;
      }
      if (argument.equals("--console-actions")) {
        actions = true;
        continue;
      }
      int equals = argument.indexOf('=');
      String name = equals < 0 ? argument : argument.substring(0, equals);
      if (!List.of("--members", "--data", "--base-port", "--console").contains(name)) {
        throw new IllegalArgumentException("unknown option " + Redaction.flagName(argument));
      }
      if (equals < 0 && i + 1 == arguments.size()) {
        throw new IllegalArgumentException(name + " needs a value");
      }
      String value = equals < 0 ? arguments.get(++i) : argument.substring(equals + 1);
      switch (name) {
        case "--members" -> members = size(value);
        case "--base-port" -> basePort = port(name, value, Places.MAX_BASE_PORT);
        case "--console" -> console = value;
        default -> data = Path.of(value);
      }
    }
    if (file.isPresent() && members != 0) {
      throw new IllegalArgumentException("--members cannot be combined with a cluster file; set spec.replicas there");
    }
    return new UpOptions(file, members == 0 ? 3 : members, data.toAbsolutePath().normalize(), basePort, console(console, basePort, actions));
  }

  private static int size(String value) {
    for (int size : SIZES) {
      if (value.equals(Integer.toString(size))) {
        return size;
      }
    }
    throw new IllegalArgumentException("--members must be 1, 3, 5 or 7, not " + value);
  }

  private static Console console(String value, int basePort, boolean actions) {
    if (value.equals("off")) {
      return Console.OFF;
    }
    return new Console(true, value.isEmpty() ? basePort + Console.ABOVE : port("--console", value, MAX_PORT), actions);
  }

  private static int port(String name, String value, int most) {
    try {
      int port = Integer.parseInt(value);
      if (port >= 1 && port <= most) {
        return port;
      }
    } catch (NumberFormatException e) {
      // Said below, with the range.
    }
    throw new IllegalArgumentException(name + " must be a number from 1 to " + most + ", not " + value);
  }
}
