package io.kvorum.client;

import static io.kvorum.client.ConnectionFlag.AUTH_JWT_TOKEN;
import static io.kvorum.client.ConnectionFlag.CACERT;
import static io.kvorum.client.ConnectionFlag.CERT;
import static io.kvorum.client.ConnectionFlag.COMMAND_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.DIAL_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.DISCOVERY_SRV;
import static io.kvorum.client.ConnectionFlag.DISCOVERY_SRV_NAME;
import static io.kvorum.client.ConnectionFlag.ENDPOINTS;
import static io.kvorum.client.ConnectionFlag.INSECURE_DISCOVERY;
import static io.kvorum.client.ConnectionFlag.INSECURE_SKIP_TLS_VERIFY;
import static io.kvorum.client.ConnectionFlag.INSECURE_TRANSPORT;
import static io.kvorum.client.ConnectionFlag.KEEPALIVE_TIME;
import static io.kvorum.client.ConnectionFlag.KEEPALIVE_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.KEY;
import static io.kvorum.client.ConnectionFlag.MAX_RECV_BYTES;
import static io.kvorum.client.ConnectionFlag.MAX_REQUEST_BYTES;
import static io.kvorum.client.ConnectionFlag.PASSWORD;
import static io.kvorum.client.ConnectionFlag.PASSWORD_FILE;
import static io.kvorum.client.ConnectionFlag.USER;

import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The values of the {@link ConnectionFlag}s for one cluster. The methods throw {@link
 * IllegalArgumentException} if values are malformed or contradict each other.
 */
public final class ConnectionSettings {
  /** Where etcdctl connects by default. */
  public static final String DEFAULT_ENDPOINT = "127.0.0.1:2379";

  /** A flag also overrides the variables that would contradict it. */
  private static final Map<ConnectionFlag, Set<ConnectionFlag>> OVERRIDES =
      Map.of(
          ENDPOINTS,
          Set.of(DISCOVERY_SRV),
          USER,
          Set.of(AUTH_JWT_TOKEN),
          PASSWORD,
          Set.of(PASSWORD_FILE, AUTH_JWT_TOKEN),
          PASSWORD_FILE,
          Set.of(PASSWORD, AUTH_JWT_TOKEN),
          AUTH_JWT_TOKEN,
          Set.of(USER, PASSWORD, PASSWORD_FILE));

  private static final Set<ConnectionFlag> LIMITS =
      Set.of(
          DIAL_TIMEOUT,
          COMMAND_TIMEOUT,
          KEEPALIVE_TIME,
          KEEPALIVE_TIMEOUT,
          MAX_REQUEST_BYTES,
          MAX_RECV_BYTES);

  private final Map<ConnectionFlag, String> values;

  /** Resolves an SRV name to endpoints. */
  @FunctionalInterface
  public interface SrvLookup {
    /** Returns the targets as HOST:PORT. */
    List<String> targets(String name) throws IOException;
  }

  /** Opens a password file. */
  @FunctionalInterface
  public interface PasswordFiles {
    /** Returns the source of the password in this file. */
    Credentials.Password open(Path file) throws IOException;
  }

  private ConnectionSettings(Map<ConnectionFlag, String> values) {
    this.values = Map.copyOf(values);
  }

  /**
   * Collects the values of a command line.
   *
   * @param parsed returns a flag's value or list of values, or null if it was not given
   */
  public static ConnectionSettings of(Function<ConnectionFlag, Object> parsed) {
    Map<ConnectionFlag, String> values = new EnumMap<>(ConnectionFlag.class);
    for (ConnectionFlag flag : ConnectionFlag.values()) {
      Object value = parsed.apply(flag);
      if (value instanceof List<?> list) {
        values.put(flag, list.stream().map(String::valueOf).collect(Collectors.joining(",")));
      } else if (value != null) {
        values.put(flag, value.toString());
      }
    }
    return new ConnectionSettings(values);
  }

  /** Takes each flag that was not given from its variable. */
  public ConnectionSettings withVariables(Map<String, String> environment) {
    Map<ConnectionFlag, String> all = variables(environment);
    values.keySet().forEach(flag -> all.keySet().removeAll(OVERRIDES.getOrDefault(flag, Set.of())));
    all.putAll(values);
    return new ConnectionSettings(all);
  }

