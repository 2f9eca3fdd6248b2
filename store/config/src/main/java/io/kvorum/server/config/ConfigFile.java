package io.kvorum.server.config;

import io.kvorum.client.Redaction;
import io.kvorum.server.config.FileSection.Entry;
import io.kvorum.server.config.Parsed.Notice;
import java.io.StringReader;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

/** etcd's YAML configuration file: keys are names of flags in any letter case, TLS settings stand in two sections, unknown keys are logged and ignored. */
final class ConfigFile {
  static final String UNKNOWN_KEY = "ignoring an unknown key of the configuration file; check its spelling and its section";

  static final int VALUES_MAX = 20_000;

  private static final Map<String, String> CLIENT_NAMES = Map.of("allowed-hostname", "client-cert-allowed-hostname");
  private static final Map<String, String> PEER_NAMES = Map.of("allowed-cn", "peer-cert-allowed-cn", "allowed-hostname", "peer-cert-allowed-hostname");

  /** Flags that are no keys of the file: etcd passes over them there, and its own sample names one with a value that the flag would refuse. */
  private static final Set<String> FLAGS_ALONE = Set.of("discovery-fallback", "config-file", "version", "v2-deprecation");

  /** YAML separates a value from its key by tabs too; this reader knows blanks alone. */
  private static final Pattern TAB_BEFORE_VALUE = Pattern.compile("^( *[\\w-]+:) *\\t[ \\t]*", Pattern.MULTILINE);

  /** The keys below {@code discovery-config}, with the flags that they stand for. */
  private static final Map<String, String> DISCOVERY_NAMES =
      Map.ofEntries(
          Map.entry("token", "discovery-token"),
          Map.entry("client.endpoints", "discovery-endpoints"),
          Map.entry("client.dial-timeout", "discovery-dial-timeout"),
          Map.entry("client.request-timeout", "discovery-request-timeout"),
          Map.entry("client.keepalive-time", "discovery-keepalive-time"),
          Map.entry("client.keepalive-timeout", "discovery-keepalive-timeout"),
          Map.entry("client.secure.cert", "discovery-cert"),
          Map.entry("client.secure.key", "discovery-key"),
          Map.entry("client.secure.cacert", "discovery-cacert"),
          Map.entry("client.secure.insecure-transport", "discovery-insecure-transport"),
          Map.entry("client.secure.insecure-skip-tls-verify", "discovery-insecure-skip-tls-verify"),
          Map.entry("client.auth.username", "discovery-user"),
          Map.entry("client.auth.password", "discovery-password"));

  private final FlagTable table;
  private final List<Notice> notices;

  /**
   * @param notices gets a warning for each unknown key
   */
  ConfigFile(FlagTable table, List<Notice> notices) {
    this.table = table;
    this.notices = notices;
  }

  /** Reads the text of a file into {@code values}. */
  void read(String file, String yaml, FlagValues values) throws ConfigException {
    Optional<String> space = UnusualSpaces.inYaml(yaml);
    space.ifPresent(found -> notices.add(Notice.warn("in the configuration file, " + found)));
    String hint = space.map(found -> " (" + found + ")").orElse("");
    Object root;
    try {
      root = load(file, TAB_BEFORE_VALUE.matcher(yaml).replaceAll("$1 "));
    } catch (YAMLException e) {
      throw new ConfigException("error converting YAML to JSON: yaml: " + reason(e) + hint);
    }
    if (root == null) {
      return;
    }
    if (!(root instanceof Map<?, ?> map)) {
      throw new ConfigException("error unmarshaling JSON: the file is not a mapping" + hint);
    }
    for (Entry entry : FileSection.entries("", map)) {
      switch (entry.key()) {
        case "client-transport-security" -> security(entry, "", CLIENT_NAMES, values);
        case "peer-transport-security" -> security(entry, "peer-", PEER_NAMES, values);
        case "socket-options" -> {
          for (Entry option : inside(entry)) {
            set(values, "socket-" + option.key(), option);
          }
        }
        case "discovery-config" -> discovery(entry, "", values);
        case "experimental-snapshot-catch-up-entries" -> set(values, "experimental-snapshot-catchup-entries", entry);
        default -> {
          if (LegacyFlags.has(entry.key())) {
            values.legacy().set(entry.key(), entry.content() instanceof List<?> list ? list.stream().map(ConfigFile::text).collect(Collectors.joining(",")) : text(entry.content()));
          } else if (!FLAGS_ALONE.contains(entry.key())) {
            set(values, entry.key(), entry);
          }
        }
      }
    }
  }

