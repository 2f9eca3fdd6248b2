package io.kvorum.server.config;

import io.kvorum.client.Redaction;
import io.kvorum.server.config.FileSection.Entry;
import io.kvorum.server.config.Parsed.Notice;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * Reads etcd's YAML configuration file. Its keys are the names of flags, apart from a few sections.
 * The type of the flag decides how a value is read. Unknown keys are logged and ignored.
 */
final class ConfigFile {
  static final String UNKNOWN_KEY =
      "ignoring an unknown key of the configuration file; check its spelling and its section";

  private static final List<String> SECTIONS =
      List.of(
          "client-transport-security",
          "peer-transport-security",
          "socket-options",
          "discovery-config");
  private static final List<String> SECURITY_KEYS =
      List.of(
          "cert-file",
          "key-file",
          "client-cert-file",
          "client-key-file",
          "client-cert-auth",
          "trusted-ca-file",
          "auto-tls",
          "allowed-cn",
          "allowed-hostname",
          "skip-client-san-verification");
  private static final Map<String, String> CLIENT_NAMES =
      Map.of("allowed-hostname", "client-cert-allowed-hostname");
  private static final Map<String, String> PEER_NAMES =
      Map.of(
          "allowed-cn", "peer-cert-allowed-cn", "allowed-hostname", "peer-cert-allowed-hostname");

  /** Flags that etcd ignores in the file. Its sample has one with a value that the flag refuses. */
  static final Set<String> FLAGS_ALONE =
      Set.of("discovery-fallback", "config-file", "version", "v2-deprecation");

  /** Aliases can repeat a long text, so the length of the file does not limit that of a list. */
  private static final int LIST_CHARS_MAX = 1 << 20;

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

  /** A key that sets a flag. Of two such keys, the one with the higher rank counts. */
  private record Source(String path, int rank) {}

  private final Map<String, Source> sources = new LinkedHashMap<>();
  private final FlagTable table;
  private final FlagValues values;
  private final List<Notice> notices;
  private final FileSection sections = new FileSection();

  /** Creates the reader of one file, which adds to {@code values} and to {@code notices}. */
  ConfigFile(FlagTable table, FlagValues values, List<Notice> notices) {
    this.table = table;
    this.values = values;
    this.notices = notices;
  }

  void read(String file, String yaml) throws ConfigException {
    Optional<String> space = UnusualSpaces.inYaml(yaml);
    space.ifPresent(found -> notices.add(Notice.warn("in the configuration file, " + found)));
    String hint = space.map(found -> " (" + found + ")").orElse("");
    YamlDocument document;
    try {
      document = YamlDocument.parse(file, yaml);
    } catch (YamlEngineException e) {
      throw new ConfigException(
          "error converting YAML to JSON: yaml: " + YamlDocument.reason(e, yaml) + hint);
    }
    if (document.hasMore()) {
      notices.add(
          Notice.warn(
              "ignoring everything after the first YAML document of the configuration file; remove"
                  + " the '---' or '...' between its keys"));
    }
    if (document.root().isEmpty()) {
      notices.add(
          Notice.warn("the configuration file is empty, so all options have their defaults"));
      return;
    }
    if (!(document.root().get() instanceof MappingNode mapping)) {
      throw new ConfigException("error unmarshaling JSON: the file is not a mapping" + hint);
    }
    for (Entry entry : entries("", mapping)) {
      topLevel(entry);
    }
    sources.forEach((name, source) -> {
      String etcdKey = etcdKey(name);
      if (!source.path().equalsIgnoreCase(etcdKey) && values.hasEffect(name)) {
        notices.add(Notice.ignoredByEtcd(source.path(), "remove it, or move it to " + etcdKey));
      }
    });
  }

  /** Returns the path of the only key from which etcd reads this flag. */
  private static String etcdKey(String flag) {
    Map<String, String> paths = new HashMap<>();
    for (String key : SECURITY_KEYS) {
      paths.put(CLIENT_NAMES.getOrDefault(key, key), "client-transport-security." + key);
      paths.put(PEER_NAMES.getOrDefault(key, "peer-" + key), "peer-transport-security." + key);
    }
    DISCOVERY_NAMES.forEach((key, name) -> paths.put(name, "discovery-config." + key));
    paths.put("client-crl-file", "clienttlsinfo.crlfile");
    paths.put("peer-crl-file", "peertlsinfo.crlfile");
    paths.put("socket-reuse-port", "socket-options.reuse-port");
    paths.put("socket-reuse-address", "socket-options.reuse-address");
    return paths.getOrDefault(flag.replaceFirst("^experimental-", ""), flag);
  }

