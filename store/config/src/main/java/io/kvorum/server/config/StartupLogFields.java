package io.kvorum.server.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The options that a member logs at startup, so that a user can see the effective values. */
public final class StartupLogFields {
  private static final List<String> LOGGED =
      List.of(
          "wal-dir",
          "snapshot-count",
          "max-wals",
          "initial-election-tick-advance",
          "initial-cluster-state",
          "initial-cluster-token",
          "auto-compaction-mode",
          "auto-compaction-retention",
          "max-txn-ops",
          "max-concurrent-streams",
          "max-learners",
          "corrupt-check-time",
          "feature-gates",
          "cors",
          "host-whitelist",
          "cert-file",
          "client-cert-auth",
          "trusted-ca-file",
          "peer-cert-file",
          "peer-client-cert-auth",
          "peer-trusted-ca-file");

  private StartupLogFields() {}

  /** Returns the given keys and values of a log line, followed by those of the options. */
  public static Object[] appendTo(ServerConfig config, Object... keysAndValues) {
    FlagTable table = FlagTable.create();
    FlagValues values = new FlagValues(table, true);
    config.options().given().forEach((name, value) -> values.set(table.get(name), value));
    if (config.cluster().token().isEmpty()) {
      // The options omit empty values.
      values.set(table.get("initial-cluster-token"), "");
    }
    List<Object> line = new ArrayList<>(Arrays.asList(keysAndValues));
    for (String name : LOGGED) {
      line.add(name);
      line.add(
          switch (table.get(name).kind()) {
            case BOOL -> values.bool(name);
            case INT, UINT, UINT32 -> values.number(name);
            case STRINGS -> values.strings(name);
            case ORIGINS -> config.http().cors();
            default -> values.text(name);
          });
    }
    return line.toArray();
  }
}
