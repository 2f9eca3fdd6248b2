package io.kvorum.operator.console;

import java.util.List;
import java.util.Map;

/**
 * Who asks.
 *
 * @param name of the user
 * @param uid of the user, empty for none
 * @param extra what else the authenticator says
 */
public record Caller(
    String name, String uid, List<String> groups, Map<String, List<String>> extra) {
  /** Keeps copies. */
  public Caller {
    groups = List.copyOf(groups);
    extra = Map.copyOf(extra);
  }
}
