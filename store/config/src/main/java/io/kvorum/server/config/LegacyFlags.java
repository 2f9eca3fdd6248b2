package io.kvorum.server.config;

import io.kvorum.server.config.Parsed.Notice;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The flags of etcd 3.4 and 3.5 that etcd 3.6 removed, which installers still write.
 *
 * <p>A value that asks for a missing feature is refused on the command line. In a variable or the
 * configuration file it only causes a warning, because a current etcd starts with it, and etcd's
 * sample file had {@code enable-v2: true}. These flags are not in {@link FlagTable}, so they are
 * not validated and do not count in the hash of the options.
 */
final class LegacyFlags {
  private static final Set<String> BOOLEANS =
      Set.of("debug", "enable-v2", "next-cluster-version-compatible");
  private static final Set<String> WITH_VALUE =
      Set.of(
          "experimental-backend-bbolt-freelist-type",
          "experimental-enable-v2v3",
          "log-output",
          "log-package-levels",
          "proxy",
          "proxy-dial-timeout",
          "proxy-failure-wait",
          "proxy-read-timeout",
          "proxy-refresh-interval",
          "proxy-write-timeout");
  private static final String NO_V2_API =
      "Kvorum does not serve etcd's v2 API; move its clients to the v3 API, and remove this"
          + " setting";
  private static final String NO_V2_PROXY =
      "Kvorum has no v2 proxy; remove this setting to run a member, or run 'kvorum agent' as a"
          + " proxy";

  private final Map<String, String> given = new TreeMap<>();

  /** The flags that {@link #apply} has translated. */
  final Set<String> translated = new TreeSet<>();

  static boolean has(String name) {
    return BOOLEANS.contains(name) || WITH_VALUE.contains(name);
  }

  static boolean isBoolean(String name) {
    return BOOLEANS.contains(name);
  }

  void set(String name, String value) {
    given.put(name, value);
  }

  /** Sets a flag from a variable, which never overrides the command line. */
  void setIfAbsent(String name, String value) {
    given.putIfAbsent(name, value);
  }

  void refuseMissingFeatures() throws ConfigException {
    for (String name : given.keySet()) {
      Optional<String> missing = missingFeature(name);
      if (missing.isPresent()) {
        throw new ConfigException(
            "--" + name + "=" + given.get(name) + " is not supported: " + missing.get());
      }
    }
  }

  /** Translates the flags that have a successor, unless that is given too, and logs the others. */
  void apply(FlagTable table, FlagValues values, List<Notice> notices) {
    given.forEach((name, value) -> {
      Optional<String> missing = missingFeature(name);
      if (missing.isPresent()) {
        notices.add(Notice.warn("ignoring " + name + ": " + missing.get()));
      } else if (name.equals("debug") && isTrue(value) && !values.isGiven("log-level")) {
        values.set(table.get("log-level"), "debug");
        translated.add(name);
        notices.add(Notice.warn("--debug is deprecated. Use '--log-level=debug' instead."));
      } else if (name.equals("log-output")
          && value.contains(",")
          && !values.isGiven("log-outputs")) {
        // etcd 3.4 ignores this flag too if it has only one value.
        values.set(table.get("log-outputs"), value);
        translated.add(name);
        notices.add(Notice.warn("--log-output is deprecated. Use '--log-outputs' instead."));
      } else {
        notices.add(
            Notice.warn("ignoring a flag of etcd 3.4 or 3.5 that has no effect", "flag", name));
      }
    });
  }

  private Optional<String> missingFeature(String name) {
    String value = given.get(name);
    return switch (name) {
      case "enable-v2" -> isTrue(value) ? Optional.of(NO_V2_API) : Optional.empty();
      case "experimental-enable-v2v3" ->
          value.isEmpty() ? Optional.empty() : Optional.of(NO_V2_API);
      // YAML reads an unquoted "off" as false.
      case "proxy" ->
          Set.of("", "off", "false").contains(value) ? Optional.empty() : Optional.of(NO_V2_PROXY);
      default -> Optional.empty();
    };
  }

  private static boolean isTrue(String value) {
    return Boolean.TRUE.equals(GoSyntax.bool(value));
  }
}