  private void topLevel(Entry entry) throws ConfigException {
    switch (entry.key()) {
      case "client-transport-security" -> security(entry, "", CLIENT_NAMES);
      case "peer-transport-security" -> security(entry, "peer-", PEER_NAMES);
      case "clienttlsinfo" -> revocationList(entry, "client-crl-file");
      case "peertlsinfo" -> revocationList(entry, "peer-crl-file");
      case "socket-options" -> {
        for (Entry option : inside(entry)) {
          set("socket-" + option.key(), option, List.of("reuse-port", "reuse-address"));
        }
      }
      case "discovery-config" -> discovery(entry, "");
      case "experimental-snapshot-catch-up-entries" ->
          set("experimental-snapshot-catchup-entries", entry, List.of());
      case String key when LegacyFlags.has(key) -> legacy(entry);
      case String key when FLAGS_ALONE.contains(key) ->
          notices.add(IgnoredOptions.withoutEffect(key));
      default -> {
        List<String> known = new ArrayList<>(table.currentNames());
        known.addAll(SECTIONS);
        set(entry.key(), entry, known);
      }
    }
  }

  private List<Entry> entries(String path, MappingNode mapping) throws ConfigException {
    List<Entry> entries = sections.entries(path, mapping);
    for (Entry entry : entries) {
      if (entry.repeated()) {
        notices.add(
            Notice.warn(
                "a key of the configuration file is repeated, and only one of its values counts",
                "key",
                shown(entry)));
      }
    }
    return entries;
  }

  /** A section that is no mapping is logged like an unknown key. */
  private List<Entry> inside(Entry section) throws ConfigException {
    if (section.content() instanceof MappingNode mapping) {
      return entries(section.path(), mapping);
    }
    if (!YamlScalar.isNull(section.content())) {
      unknown(section, List.of());
    }
    return List.of();
  }

  private void security(Entry section, String prefix, Map<String, String> names)
      throws ConfigException {
    if (!YamlScalar.isNull(section.content()) && !(section.content() instanceof MappingNode)) {
      throw new ConfigException("invalid " + section.key());
    }
    List<String> known = new ArrayList<>(SECURITY_KEYS);
    known.add(prefix.isEmpty() ? "client-crl-file" : "crl-file");
    for (Entry entry : inside(section)) {
      String name = names.getOrDefault(entry.key(), prefix + entry.key());
      if (name.equals(TlsChecks.CLIENT_ALLOWED_CN)) {
        boolean unset = YamlScalar.isNull(entry.content());
        values.setList(name, unset ? List.of() : list(name, entry.content()));
      } else if (name.equals("skip-client-san-verification")) {
        // A client port never compares addresses with certificates.
        notices.add(IgnoredOptions.withoutEffect(entry.path()));
      } else {
        set(name, entry, known);
      }
    }
  }

  /** etcd's file has no key for a CRL, but it accepts the names of the fields of its Go struct. */
  private void revocationList(Entry section, String flag) throws ConfigException {
    for (Entry entry : inside(section)) {
      set(entry.key().equals("crlfile") ? flag : "", entry, List.of("crlfile"));
    }
  }

  private void discovery(Entry section, String prefix) throws ConfigException {
    List<String> known =
        DISCOVERY_NAMES.keySet().stream()
            .filter(key -> key.startsWith(prefix))
            .map(key -> key.substring(prefix.length()).replaceFirst("\\..*", ""))
            .toList();
    for (Entry entry : inside(section)) {
      String key = prefix + entry.key();
      switch (key) {
        case "client", "client.secure", "client.auth" -> discovery(entry, key + ".");
        case "client.secure.server-name" ->
            values.setKey(DiscoveryChecks.SERVER_NAME, joined(key, entry.content()));
        case "client.auth.token" ->
            values.setKey(DiscoveryChecks.LOGIN_TOKEN, joined(key, entry.content()));
        default -> set(DISCOVERY_NAMES.getOrDefault(key, ""), entry, known);
      }
    }
  }

  private void legacy(Entry entry) throws ConfigException {
    String text =
        switch (entry.content()) {
          case ScalarNode scalar -> YamlScalar.bool(scalar).orElse(YamlScalar.text(scalar));
          case SequenceNode list
              when list.getValue().stream().allMatch(ScalarNode.class::isInstance) ->
              joined(entry.key(), list);
          default -> "";
        };
    values.legacy().set(entry.key(), text);
  }

  private void unknown(Entry entry, Collection<String> known) {
    values.unknown(entry.key(), shown(entry));
    Optional<String> meant =
        entry.path().contains(".") && !known.contains(entry.key()) && table.get(entry.key()) != null
            ? Optional.of("move it to the top level")
            : Spelling.nearest(entry.key(), known).map(key -> "did you mean " + key + "?");
    notices.add(
        meant
            .map(hint -> Notice.warn(UNKNOWN_KEY, "key", shown(entry), "hint", hint))
            .orElse(Notice.warn(UNKNOWN_KEY, "key", shown(entry))));
  }

