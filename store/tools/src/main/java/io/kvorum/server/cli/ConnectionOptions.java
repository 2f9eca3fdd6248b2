package io.kvorum.server.cli;

import static io.kvorum.client.ConnectionFlag.CACERT;
import static io.kvorum.client.ConnectionFlag.CERT;
import static io.kvorum.client.ConnectionFlag.KEY;

import io.kvorum.client.Address;
import io.kvorum.client.Cluster;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ConnectionSettings;
import io.kvorum.client.Credentials;
import io.kvorum.client.PasswordFile;
import io.kvorum.client.SrvRecords;
import io.kvorum.server.tls.ClientTlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The {@link ConnectionFlag}s for one cluster, as options of a command. */
public final class ConnectionOptions {
  /** The help lists these flags after the command's own. */
  private static final int AFTER_OWN = 1;

  private final Map<ConnectionFlag, OptionSpec> options = new EnumMap<>(ConnectionFlag.class);

  /**
   * Adds the options to a command.
   *
   * @param defaults what the help shows
   */
  public ConnectionOptions(
      CommandSpec command,
      Function<ConnectionFlag, String[]> names,
      Map<ConnectionFlag, String> defaults) {
    for (ConnectionFlag flag : ConnectionFlag.values()) {
      OptionSpec option =
          OptionSpec.builder(names.apply(flag))
              .order(AFTER_OWN)
              .type(flag.type())
              .converters(flag::convert)
              .fallbackValue("true")
              .paramLabel(flag.label())
              .description(flag.help(defaults))
              .build();
      options.put(flag, option);
      command.addOption(option);
    }
  }

  /** Returns the values on the command line. */
  public ConnectionSettings given() {
    return ConnectionSettings.of(flag -> options.get(flag).getValue());
  }

  /** Returns the cluster of a backup or a mirror, whose endpoints need no port. */
  public Cluster clusterToCopy(ConnectionSettings settings) throws IOException {
    // Scripts for backup rely on --insecure-skip-tls-verify not turning on TLS for --endpoints.
    boolean secure =
        given().namesCluster() && given().skipsVerification()
            ? settings.requiresTls()
            : settings.secureByDefault();
    return cluster(
        settings,
        settings.endpoints(SrvRecords::endpoints).stream()
            .map(url -> Address.parse(url, secure, false))
            .toList());
  }

  static Cluster cluster(ConnectionSettings settings, List<Address> members) throws IOException {
    return new Cluster(
        members,
        ClientTlsFiles.of(
            settings.file(CACERT).orElse(null),
            settings.file(CERT).orElse(null),
            settings.file(KEY).orElse(null),
            settings.skipsVerification()),
        settings.credentials(ConnectionOptions::password));
  }

  /** Reads the file at once, so that a wrong path is reported before a connection is made. */
  private static Credentials.Password password(Path file) throws IOException {
    PasswordFile password = new PasswordFile(file);
    password.read();
    return password;
  }
}
