package io.kvorum.server.config;

import io.kvorum.server.config.Parsed.Notice;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.api.lowlevel.Present;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * Keeps a member on its data if a release before 0.5.0 read its configuration file differently.
 * Those releases applied the types of YAML 1.1 to all values, so {@code data-dir: 010} named the
 * directory {@code 8}, and a date was printed in the local time zone.
 */
final class FormerReading {
  private static final String FORCE_TOKEN = "force-new-cluster-token";
  private static final Set<String> KEYS = Set.of("name", "data-dir", "wal-dir", FORCE_TOKEN);

  private FormerReading() {}

  /** Replaces the directories in {@code values} with the former ones, if the data is in those. */
  static void apply(String yaml, FlagTable table, FlagValues values, List<Notice> notices)
      throws ConfigException {
    Map<String, String> former = read(yaml);
    String name = former.getOrDefault("name", values.text("name"));
    String data = values.text("data-dir");
    data = data.isEmpty() ? values.text("name") + ".etcd" : data;
    String formerData =
        former.getOrDefault("data-dir", values.isGiven("data-dir") ? data : name + ".etcd");
    if (!formerData.equals(data) && Files.exists(marker(formerData))) {
      if (Files.exists(marker(data))) {
        throw new ConfigException(
            ("both %s and %s hold the data of a member. The configuration file names the first,"
                    + " but Kvorum before 0.5.0 used the second. Write the right one into data-dir,"
                    + " in quotes")
                .formatted(GoSyntax.quote(data), GoSyntax.quote(formerData)));
      }
      keep(table.get("data-dir"), formerData, values, notices);
      data = formerData;
    }
    String wal = former.getOrDefault("wal-dir", values.text("wal-dir"));
    if (!wal.equals(values.text("wal-dir"))
        && Files.exists(marker(data))
        && Files.exists(Path.of(wal))
        && !Files.exists(Path.of(values.text("wal-dir")))) {
      keep(table.get("wal-dir"), wal, values, notices);
    }
    // The cluster id shows whether this token has been used. If it changed with the release, a key
    // that was left in the file would drop the other members again.
    if (former.containsKey(FORCE_TOKEN)) {
      values.set(table.get(FORCE_TOKEN), former.get(FORCE_TOKEN));
    }
  }

  private static Path marker(String dataDirectory) {
    return Path.of(dataDirectory, "member", "kvorum");
  }

  private static void keep(Flag flag, String directory, FlagValues values, List<Notice> notices) {
    values.set(flag, directory);
    notices.add(
        Notice.warn(
            "using the directory that Kvorum before 0.5.0 derived from the configuration file,"
                + " because the data is there; write its name into the file, in quotes",
            "key",
            flag.name(),
            "directory",
            directory));
  }

  /** Returns nothing if those releases refused the file. */
  private static Map<String, String> read(String yaml) {
    Object root;
    try {
      // Only the library of those releases has their types. It refuses some tabs and escapes, which
      // the present library leaves out when it writes the same document again.
      Iterable<Event> events = new Parse(LoadSettings.builder().build()).parseString(yaml);
      String plain = new Present(DumpSettings.builder().build()).emitToString(events.iterator());
      root = new Yaml(new SafeConstructor(new LoaderOptions())).load(plain);
    } catch (YamlEngineException
        | YAMLException
        | IllegalArgumentException
        | ClassCastException refused) {
      return Map.of();
    }
    Map<String, Object> bySpelling = new TreeMap<>();
    if (root instanceof Map<?, ?> mapping) {
      mapping.forEach((key, value) -> bySpelling.put(key instanceof String k ? k : "", value));
    }
    Map<String, String> texts = new HashMap<>();
    bySpelling.forEach((written, value) -> {
      String key = written.toLowerCase(Locale.ROOT);
      if (KEYS.contains(key) && !text(value).isEmpty()) {
        texts.put(key, text(value));
      }
    });
    return Collections.unmodifiableMap(texts);
  }

  private static String text(Object value) {
    return switch (value) {
      case null -> "";
      case Collection<?> _, Map<?, ?> _, byte[] _ -> "";
      case Double number when number == Math.rint(number) -> Long.toString(number.longValue());
      default -> String.valueOf(value);
    };
  }
}