  /**
   * Uses the variables only if the flags name no cluster, or give only limits and endpoints that
   * the variables do not contradict. A script with its own settings thus does not depend on the
   * shell, and a cluster never gets the credentials of one that ETCDCTL_ENDPOINTS names. A user
   * without a password gets that of the variables, unless they name another cluster or user.
   *
   * @param option returns the name of a flag in this command
   * @param note receives a sentence about the variables that are ignored
   */
  public ConnectionSettings withVariablesOfSameCluster(
      Map<String, String> environment,
      Function<ConnectionFlag, String> option,
      Consumer<String> note) {
    Map<ConnectionFlag, String> unused = variables(environment);
    ConnectionSettings shell = new ConnectionSettings(unused);
    Optional<String> conflict = namesCluster() ? conflictWith(shell, option) : Optional.empty();
    if (conflict.isEmpty()) {
      return withVariables(environment);
    }
    Map<ConnectionFlag, String> all = new EnumMap<>(values);
    if (lacksPassword()
        && !isOtherClusterThan(shell)
        && (!shell.has(USER) || shell.text(USER).equals(text(USER)))) {
      Stream.of(PASSWORD, PASSWORD_FILE)
          .filter(shell::has)
          .forEach(flag -> all.put(flag, shell.text(flag)));
    }
    unused.keySet().removeAll(all.keySet());
    if (!unused.isEmpty()) {
      note.accept(
          "ignoring "
              + unused.keySet().stream()
                  .map(ConnectionFlag::variable)
                  .collect(Collectors.joining(", "))
              + " because "
              + conflict.get()
              + "; give the connection settings either all as flags or all as variables");
    }
    return new ConnectionSettings(all);
  }

  private boolean isOtherClusterThan(ConnectionSettings shell) {
    return shell.namesCluster()
        && (has(DISCOVERY_SRV)
            || !withoutSchemes(shell.listed()).containsAll(withoutSchemes(listed())));
  }

  /** Returns why the variables cannot be used with these flags, which name a cluster. */
  private Optional<String> conflictWith(
      ConnectionSettings shell, Function<ConnectionFlag, String> option) {
    if (has(DISCOVERY_SRV)) {
      return Optional.of(option.apply(DISCOVERY_SRV) + " names the cluster");
    }
    String endpoints = option.apply(ENDPOINTS);
    if (isOtherClusterThan(shell)) {
      return Optional.of(endpoints + " has an endpoint that is not in ETCDCTL_ENDPOINTS");
    }
    List<String> own =
        values.keySet().stream()
            .filter(flag -> flag != ENDPOINTS && !LIMITS.contains(flag))
            .sorted()
            .map(option)
            .toList();
    if (!own.isEmpty()) {
      return Optional.of("the command line has its own " + String.join(", ", own));
    }
    if (shell.namesCluster()) {
      return Optional.empty();
    }
    if (!shell.has(USER) && (shell.has(PASSWORD) || shell.has(PASSWORD_FILE))) {
      return Optional.of("the password has no user");
    }
    if (shell.lacksPassword()) {
      return Optional.of("the user has no password");
    }
    boolean hasTls =
        Stream.of(CACERT, CERT, KEY, INSECURE_TRANSPORT, INSECURE_SKIP_TLS_VERIFY)
            .anyMatch(shell::has);
    return hasTls && !listed().stream().allMatch(url -> url.startsWith("https://"))
        ? Optional.of(endpoints + " has an endpoint without https://")
        : Optional.empty();
  }

  private static List<String> withoutSchemes(List<String> endpoints) {
    return endpoints.stream().map(url -> url.strip().replaceFirst("^https?://", "")).toList();
  }

  private static Map<ConnectionFlag, String> variables(Map<String, String> environment) {
    Map<ConnectionFlag, String> variables = new EnumMap<>(ConnectionFlag.class);
    for (ConnectionFlag flag : ConnectionFlag.values()) {
      String value = environment.getOrDefault(flag.variable(), "");
      if (!value.isEmpty()) {
        variables.put(flag, value);
      }
    }
    return variables;
  }

  /** Whether there are endpoints or an SRV domain. */
  public boolean namesCluster() {
    return values.containsKey(ENDPOINTS) || has(DISCOVERY_SRV);
  }

  /** Returns a value, or the empty string. */
  public String text(ConnectionFlag flag) {
    return values.getOrDefault(flag, "");
  }

  /** Returns the file that a flag names. */
  public Optional<Path> file(ConnectionFlag flag) {
    return has(flag) ? Optional.of(Path.of(text(flag))) : Optional.empty();
  }

  /** Whether the members' certificates are not verified. */
  public boolean skipsVerification() {
    return bool(INSECURE_SKIP_TLS_VERIFY, false);
  }

  /** Whether there are TLS files, or plaintext is turned off. */
  public boolean requiresTls() {
    if (has(CERT) != has(KEY)) {
      throw new IllegalArgumentException("--cert and --key must be given together");
    }
    return !bool(INSECURE_TRANSPORT, true) || has(CACERT) || has(CERT);
  }

  /** Whether endpoints without a scheme use TLS. */
  public boolean secureByDefault() {
    return requiresTls() || skipsVerification();
  }

  /** Returns at least one endpoint: those of the SRV records, the given ones, or the default. */
  public List<String> endpoints(SrvLookup lookup) throws IOException {
    if (has(DISCOVERY_SRV)) {
      return discover(lookup);
    }
    if (namesCluster() && listed().isEmpty()) {
      throw new IllegalArgumentException("--endpoints must contain at least one endpoint");
    }
    return namesCluster() ? listed() : List.of(DEFAULT_ENDPOINT);
  }

