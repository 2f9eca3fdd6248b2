package io.kvorum.operator.runtime.local;

import static io.kvorum.client.ConnectionFlag.CACERT;
import static io.kvorum.client.ConnectionFlag.CERT;
import static io.kvorum.client.ConnectionFlag.ENDPOINTS;
import static io.kvorum.client.ConnectionFlag.KEY;

import io.kvorum.client.Address;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ConnectionSettings;
import io.kvorum.client.Credentials;
import io.kvorum.client.LimitedInput;
import io.kvorum.client.PasswordFile;
import io.kvorum.client.SrvRecords;
import io.kvorum.client.TextFile;
import io.kvorum.operator.shared.grpc.StoreAccess;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kvorum console}: the console for a cluster that no operator manages. */
@Command(
    name = "kvorum console",
    sortOptions = false,
    descriptionHeading = "%nExample:%n  kvorum console --endpoints m1:2379%n%n",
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
      names = "--port",
      paramLabel = "PORT",
      description = "port of the console (default: 2382; another is used if it is taken)")
  private int port = 2382;

  @Option(
      names = "--address",
      paramLabel = "IP",
      description = "127.0.0.1 (default), or 0.0.0.0 in a container that publishes the port")
  private String listenAddress = LocalConsole.LOOPBACK;

  @Option(names = "--actions", description = "let the console change keys and disarm alarms")
  private boolean actions;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this help")
  private boolean help;

  private final PrintStream out;
  private final PrintStream err;
  private final Map<String, String> environment;
  private CommandSpec spec;

  private ConsoleCommand(Map<String, String> environment, PrintStream out, PrintStream err) {
    this.environment = environment;
    this.out = out;
    this.err = err;
  }

  @Spec
  void addConnectionFlags(CommandSpec command) {
    spec = command;
    Map<ConnectionFlag, String> defaults = Map.of(ENDPOINTS, ConnectionSettings.DEFAULT_ENDPOINT);
    for (ConnectionFlag flag : ConnectionFlag.values()) {
      command.addOption(
          OptionSpec.builder(flag.options())
              .type(flag.type())
              .converters(flag::convert)
              .fallbackValue("true")
              .paramLabel(flag.label())
              .description(flag.help(defaults))
              .build());
    }
  }

  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) {
    StandardErrorLog.install();
    System.exit(run(System.getenv(), System.out, System.err, arguments));
  }

  /** Serves until the thread is interrupted, and returns the exit code. */
  static int run(
      Map<String, String> environment, PrintStream out, PrintStream err, String... arguments) {
    return new CommandLine(new ConsoleCommand(environment, out, err))
        .setErr(new PrintWriter(err, true, err.charset()))
        .setParameterExceptionHandler(new UsageErrors())
        .setExpandAtFiles(false)
        .setInterpolateVariables(false)
        .setUsageHelpWidth(100)
        .setUsageHelpLongOptionsMaxWidth(30)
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
    // The server refuses other host names, so the printed URL must work.
    if (!List.of(LocalConsole.LOOPBACK, "0.0.0.0").contains(listenAddress)) {
      throw new IllegalArgumentException(
          "--address must be 127.0.0.1 or 0.0.0.0, because the console has no TLS and serves only"
              + " URLs of the loopback interface; use an SSH tunnel from another machine");
    }
    ConnectionSettings settings =
        ConnectionSettings.of(flag -> spec.findOption(flag.option()).getValue())
            .withVariables(environment);
    StoreAccess access = access(settings);
    List<Address> addresses =
        settings.endpoints(SrvRecords::endpoints).stream()
            .distinct()
            .map(url -> Address.parse(url, settings.secureByDefault()))
            .toList();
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
          LocalConsole.open(
              options, listenAddress, "endpoints", estate.version(), estate, clock, out);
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

  private static StoreAccess access(ConnectionSettings settings) throws IOException {
    Credentials credentials = settings.credentials(PasswordFile::new);
    return new StoreAccess(
        settings.secureByDefault() ? Optional.of(tls(settings)) : Optional.empty(),
        credentials instanceof Credentials.User user
            ? Optional.of(new StoreAccess.Login(user.name(), user.password().read()))
            : Optional.empty(),
        credentials instanceof Credentials.User user
            ? user.password().alternatives().stream()
                .map(other -> new StoreAccess.Login(user.name(), other))
                .toList()
            : List.of(),
        credentials instanceof Credentials.Bearer token ? Optional.of(token) : Optional.empty(),
        settings.limits());
  }

  private static StoreAccess.Tls tls(ConnectionSettings settings) throws IOException {
    StoreAccess.Trust cas =
        settings.file(CACERT).isPresent()
            ? StoreAccess.Trust.GIVEN_CAS
            : StoreAccess.Trust.RUNTIME_CAS;
    return new StoreAccess.Tls(
        read(settings.file(CACERT).orElse(null), LimitedInput.PEM_BYTES_MAX),
        read(settings.file(CERT).orElse(null), LimitedInput.PEM_BYTES_MAX),
        read(settings.file(KEY).orElse(null), LimitedInput.PEM_BYTES_MAX),
        settings.skipsVerification() ? StoreAccess.Trust.ANY_SERVER : cas);
  }

  private static String read(Path file, int bytesMax) throws IOException {
    if (file != null && (!Files.isReadable(file) || Files.isDirectory(file))) {
      throw new IOException("cannot read " + file);
    }
    return file == null ? "" : TextFile.read(file, bytesMax);
  }
}
