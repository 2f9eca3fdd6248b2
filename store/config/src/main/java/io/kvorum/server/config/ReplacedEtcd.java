package io.kvorum.server.config;

import io.kvorum.server.config.Parsed.Notice;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;

/**
 * The etcd whose settings a rehearsal reads. Each release ignores the keys and variables that it
 * does not know, whereas Kvorum applies those of all releases.
 *
 * @param directory its working directory, where relative paths begin
 */
public record ReplacedEtcd(int minor, int patch, Path directory) {
  private static final int NONE = Integer.MAX_VALUE;

  /** The first patch release of 3.5 that has the option. */
  private static final Map<String, Integer> OPTIONS_SINCE =
      Map.of(
          "max-concurrent-streams", 5,
          "tls-min-version", 8,
          "tls-max-version", 8,
          "listen-client-http-urls", 8,
          "feature-gates", NONE,
          "max-learners", NONE);

  /** The first patch release of 3.5 that reads the option from a file. */
  private static final Map<String, Integer> KEYS_SINCE =
      Map.of(
          "socket-reuse-port", 10,
          "socket-reuse-address", 10,
          "peer-cert-allowed-cn", 14,
          "peer-cert-allowed-hostname", 14,
          "client-cert-allowed-hostname", 14);

  void apply(FlagTable table, FlagValues values, List<Notice> notices) {
    TreeSet<String> ignored = new TreeSet<>(values.legacy().translated);
    values.names().stream()
        .filter(name -> values.hasEffect(name) && ignores(table.get(name), table, values))
        .forEach(ignored::add);
    if (isBefore(14) && !values.strings(TlsChecks.CLIENT_ALLOWED_CN).isEmpty()) {
      ignored.add(TlsChecks.CLIENT_ALLOWED_CN);
    }
    // etcd refuses an unknown flag, so such a flag was added for Kvorum.
    ignored.removeAll(values.onCommandLine());
    String hint = "etcd 3.%d.%d does not have it; remove it until the migration is done";
    for (String name : ignored) {
      String key = values.isOfFile() ? name : Flag.environment(name);
      notices.add(Notice.ignoredByEtcd(key, hint.formatted(minor, patch)));
    }
    resolvePaths(table, values);
  }

  /** etcd 3.6 has both the experimental flags of 3.5 and their replacements. */
  private boolean ignores(Flag flag, FlagTable table, FlagValues values) {
    String name = flag.name();
    if (flag.isGate()) {
      return minor > 6 && !values.text("feature-gates").contains(flag.replacement() + "=");
    } else if (flag.replacement() != null) {
      return minor > 6 && !values.isGiven(flag.replacement());
    } else if (table.get("experimental-" + name) != null) {
      return minor < 6 && !values.givenText("experimental-" + name).equals(values.text(name));
    }
    return isBefore(OPTIONS_SINCE.getOrDefault(name, 0))
        || (values.isOfFile() && isBefore(KEYS_SINCE.getOrDefault(name, 0)));
  }

  private boolean isBefore(int patchOf35) {
    return minor == 5 && patch < patchOf35;
  }

  /** Java cannot change its working directory. */
  private void resolvePaths(FlagTable table, FlagValues values) {
    if (values.text("data-dir").isEmpty()) {
      values.set(table.get("data-dir"), values.text("name") + ".etcd");
    }
    for (String name : List.copyOf(values.names())) {
      String value = values.givenText(name);
      if (name.matches(".*-(dir|file)") && !value.isEmpty()) {
        values.set(table.get(name), directory.resolve(value).toString());
      } else if (name.equals("auth-token")) {
        String prefix = Matcher.quoteReplacement(directory + "/");
        values.set(table.get(name), value.replaceAll("(?<=-key=)(?=[^/,])", prefix));
      }
    }
  }
}
