package io.kvorum.server.config;

import io.kvorum.client.Cluster;
import io.kvorum.client.Credentials;
import io.kvorum.client.Tls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The source that a standby follows.
 *
 * @param endpoints empty if there is none
 * @param user empty if there is no password file
 * @param compareInterval zero for no periodic comparisons
 */
public record StandbyConfig(
    List<String> endpoints,
    Optional<Path> caFile,
    Optional<Path> certFile,
    Optional<Path> keyFile,
    String user,
    Optional<Path> passwordFile,
    Duration compareInterval) {
  static final String PREFIX = "standby-";
  static final String COMPARE_INTERVAL_DEFAULT = "5m0s";

  /** Reads the flags that were given. */
  static StandbyConfig of(Map<String, String> given) {
    return new StandbyConfig(
        Stream.of(given.getOrDefault("standby-of", "").split(","))
            .map(String::strip)
            .filter(endpoint -> !endpoint.isEmpty())
            .toList(),
        file(given, "standby-cacert"),
        file(given, "standby-cert"),
        file(given, "standby-key"),
        given.getOrDefault("standby-user", ""),
        file(given, "standby-password-file"),
        GoSyntax.duration(
            given.getOrDefault("standby-compare-interval", COMPARE_INTERVAL_DEFAULT)));
  }

  private static Optional<Path> file(Map<String, String> given, String flag) {
    return Optional.ofNullable(given.get(flag)).filter(name -> !name.isEmpty()).map(Path::of);
  }

  static void check(FlagValues values) throws ConfigException {
    together(values, "standby-cert", "standby-key");
    together(values, "standby-user", "standby-password-file");
    if (values.duration("standby-compare-interval").isNegative()) {
      throw new ConfigException("--standby-compare-interval must not be negative");
    }
    for (String endpoint : values.strings("standby-of")) {
      if (endpoint.contains("@")) {
        throw new ConfigException(
            "--standby-of must not contain credentials; use --standby-user and"
                + " --standby-password-file");
      }
      try {
        Cluster.of(List.of(endpoint.strip()), Tls.DEFAULT, new Credentials.Nobody());
      } catch (IllegalArgumentException malformed) {
        throw new ConfigException("--standby-of: " + malformed.getMessage());
      }
    }
  }

  private static void together(FlagValues values, String one, String other) throws ConfigException {
    if (values.text(one).isEmpty() != values.text(other).isEmpty()) {
      throw new ConfigException("--" + one + " and --" + other + " must be given together");
    }
  }

  public boolean hasSource() {
    return !endpoints.isEmpty();
  }
}
