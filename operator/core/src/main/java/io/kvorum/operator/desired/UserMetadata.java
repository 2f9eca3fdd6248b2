package io.kvorum.operator.desired;

import io.kvorum.operator.api.Api;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** Combines the labels or annotations that a user asks for with the operator's own. */
public final class UserMetadata {
  private UserMetadata() {}

  /**
   * Returns both, and the operator's value where both have a key. A user's keys with the prefix
   * {@code kvorum.io/} are left out, because the operator finds and judges its objects by them.
   */
  public static Map<String, String> merge(Map<String, String> user, Map<String, String> own) {
    Map<String, String> merged = new LinkedHashMap<>(new TreeMap<>(user));
    merged.keySet().removeIf(key -> key.startsWith(Api.GROUP + "/"));
    merged.putAll(own);
    return merged;
  }
}
