package io.kvorum.server.cli;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.client.Calls;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.ConnectionSettings;
import io.kvorum.client.EtcdError;
import io.kvorum.client.PointInTime;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.server.config.GoSyntax;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/**
 * The base class of the client commands. It handles etcdctl's global flags and environment
 * variables, and reports failures.
 */
public abstract class ClientCommand implements Callable<Integer> {
  protected static final int FAILED = 1;
  private static final int USAGE = 2;

  protected final CommandContext shell;

  @Spec private CommandSpec spec;

  @Option(
      names = "--hex",
      fallbackValue = "true",
      description = "print keys and values as hexadecimal escapes")
  private boolean hex;

  @Option(names = "--target", paramLabel = "ID", description = "refuse other clusters or histories")
  private String expectedTarget;

  @Mixin private OutputOptions output;

  private ConnectionOptions connection;

  /** Replaces --command-timeout and its variable. */
  Optional<Duration> commandTimeout = Optional.empty();

  protected ClientCommand(CommandContext shell) {
    this.shell = shell;
  }

  /** Returns the parser of this command, which takes keys, values and passwords literally. */
  public final CommandLine commandLine() {
    CommandLine line =
        new CommandLine(this)
            .setExpandAtFiles(false)
            .setInterpolateVariables(false)
            .setOverwrittenOptionsAllowed(true)
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setDefaultValueProvider(this::fromEnvironment)
            .registerConverter(Duration.class, ClientCommand::duration)
            .registerConverter(boolean.class, ClientCommand::bool)
            .registerConverter(Boolean.class, ClientCommand::bool);
    connection =
        new ConnectionOptions(line.getCommandSpec(), ConnectionFlag::options, Session.DEFAULTS);
    line.getCommandSpec()
        .usageMessage()
        .footer(
            "%nThe connection flags can also be set as environment variables: ETCDCTL_ENDPOINTS,"
                + " ETCDCTL_USER and so on.");
    return line;
  }

  private String fromEnvironment(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option)) {
      return null;
    }
    String name = option.longestName();
    if (!name.equals("--write-out") && !name.equals("--hex")) {
      return null;
    }
    String variable = "ETCDCTL_" + name.substring(2).replace('-', '_').toUpperCase(Locale.ROOT);
    String value = shell.environment().getOrDefault(variable, "");
    return value.isEmpty() ? null : value;
  }

  private static Duration duration(String text) {
    try {
      Duration duration = PointInTime.duration(text);
      if (duration.isPositive()) {
        return duration;
      }
    } catch (IllegalArgumentException malformed) {
      // Reported below, with an example.
    }
    throw new TypeConversionException("'" + text + "' is not a duration above 0, such as 5s");
  }

  private static Boolean bool(String text) {
    Boolean value = GoSyntax.bool(text);
    if (value == null) {
      throw new TypeConversionException("'" + text + "' is neither true nor false");
    }
    return value;
  }

  @Override
  public final Integer call() throws InterruptedException {
    try {
      return run(new Printer(shell.out(), output.isJson(), hex));
    } catch (IllegalArgumentException usage) {
      return fail(USAGE, usage.getMessage());
    } catch (StatusRuntimeException refused) {
      return fail(FAILED, reason(refused.getStatus()));
    } catch (IOException failed) {
      return fail(FAILED, failed.getMessage());
    }
  }

  /**
   * Does the command's work and returns the exit code.
   *
   * @throws IllegalArgumentException if the arguments do not fit together
   */
  protected abstract int run(Printer printer) throws IOException, InterruptedException;

  /** Returns the arguments as they were typed. */
  final List<String> arguments() {
    return spec.commandLine().getParseResult().originalArgs();
  }

  protected final CommandText commands() {
    return new CommandText(spec, shell.environment());
  }

  protected final Session open() throws IOException, InterruptedException {
    Session session = open(connection.given().withVariables(shell.environment()));
    try {
      if (expectedTarget != null && !expectedTarget.equals(identify(session).toString())) {
        throw new IllegalArgumentException(
            "this command was printed for another cluster or history than that at "
                + session.endpoints()
                + "; connect as the command that printed it did, or run that one again");
      }
      return session;
    } catch (IOException | InterruptedException | RuntimeException failed) {
      session.close();
      throw failed;
    }
  }

  /** Identifies the cluster with a call that needs no role, and that no alarm stops. */
  protected Session.Identity identify(Session session) throws IOException, InterruptedException {
    var request = MemberListRequest.getDefaultInstance();
    var list = session.call(Session.Kind.LOCAL_READ, ClusterGrpc.getMemberListMethod(), request);
    return session.pin(list.getHeader());
  }

  protected final Session open(ConnectionSettings settings) throws IOException {
    ConnectionLimits limits = settings.limits();
    boolean secure = settings.secureByDefault();
    List<Address> members =
        settings.endpoints(shell.srv()::targets).stream()
            .map(url -> Address.parse(url, secure))
            .toList();
    return new Session(ConnectionOptions.cluster(settings, members), limits, commandTimeout);
  }

  protected final void warn(String message) {
    shell.err().println(spec.name() + ": " + message);
  }

  protected final int fail(int exitCode, String message) {
    warn(message);
    return exitCode;
  }

  protected static String reason(Status status) {
    return EtcdError.USER_NAME_IS_EMPTY.is(status)
        ? Calls.reason(status) + " (authentication is on: give --user or a client certificate)"
        : Calls.reason(status);
  }
}
