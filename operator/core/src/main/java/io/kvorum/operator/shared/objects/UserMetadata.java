package io.kvorum.operator.shared.objects;

import io.kvorum.operator.crd.Api;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** Combines the labels or annotations that a user asks for with the operator's own. */
public final class UserMetadata {
  private UserMetadata() {}

  /**
   * Merges both maps, and the operator's value wins a conflict. The user's keys with the prefix
   * {@code kvorum.io/} are dropped, because the operator relies on them to identify its objects.
   */
  public static Map<String, String> merge(Map<String, String> user, Map<String, String> own) {
    Map<String, String> merged = new LinkedHashMap<>(new TreeMap<>(user));
    merged.keySet().removeIf(key -> key.startsWith(Api.GROUP + "/"));
    merged.putAll(own);
    return merged;
  }
}