  /** Counts the values first, because each takes a hundred times the space of the shortest text. */
  private static Object load(String file, String text) {
    Yaml parser = new Yaml(new SafeConstructor(new LoaderOptions()));
    if (StreamSupport.stream(parser.parse(new StringReader(text)).spliterator(), false).skip(VALUES_MAX).findAny().isPresent()) {
      throw new YAMLException(file + " has more than the limit of " + VALUES_MAX + " keys and values");
    }
    try {
      return parser.load(text);
    } catch (IllegalArgumentException | ClassCastException wrongType) {
      // The library's message repeats the value.
      throw new YAMLException("a value does not have the type that is written before it");
    }
  }

  /** In etcd's form: the line, and what is wrong there. */
  private static String reason(YAMLException broken) {
    if (!(broken instanceof MarkedYAMLException marked) || marked.getProblemMark() == null) {
      return Redaction.yamlProblem(broken.getMessage().lines().findFirst().orElse(""));
    }
    String problem = marked.getProblem().contains("\\t(TAB)") ? "found a tab character that violates indentation" : Redaction.yamlProblem(marked.getProblem());
    return "line " + (marked.getProblemMark().getLine() + 1) + ": " + problem;
  }

  /** A section that is no mapping is logged like an unknown key. */
  private List<Entry> inside(Entry section) {
    if (section.content() instanceof Map<?, ?> map) {
      return FileSection.entries(section.path(), map);
    }
    if (section.content() != null) {
      unknown(section);
    }
    return List.of();
  }

  private void security(Entry section, String prefix, Map<String, String> names, FlagValues values) throws ConfigException {
    if (section.content() != null && !(section.content() instanceof Map<?, ?>)) {
      throw new ConfigException("invalid " + section.key());
    }
    for (Entry entry : inside(section)) {
      String name = names.getOrDefault(entry.key(), prefix + entry.key());
      if (name.equals(TlsChecks.CLIENT_ALLOWED_CN)) {
        values.setKey(name, joined(name, entry.content()));
      } else if (!name.equals("skip-client-san-verification")) {
        // That key is valid here, but a client port never compares addresses with certificates.
        set(values, name, entry);
      }
    }
  }

  private void discovery(Entry section, String prefix, FlagValues values) throws ConfigException {
    for (Entry entry : inside(section)) {
      String key = prefix + entry.key();
      switch (key) {
        case "client", "client.secure", "client.auth" -> discovery(entry, key + ".", values);
        case "client.secure.server-name" -> values.setKey(DiscoveryChecks.SERVER_NAME, text(entry.content()));
        case "client.auth.token" -> values.setKey(DiscoveryChecks.LOGIN_TOKEN, text(entry.content()));
        default -> set(values, DISCOVERY_NAMES.getOrDefault(key, ""), entry);
      }
    }
  }

  /** Never with the value, which may be a secret, and which becomes part of the key if the space after the colon is missing. */
  private void unknown(Entry entry) {
    notices.add(Notice.warn(UNKNOWN_KEY, "key", entry.path().replaceFirst("(?s)[:= ].+", " " + Redaction.MASK)));
  }

  private static String text(Object content) {
    return content == null || FileSection.isNested(content) ? "" : String.valueOf(content);
  }

  /** A value or a list of values, as the text of a flag. */
  private static String joined(String name, Object content) throws ConfigException {
    // By references a value may hold itself, or more than memory.
    if (content instanceof Map<?, ?> map && !map.isEmpty() || content instanceof Collection<?> list && list.stream().anyMatch(FileSection::isNested)) {
      throw new ConfigException("invalid value for " + name + ": it is one value, or a list of such");
    }
    return content instanceof Collection<?> list ? list.stream().map(String::valueOf).collect(Collectors.joining(",")) : text(content);
  }

  private void set(FlagValues values, String name, Entry entry) throws ConfigException {
    Flag flag = table.get(name);
    if (flag == null) {
      unknown(entry);
      return;
    }
    if (entry.content() == null || flag.kind() == Flag.Kind.IGNORED) {
      return;
    }
    String text =
        switch (entry.content()) {
          case Integer nanos when flag.kind() == Flag.Kind.DURATION -> nanos + "ns";
          case Long nanos when flag.kind() == Flag.Kind.DURATION -> nanos + "ns";
          case Double number when number == Math.rint(number) -> Long.toString(number.longValue());
          default -> joined(name, entry.content());
        };
    // An empty string or list stands for the default, as an absent key does.
    if (text.isEmpty() || text.equals("{}")) {
      return;
    }
    try {
      values.set(flag, text);
    } catch (IllegalArgumentException e) {
      throw new ConfigException("invalid value " + GoSyntax.quote(Redaction.value(flag.name(), text)) + " for " + flag.name() + ": " + e.getMessage());
    }
  }
}
