package io.kvorum.server.config;

import io.kvorum.client.Redaction;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Values of the flags: those that were given, over the defaults of the table. A deprecated name counts for its replacement. */
final class FlagValues {
  private static final BigInteger UINT_MAX = BigInteger.TWO.pow(64).subtract(BigInteger.ONE);
  private static final BigInteger UINT32_MAX = BigInteger.TWO.pow(32).subtract(BigInteger.ONE);

  /** Of etcd 3.5 to 3.7. */
  private static final List<String> PHASES = List.of("not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone");

  /** The flags that take URLs, but are not parsed here. */
  private static final Pattern ENDPOINT_FLAGS = Pattern.compile("initial-cluster|standby-of|.*-endpoints|.*tracing-address");

  private final FlagTable table;
  private final Map<String, String> given = new LinkedHashMap<>();
  private final Map<String, String> keys = new HashMap<>();
  private final Map<String, List<String>> lists = new HashMap<>();
  private final Set<String> onCommandLine = new LinkedHashSet<>();

  private final LegacyFlags legacy = new LegacyFlags();
  private final boolean ofFile;
  private String misspeltDataDir = "";

  FlagValues(FlagTable table) {
    this(table, false);
  }

  /**
   * @param ofFile whether they are a configuration file's, where some checks of the command line do not count
   */
  FlagValues(FlagTable table, boolean ofFile) {
    this.table = table;
    this.ofFile = ofFile;
  }

  boolean isOfFile() {
    return ofFile;
  }

  LegacyFlags legacy() {
    return legacy;
  }

  Set<String> names() {
    return given.keySet();
  }

  /** The names of the flags on the command line, including legacy ones. The parser adds them. */
  Set<String> onCommandLine() {
    return onCommandLine;
  }

  void remove(String name) {
    given.remove(name);
  }

  boolean isGiven(String name) {
    return given.containsKey(name);
  }

  /** Returns whether the flag is given under this name, works, and differs from its default. */
  boolean hasEffect(String name) {
    return isGiven(name) && table.get(name).works() && !givenText(name).equals(table.get(name).defaultValue());
  }

  /**
   * Sets one value.
   *
   * @throws IllegalArgumentException with the words of Go when the value does not fit the flag's kind
   */
  void set(Flag flag, String value) {
    if (ENDPOINT_FLAGS.matcher(flag.name()).matches() && Redaction.hasCredentials(value)) {
      throw new IllegalArgumentException(Redaction.NO_CREDENTIALS);
    }
    switch (flag.kind()) {
      case STRING, STRINGS, IGNORED -> {}
      case BOOL -> {
        if (GoSyntax.bool(value) == null) {
          throw new IllegalArgumentException("parse error");
        }
      }
      case INT -> GoSyntax.integer(value, BigInteger.valueOf(Long.MIN_VALUE), BigInteger.valueOf(Long.MAX_VALUE));
      case UINT -> GoSyntax.integer(value, BigInteger.ZERO, UINT_MAX);
      case UINT32 -> uint32(value);
      case DURATION -> GoSyntax.duration(value);
      case URLS -> {
        if (!value.isEmpty()) {
          Urls.parse(value);
        }
      }
      case ORIGINS -> {
        if (!value.isEmpty() && !value.equals("*")) {
          Urls.parse(value);
        }
      }
      case PHASES -> {
        for (String phase : value.split(",", -1)) {
          if (!PHASES.contains(phase)) {
            throw new IllegalArgumentException("invalid value " + GoSyntax.quote(phase));
          }
        }
      }
      case CLUSTER_STATE -> oneOf(value, List.of("new", "existing"));
      case FALLBACK -> oneOf(value, List.of("exit", "proxy"));
      case GATES -> FeatureGates.parse(value);
    }
    // As in etcd, a repeated --feature-gates adds to the earlier ones.
    boolean adds = flag.kind() == Flag.Kind.GATES && !ofFile && isGiven(flag.name());
    given.put(flag.name(), adds ? given.get(flag.name()) + "," + value : value);
  }

  private static void oneOf(String value, List<String> valid) {
    if (!valid.contains(value)) {
      throw new IllegalArgumentException("invalid value");
    }
  }