  private List<String> listed() {
    if (Redaction.hasCredentials(text(ENDPOINTS))) {
      throw new IllegalArgumentException(
          Redaction.NO_CREDENTIALS + "; give them with --user and --password-file");
    }
    return Arrays.stream(text(ENDPOINTS).split(",")).filter(url -> !url.isBlank()).toList();
  }

  private List<String> discover(SrvLookup lookup) throws IOException {
    String domain = text(DISCOVERY_SRV);
    String suffix =
        (has(DISCOVERY_SRV_NAME) ? "-" + text(DISCOVERY_SRV_NAME) : "") + "._tcp." + domain;
    List<String> urls = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    for (String scheme :
        bool(INSECURE_DISCOVERY, true) ? List.of("https", "http") : List.of("https")) {
      String service = scheme.equals("https") ? "_etcd-client-ssl" : "_etcd-client";
      try {
        lookup.targets(service + suffix).forEach(target -> urls.add(scheme + "://" + target));
      } catch (IOException failed) {
        failures.add(failed.getMessage());
      }
    }
    if (urls.isEmpty()) {
      throw new IOException("no endpoints in " + domain + ": " + String.join("; ", failures));
    }
    return urls;
  }

  /** Returns the credentials. For a user without a password, it asks on the terminal. */
  public Credentials credentials(PasswordFiles files) throws IOException {
    if (!has(USER)) {
      if (has(PASSWORD) || has(PASSWORD_FILE)) {
        throw new IllegalArgumentException("a password needs --user");
      }
      return has(AUTH_JWT_TOKEN) ? new Credentials.Bearer(token()) : new Credentials.Nobody();
    }
    if (has(AUTH_JWT_TOKEN)) {
      throw new IllegalArgumentException("--auth-jwt-token cannot be combined with --user");
    }
    if (has(PASSWORD_FILE)) {
      return new Credentials.User(text(USER), files.open(Path.of(text(PASSWORD_FILE))));
    }
    if (values.containsKey(PASSWORD)) {
      return new Credentials.User(text(USER), () -> text(PASSWORD));
    }
    String[] parts = text(USER).split(":", 2);
    String secret = parts.length == 2 ? parts[1] : askForPassword();
    return new Credentials.User(parts[0], () -> secret);
  }

  /** Returns the auth token, or the empty string. gRPC would log one that is no valid header. */
  public String token() {
    String token = text(AUTH_JWT_TOKEN).strip();
    if (!token.matches("[ -~]*")) {
      throw new IllegalArgumentException(
          "--auth-jwt-token must be one line of printable ASCII characters");
    }
    return token;
  }

  /** Whether {@link #credentials} would ask on the terminal. */
  public boolean lacksPassword() {
    return has(USER)
        && !text(USER).contains(":")
        && !has(PASSWORD_FILE)
        && !values.containsKey(PASSWORD);
  }

  // Since Java 25, System.console() is null again without a terminal.
  @SuppressWarnings("SystemConsoleNull")
  private static String askForPassword() {
    Console console = System.console();
    char[] typed = console == null ? null : console.readPassword("Password: ");
    if (typed == null) {
      throw new IllegalArgumentException(
          "--user needs a password, and there is no terminal to ask on: give --password-file"
              + " or --user name:password");
    }
    return new String(typed);
  }

  /** Returns the timeouts and sizes. */
  public ConnectionLimits limits() {
    return new ConnectionLimits(
        Stream.of(DIAL_TIMEOUT, COMMAND_TIMEOUT, KEEPALIVE_TIME, KEEPALIVE_TIMEOUT)
            .filter(this::has)
            .collect(Collectors.toMap(flag -> flag, this::duration)),
        bytes(MAX_REQUEST_BYTES),
        bytes(MAX_RECV_BYTES));
  }

  private boolean has(ConnectionFlag flag) {
    return !text(flag).isEmpty();
  }

  private Duration duration(ConnectionFlag flag) {
    try {
      Duration duration = GoValues.duration(text(flag));
      if (duration.compareTo(Duration.ZERO) > 0) {
        return duration;
      }
    } catch (IllegalArgumentException malformed) {
      // Reported below, with an example.
    }
    throw invalid(flag, "is not a duration above 0, such as 5s");
  }

  private int bytes(ConnectionFlag flag) {
    try {
      return has(flag) ? Integer.parseInt(text(flag)) : 0;
    } catch (NumberFormatException malformed) {
      throw invalid(flag, "is not a number of bytes below 2 GiB");
    }
  }

  private boolean bool(ConnectionFlag flag, boolean byDefault) {
    return has(flag) ? (Boolean) flag.convert(text(flag)) : byDefault;
  }

  private IllegalArgumentException invalid(ConnectionFlag flag, String reason) {
    return new IllegalArgumentException(
        "Invalid value for option '" + flag.option() + "': '" + text(flag) + "' " + reason);
  }
}
