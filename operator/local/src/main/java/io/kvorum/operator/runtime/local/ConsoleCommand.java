package io.kvorum.operator.runtime.local;

import io.kvorum.client.Address;
import io.kvorum.operator.store.StoreAccess;
import java.io.Console;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** {@code kvorum console}: the console for a cluster that no operator manages. */
@Command(
    name = "kvorum console",
    sortOptions = false,
    abbreviateSynopsis = true,
    description = {
      "Serves the web console for a running Kvorum cluster on 127.0.0.1, until Ctrl-C. The console"
          + " is read-only without --actions. If authentication is enabled, the user needs the role"
          + " root.",
    },
    footer = "%nThe connection flags can also be set as variables, such as ETCDCTL_ENDPOINTS.")
public final class ConsoleCommand implements Callable<Integer> {
  private static final Duration POLL = Duration.ofSeconds(2);
  private static final int FIRST_ATTEMPTS = 3;
  private static final int PORT_MAX = 65_535;

  @Option(
      names = "--endpoints",
      split = ",",
      paramLabel = "URL",
      description = "client URLs of one or more members (default: 127.0.0.1:2379)")
  private List<String> endpoints;

  @Option(names = "--cacert", paramLabel = "FILE", description = "CA bundle to trust")
  private Path ca;

  @Option(names = "--cert", paramLabel = "FILE", description = "client certificate")
  private Path certificate;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "private key of the client certificate")
  private Path key;

  @Option(
      names = "--user",
      paramLabel = "NAME[:PASSWORD]",
      description = "user to log in as; without a password, it is asked for")
  private String user;

  @Option(names = "--password", paramLabel = "PASSWORD", description = "the user's password")
  private String password;

  @Option(names = "--password-file", paramLabel = "FILE", description = "file with the password")
  private Path passwordFile;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "port of the console (default: 2382; another is used if it is taken)")
  private int port = 2382;

  @Option(names = "--actions", description = "let the console change keys and disarm alarms")
  private boolean actions;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this help")
  private boolean help;

  private final PrintStream out;
  private final PrintStream err;

  private ConsoleCommand(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) {
    System.exit(run(System.getenv(), System.out, System.err, arguments));
  }

  /** Serves until the thread is interrupted, and returns the exit code. */
  static int run(
      Map<String, String> environment, PrintStream out, PrintStream err, String... arguments) {
    return new CommandLine(new ConsoleCommand(out, err))
        .setExpandAtFiles(false)
        .setInterpolateVariables(false)
        .setUsageHelpWidth(100)
        .setUsageHelpLongOptionsMaxWidth(30)
        .setDefaultValueProvider(
            argument -> {
              String name = ((OptionSpec) argument).longestName().substring(2);
              String variable = "ETCDCTL_" + name.replace('-', '_').toUpperCase(Locale.ROOT);
              String value = environment.getOrDefault(variable, "");
              return value.isEmpty() || List.of("port", "actions", "help").contains(name)
                  ? null
                  : value;
            })
        .execute(arguments);
  }

  @Override
  public Integer call() {
    try {
      return serve();
    } catch (IllegalArgumentException usage) {
      err.println("kvorum console: " + usage.getMessage());
      return 2;
    } catch (IOException failed) {
      err.println("kvorum console: " + failed.getMessage());
      return 1;
    } catch (InterruptedException stopped) {
      return 0;
    }
  }

  private int serve() throws IOException, InterruptedException {
    if (port < 0 || port > PORT_MAX) {
      throw new IllegalArgumentException("--port must be a number from 0 to " + PORT_MAX);
    }
    StoreAccess access = new StoreAccess(tls(), login());
    List<Address> addresses =
        (endpoints == null ? List.of("127.0.0.1:2379") : endpoints)
            .stream().distinct().map(url -> Address.parse(url, ca != null)).toList();
    Clock clock = Clock.systemUTC();
    try (EndpointClusterSource estate = new EndpointClusterSource(addresses, access, clock)) {
      // The first attempt also loads the classes, and can time out on a busy machine.
      Optional<String> failure = estate.refresh();
      for (int attempt = 1; failure.isPresent(); attempt++) {
        if (attempt == FIRST_ATTEMPTS) {
          throw new IOException(failure.get());
        }
        failure = estate.refresh();
      }
      UpOptions.Console options = new UpOptions.Console(true, port, actions);
      Optional<LocalConsole> console =
          LocalConsole.open(options, "endpoints", estate.version(), estate, clock, out);
      if (console.isEmpty()) {
        return 1;
      }
      try (LocalConsole serving = console.get()) {
        while (true) {
          Thread.sleep(POLL);
          estate.refresh();
        }
      }
    }
  }

  private Optional<StoreAccess.Tls> tls() throws IOException {
    if ((certificate == null) != (key == null) || (certificate != null && ca == null)) {
      throw new IllegalArgumentException("a client certificate needs --cert, --key and --cacert");
    }
    return ca == null
        ? Optional.empty()
        : Optional.of(new StoreAccess.Tls(read(ca), read(certificate), read(key)));
  }

  private Optional<StoreAccess.Login> login() throws IOException {
    if (user == null) {
      if (password != null || passwordFile != null) {
        throw new IllegalArgumentException("a password needs --user");
      }
      return Optional.empty();
    }
    if (password != null || passwordFile != null) {
      String secret =
          passwordFile == null ? password : read(passwordFile).replaceFirst("\\r?\\n\\z", "");
      return Optional.of(new StoreAccess.Login(user, secret));
    }
    String[] parts = user.split(":", 2);
    return Optional.of(new StoreAccess.Login(parts[0], parts.length == 2 ? parts[1] : ask()));
  }

  // Since Java 25, System.console() is null again without a terminal.
  @SuppressWarnings("SystemConsoleNull")
  private static String ask() {
    Console terminal = System.console();
    char[] typed = terminal == null ? null : terminal.readPassword("Password: ");
    if (typed == null) {
      throw new IllegalArgumentException(
          "--user needs a password: give --password-file, ETCDCTL_PASSWORD or --user"
              + " name:password");
    }
    return new String(typed);
  }

  private static String read(Path file) throws IOException {
    if (file != null && (!Files.isReadable(file) || Files.isDirectory(file))) {
      throw new IOException("cannot read " + file);
    }
    return file == null ? "" : Files.readString(file);
  }
}