  /** Go's flags have no such kind: etcd's own gives the reason with more words. */
  private static void uint32(String value) {
    try {
      GoSyntax.integer(value, BigInteger.ZERO, UINT32_MAX);
    } catch (IllegalArgumentException e) {
      String reason = e instanceof NumberFormatException ? "invalid syntax" : e.getMessage();
      throw new IllegalArgumentException("strconv.ParseUint: parsing " + GoSyntax.quote(value) + ": " + reason, e);
    }
  }

  /** Sets what only the configuration file has, and no flag. */
  void setKey(String name, String value) {
    keys.put(name, value);
  }

  /** Sets what {@link #strings} returns. In the configuration file, an item may contain a comma. */
  void setList(String name, List<String> items) {
    lists.put(name, items);
  }

  /** Empty when the configuration file does not have it. */
  String key(String name) {
    return keys.getOrDefault(name, "");
  }

  /** The text that counts for a flag: given, given under its deprecated name, or the default. */
  String text(String name) {
    String value = given.get(name);
    if (value == null) {
      value = given.get("experimental-" + name);
    }
    return value == null ? table.get(name).defaultValue() : value;
  }

  /** The text as given under exactly this name; empty when it was not. */
  String givenText(String name) {
    return given.getOrDefault(name, "");
  }

  boolean bool(String name) {
    return Boolean.TRUE.equals(GoSyntax.bool(text(name)));
  }

  /** A number; what does not fit into a long (only for unsigned flags) is the largest long. */
  long number(String name) {
    BigInteger high = table.get(name).kind() == Flag.Kind.INT ? BigInteger.valueOf(Long.MAX_VALUE) : UINT_MAX;
    long value = GoSyntax.integer(text(name), BigInteger.valueOf(Long.MIN_VALUE), high);
    return table.get(name).kind() != Flag.Kind.INT && value < 0 ? Long.MAX_VALUE : value;
  }

  int intNumber(String name) {
    return (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, number(name)));
  }

  /** For the flags of which etcd takes a zero for the default. */
  long numberOrDefault(String name) {
    return number(name) == 0 ? Long.parseLong(table.get(name).defaultValue()) : number(name);
  }

  /** For the flags of which etcd takes a zero for the default. */
  Duration durationOrDefault(String name) {
    return duration(name).isZero() ? GoSyntax.duration(table.get(name).defaultValue()) : duration(name);
  }

  Duration duration(String name) {
    return GoSyntax.duration(text(name));
  }

  /** An empty text leaves the default in force, as in etcd. */
  List<String> urls(String name) {
    String value = text(name).isEmpty() ? table.get(name).defaultValue() : text(name);
    return value.isEmpty() ? List.of() : Urls.parse(value);
  }

  /** Whether a list was given that has items, but only empty ones. */
  boolean hasOnlyEmptyItems(String name) {
    return strings(name).isEmpty() && (isGiven(name) || !lists.getOrDefault(name, List.of()).isEmpty());
  }

  /** Unique strings in order. */
  List<String> strings(String name) {
    List<String> found = new ArrayList<>();
    for (String part : lists.getOrDefault(name, table.get(name) == null ? List.of() : List.of(text(name).split(",")))) {
      if (!part.isEmpty() && !found.contains(part)) {
        found.add(part);
      }
    }
    found.sort(null);
    return found;
  }

  /** All feature gates, also those set by their deprecated flags. */
  Map<String, Boolean> gates() {
    Map<String, Boolean> given = new TreeMap<>(FeatureGates.parse(text("feature-gates")));
    for (Flag flag : table.all().values()) {
      if (flag.isGate() && isGiven(flag.name())) {
        given.put(flag.replacement(), bool(flag.name()));
      }
    }
    return FeatureGates.resolve(given);
  }

  /**
   * Notes an unknown key or variable.
   *
   * @param name the flag's name that it would have
   * @param shown how a message may show it
   */
  void unknown(String name, String shown) {
    if (Spelling.nearest(name, table.currentNames()).filter("data-dir"::equals).isPresent()) {
      misspeltDataDir = shown;
    }
  }

  /** Returns the unknown key or variable that was probably meant to name the data directory, or the empty string. */
  String misspeltDataDir() {
    return misspeltDataDir;
  }
}
