package io.kvorum.server.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Reads the mappings of one configuration file as etcd does.
 *
 * <ul>
 *   <li>Keys are case-insensitive. Several spellings of a key are returned in sorted order, so the
 *       lower-case one comes last and wins.
 *   <li>If a key is repeated, its last value counts.
 *   <li>A merge key ({@code <<}) counts as its entries written in its place, so it overrides the
 *       keys before it.
 * </ul>
 */
final class FileSection {
  private static final int MERGE_DEPTH_MAX = 50;

  /** Aliases can make a small file expand to any size, so this limits the entries of all calls. */
  private int entriesLeft = YamlDocument.VALUES_MAX;

  /**
   * One entry of a mapping.
   *
   * @param key in lower case
   * @param path the keys from the top of the file to this one, as written, joined by dots
   * @param repeated whether the same mapping has the key on an earlier line too
   */
  record Entry(String key, String path, Node content, boolean repeated) {}

  /**
   * Returns the entries of the mapping at the given path. The top-level mapping has an empty path.
   */
  List<Entry> entries(String path, MappingNode mapping) throws ConfigException {
    Map<String, Map<String, Entry>> spellings = new LinkedHashMap<>();
    collect(path.isEmpty() ? "" : path + ".", mapping, 0, spellings);
    List<Entry> entries = new ArrayList<>();
    spellings.values().forEach(all -> entries.addAll(all.values()));
    return entries;
  }

  private void collect(
      String prefix, Node node, int depth, Map<String, Map<String, Entry>> spellings)
      throws ConfigException {
    if (!(node instanceof MappingNode mapping)) {
      throw malformed("map merge requires map or sequence of maps as the value");
    }
    entriesLeft -= 1 + mapping.getValue().size();
    if (depth > MERGE_DEPTH_MAX || entriesLeft < 0) {
      throw malformed("document contains excessive aliasing, or an anchor that contains itself");
    }
    Set<String> seen = new HashSet<>();
    for (NodeTuple tuple : mapping.getValue()) {
      String written = tuple.getKeyNode() instanceof ScalarNode key ? YamlScalar.text(key) : "";
      Node content = tuple.getValueNode();
      if (written.equals("<<")
          && Set.of(YamlDocument.PLAIN, Tag.MERGE).contains(tuple.getKeyNode().getTag())) {
        // In a list of mappings, the first one wins.
        for (Node merged :
            content instanceof SequenceNode list ? list.getValue().reversed() : List.of(content)) {
          collect(prefix, merged, depth + 1, spellings);
        }
      } else {
        String key = written.toLowerCase(Locale.ROOT);
        spellings
            .computeIfAbsent(key, _ -> new TreeMap<>())
            .put(written, new Entry(key, prefix + written, content, !seen.add(key)));
      }
    }
  }

  private static ConfigException malformed(String problem) {
    return new ConfigException("error converting YAML to JSON: yaml: " + problem);
  }
}