  /** A value, which may be a secret, becomes part of its key if the colon has no space after it. */
  private static String shown(Entry entry) {
    return entry.path().replaceFirst("(?s)[:= ].+", " " + Redaction.MASK);
  }

  /** Returns the items of a sequence, which may contain commas, or of a comma-separated text. */
  private static List<String> list(String name, Node content) throws ConfigException {
    if (content instanceof ScalarNode scalar) {
      return List.of(YamlScalar.text(scalar).split(",", -1));
    }
    if (content instanceof MappingNode mapping && mapping.getValue().isEmpty()) {
      return List.of();
    }
    if (!(content instanceof SequenceNode sequence)
        || !sequence.getValue().stream().allMatch(ScalarNode.class::isInstance)) {
      throw new ConfigException(
          "invalid value for "
              + name
              + ": it must be one value or a list of values; check for a template placeholder or a"
              + " missing quote");
    }
    List<String> items = new ArrayList<>();
    int chars = 0;
    for (Node item : sequence.getValue()) {
      items.add(YamlScalar.text((ScalarNode) item));
      chars += items.getLast().length();
      if (chars > LIST_CHARS_MAX) {
        throw new ConfigException(
            "invalid value for "
                + name
                + ": the list has more than "
                + LIST_CHARS_MAX
                + " characters");
      }
    }
    return Collections.unmodifiableList(items);
  }

  private static String joined(String name, Node content) throws ConfigException {
    return content instanceof ScalarNode scalar
        ? YamlScalar.text(scalar)
        : String.join(",", list(name, content));
  }

  /** Returns the value as the text that the flag would get on the command line. */
  private static String flagText(Flag flag, Node content) throws ConfigException {
    if (!(content instanceof ScalarNode scalar)) {
      return joined(flag.name(), content);
    }
    Optional<String> typed =
        switch (flag.kind()) {
          case BOOL -> YamlScalar.bool(scalar);
          case INT, UINT, UINT32 -> YamlScalar.integer(scalar);
          case DURATION -> YamlScalar.integer(scalar).map(nanos -> nanos + "ns");
          default ->
              flag.name().equals("auto-compaction-retention")
                  ? YamlScalar.integer(scalar)
                  : Optional.empty();
        };
    return typed.orElse(YamlScalar.text(scalar));
  }

  /**
   * Returns whether an earlier key for the same flag counts instead. As in etcd, a section's own
   * key wins over the top level, which wins over a key in the wrong section.
   */
  private boolean isOverridden(String name, Entry entry, Collection<String> known) {
    int rank = !entry.path().contains(".") ? 1 : known.contains(entry.key()) ? 2 : 0;
    Source own = new Source(entry.path(), rank);
    Source earlier = sources.getOrDefault(name, own);
    boolean overridden = earlier.rank() > rank;
    sources.put(name, overridden ? earlier : own);
    if (earlier.rank() != rank) {
      notices.add(
          Notice.warn(
              "ignoring a key of the configuration file, because another key sets the same option;"
                  + " remove one of them",
              "key",
              (overridden ? own : earlier).path(),
              "used-key",
              sources.get(name).path()));
    }
    return overridden;
  }

  /**
   * Sets the flag of this name.
   *
   * @param known the keys of the entry's section, for a suggestion if there is no such flag
   */
  private void set(String name, Entry entry, Collection<String> known) throws ConfigException {
    Flag flag = table.get(name);
    if (flag == null) {
      unknown(entry, known);
      return;
    }
    if (YamlScalar.isNull(entry.content())) {
      return;
    }
    if (flag.kind() == Flag.Kind.IGNORED) {
      notices.add(IgnoredOptions.withoutEffect(entry.path()));
      return;
    }
    String text = flagText(flag, entry.content());
    // An empty value stands for the default, but etcd derives its ids from an empty token too.
    // An empty name in a list of allowed names gets a warning later.
    boolean emptyCounts =
        name.equals("initial-cluster-token")
            || (name.contains("-allowed-")
                && (entry.content() instanceof SequenceNode items
                    ? !items.getValue().isEmpty()
                    : entry.content() instanceof ScalarNode && !name.equals(entry.key())));
    if ((text.isEmpty() && !emptyCounts) || isOverridden(name, entry, known)) {
      return;
    }
    try {
      // In the file, etcd takes a validity of zero for the default.
      values.set(
          flag,
          name.equals("self-signed-cert-validity") && text.equals("0")
              ? flag.defaultValue()
              : text);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "invalid value "
              + GoSyntax.quote(Redaction.value(flag.name(), text))
              + " for "
              + flag.name()
              + ": "
              + e.getMessage());
    }
    if (flag.kind() == Flag.Kind.STRINGS) {
      values.setList(name, list(name, entry.content()));
    }
  }
}
