package io.kvorum.server.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * A mapping of the configuration file, read as etcd reads it: keys are case-insensitive. If a key
 * appears in several spellings, they are returned in sorted order, so the lower-case one comes last
 * and wins.
 */
final class FileSection {
  private FileSection() {}

  /**
   * One entry of a mapping.
   *
   * @param key in lower case
   * @param path the keys from the top of the file to this one, as written, joined by dots
   */
  record Entry(String key, String path, Object content) {}

  /**
   * Returns the entries of the mapping at the given path. The top-level mapping has an empty path.
   */
  static List<Entry> entries(String path, Map<?, ?> mapping) {
    Map<String, TreeMap<String, Object>> spellings = new LinkedHashMap<>();
    mapping.forEach(
        (key, content) -> {
          // A key that is no scalar may contain itself, so it is never turned into text.
          String written = isNested(key) ? "" : String.valueOf(key);
          spellings
              .computeIfAbsent(written.toLowerCase(Locale.ROOT), _ -> new TreeMap<>())
              .put(written, content);
        });
    String prefix = path.isEmpty() ? "" : path + ".";
    List<Entry> entries = new ArrayList<>();
    spellings.forEach(
        (key, all) ->
            all.forEach(
                (written, content) -> entries.add(new Entry(key, prefix + written, content))));
    return entries;
  }

  static boolean isNested(Object content) {
    return content instanceof Collection<?> || content instanceof Map<?, ?>;
  }
}
