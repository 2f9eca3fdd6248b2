package io.kvorum.operator.console;

import java.util.List;
import java.util.Map;

/**
 * An authenticated user of the console.
 *
 * @param uid empty if the user has none
 * @param extra further attributes from the authenticator
 */
public record Caller(
    String name, String uid, List<String> groups, Map<String, List<String>> extra) {

  public Caller {
    groups = List.copyOf(groups);
    extra = Map.copyOf(extra);
  }
}
