package io.kvorum.server.agent;

import static io.kvorum.client.ConnectionFlag.CACERT;
import static io.kvorum.client.ConnectionFlag.CERT;
import static io.kvorum.client.ConnectionFlag.COMMAND_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.DIAL_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.KEEPALIVE_TIME;
import static io.kvorum.client.ConnectionFlag.KEEPALIVE_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.KEY;
import static io.kvorum.client.ConnectionFlag.PASSWORD;
import static io.kvorum.client.ConnectionFlag.PASSWORD_FILE;
import static io.kvorum.client.ConnectionFlag.USER;

import io.kvorum.client.Address;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.ConnectionSettings;
import io.kvorum.client.Credentials;
import io.kvorum.client.GoValues;
import io.kvorum.client.PasswordFile;
import io.kvorum.client.Redaction;
import io.kvorum.server.agent.upstream.UpstreamSettings;
import io.kvorum.server.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** The agent's connection flags. */
final class UpstreamOptions {
  /** Of the largest heap: one answer, which is held as a whole while it is passed on. */
  private static final int ANSWER_SHARE = 4;

  private static final Map<ConnectionFlag, String> DEFAULTS =
      Map.of(
          DIAL_TIMEOUT,
          "2s",
          COMMAND_TIMEOUT,
          "5s",
          KEEPALIVE_TIME,
          "10s",
          KEEPALIVE_TIMEOUT,
          "6s");

  static final String SYNC = "--endpoints-auto-sync-interval";
  private final CommandSpec command;

  /** Adds the options to the command. */
  UpstreamOptions(CommandSpec command) {
    this.command = command;
    for (ConnectionFlag flag : ConnectionFlag.values()) {
      command.addOption(
          OptionSpec.builder(flag.options())
              .type(flag.type())
              .converters(flag::convert)
              .arity(flag.type() == Boolean.class ? "0..1" : "1")
              .fallbackValue("true")
              .paramLabel(flag.label())
              .description(flag.help(DEFAULTS))
              .build());
    }
  }

  /**
   * Returns the settings. The KVORUM_AGENT_* variables count as flags.
   *
   * @param ownUrls where the agent listens
   * @param srv finds the members for {@code --discovery-srv}
   * @throws IOException if the flags contradict each other
   */
  UpstreamSettings settings(
      Map<String, String> environment, List<String> ownUrls, ConnectionSettings.SrvLookup srv)
      throws IOException {
    ConnectionSettings given =
        ConnectionSettings.of(flag -> command.findOption(flag.option()).getValue());
    // The agent lends its identity to its clients, so one with its own endpoints never takes the
    // shell's.
    ConnectionSettings all = given.namesCluster() ? given : given.withVariables(environment);
    if (!all.namesCluster()) {
      throw new ParameterException(
          command.commandLine(), "Missing required option: '--endpoints=URL'");
    }
    try {
      List<Address> members = new ArrayList<>();
      for (String endpoint : all.endpoints(srv)) {
        members.add(member(endpoint, all.secureByDefault()));
      }
      if (!given.namesCluster() && members.stream().anyMatch(member -> isAmong(member, ownUrls))) {
        throw new IOException(
            "ETCDCTL_ENDPOINTS names the agent's own address; give the members with --endpoints, or"
                + " change --listen-client-urls");
      }
      return settings(all, members);
    } catch (IllegalArgumentException invalid) {
      throw new IOException(invalid.getMessage(), invalid);
    }
  }

  private UpstreamSettings settings(ConnectionSettings all, List<Address> members)
      throws IOException {
    TlsSettings tls =
        new TlsSettings(
            all.text(CERT),
            all.text(KEY),
            "",
            "",
            all.text(CACERT),
            "",
            false,
            List.of(),
            List.of(),
            false,
            all.skipsVerification(),
            1,
            List.of(),
            "TLS1.2",
            "");
    ConnectionLimits limits = limits(all);
    Function<ConnectionFlag, Duration> time =
        flag -> limits.duration(flag, GoValues.duration(DEFAULTS.get(flag)));
    int answerBytes =
        (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / ANSWER_SHARE);
    return new UpstreamSettings(
        members,
        tls,
        credentials(all),
        time.apply(DIAL_TIMEOUT),
        time.apply(COMMAND_TIMEOUT),
        time.apply(KEEPALIVE_TIME),
        time.apply(KEEPALIVE_TIMEOUT),
        limits.responseBytes(answerBytes),
        limits,
        DnsOptions.period(SYNC, command.findOption(SYNC).getValue()));
  }

  /** A malformed timeout or size is a usage error, which has its own exit code. */
  private ConnectionLimits limits(ConnectionSettings all) {
    try {
      return all.limits();
    } catch (IllegalArgumentException malformed) {
      throw new ParameterException(command.commandLine(), malformed.getMessage(), malformed);
    }
  }

  private static boolean isAmong(Address member, List<String> urls) {
    String wanted = "http://" + member.authority().replace("localhost", "127.0.0.1");
    return urls.stream().anyMatch(url -> url.replace("localhost", "127.0.0.1").equals(wanted));
  }

  private static Address member(String endpoint, boolean secureByDefault) throws IOException {
    try {
      Address address = Address.parse(endpoint, secureByDefault);
      if (!address.isSocket()) {
        return address;
      }
    } catch (IllegalArgumentException none) {
      // Said below: what the agent takes is less than other clients do.
    }
    throw new IOException(
        "--endpoints: \""
            + Redaction.url(endpoint)
            + "\" is not HOST:PORT, http://HOST:PORT or https://HOST:PORT");
  }

  /** Unlike the other commands, the agent never asks on a terminal. */
  private static Credentials credentials(ConnectionSettings all) throws IOException {
    String user = all.text(USER);
    String password = all.text(PASSWORD);
    String token = all.token();
    Path passwordFile = all.file(PASSWORD_FILE).orElse(null);
    // As in etcdctl: beside a password of its own the name may have colons.
    int colon = password.isEmpty() && passwordFile == null ? user.indexOf(':') : -1;
    String name = colon < 0 ? user : user.substring(0, colon);
    String given = colon < 0 ? password : user.substring(colon + 1);
    if (!token.isEmpty()) {
      if (!user.isEmpty() || !given.isEmpty() || passwordFile != null) {
        throw new IOException(
            "--auth-jwt-token cannot be combined with --user, --password or --password-file");
      }
      return new Credentials.Bearer(token);
    }
    if (name.isEmpty()) {
      if (!given.isEmpty() || passwordFile != null) {
        throw new IOException("--password and --password-file need --user");
      }
      return new Credentials.Nobody();
    }
    if (given.isEmpty() == (passwordFile == null)) {
      throw new IOException("--user needs either --password or --password-file");
    }
    Credentials.Password source =
        passwordFile == null ? () -> given : new PasswordFile(passwordFile);
    source.read();
    return new Credentials.User(name, source);
  }
}
