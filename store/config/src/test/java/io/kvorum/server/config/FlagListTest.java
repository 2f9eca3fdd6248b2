package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Our flags beside etcd's. */
class FlagListTest {
  private static final FlagTable TABLE = FlagTable.create();

  /** The help shows something else than a value, or the value depends on others. */
  private static final List<String> DEFAULT_IN_WORDS = List.of("data-dir", "max-concurrent-streams", "backend-batch-interval");

  /** etcd's present flags, and those that it once had. */
  private static Map<String, String> list() throws IOException {
    Map<String, String> list = new TreeMap<>();
    for (String resource : List.of("etcd-flags.txt", "former-flags.txt")) {
      try (var in = FlagListTest.class.getResourceAsStream(resource)) {
        new String(in.readAllBytes(), StandardCharsets.UTF_8)
            .lines()
            .filter(line -> !line.startsWith("#"))
            .forEach(line -> list.put(line.split(" ", 2)[0], line.contains(" ") ? line.split(" ", 2)[1] : null));
      }
    }
    return list;
  }

  private static Parsed parse(Map<String, String> environment, String... arguments) {
    ConfigParser.FileReader noFiles =
        file -> {
          throw new NoSuchFileException(file.toString());
        };
    return new ConfigParser(TABLE, noFiles).parse(List.of(arguments), environment);
  }

  /** A value that fits the flag and is not its default, as far as possible without being refused for another reason. */
  private static String other(Flag flag) {
    return switch (flag.kind()) {
      case BOOL -> "true";
      case INT, UINT, UINT32 -> "1200";
      case DURATION -> "7s";
      default -> flag.defaultValue().isEmpty() ? "x" : flag.defaultValue();
    };
  }

  @Test
  void every_flag_of_etcd_is_known() throws IOException {
    assertThat(list().keySet()).hasSizeGreaterThan(130).allMatch(name -> TABLE.get(name) != null);
  }

  @Test
  void defaults_are_those_of_etcds_help() throws IOException {
    list()
        .forEach(
            (name, expected) -> {
              Flag flag = TABLE.get(name);
              if (expected == null || DEFAULT_IN_WORDS.contains(name)) {
                return;
              }
              if (flag.kind() == Flag.Kind.DURATION) {
                assertThat(GoSyntax.duration(flag.defaultValue())).as(name).isEqualTo(GoSyntax.duration(expected));
              } else if (name.equals("experimental-compact-hash-check-enabled")) {
                assertThat(flag.defaultValue()).as("the check is on, unlike in etcd").isEqualTo("true");
              } else {
                assertThat(flag.defaultValue()).as(name).isEqualTo(expected);
              }
            });
  }

  @Test
  void a_flag_that_cannot_be_honoured_refuses_the_start_and_every_other_is_taken_in_all_three_ways() throws IOException {
    for (String name : list().keySet()) {
      Flag flag = TABLE.get(name);
      if (flag.works()) {
        continue;
      }
      String value = other(flag);
      List<Parsed> ways =
          List.of(
              parse(Map.of(), "--" + name + "=" + value),
              parse(Map.of(flag.environment(), value)),
              new ConfigParser(TABLE, file -> name + ": \"" + value + "\"").parse(List.of("--config-file=x"), Map.of()));
      for (Parsed parsed : ways) {
        if (flag.effect() == Flag.Effect.NO_EFFECT) {
          assertThat(parsed).as(name).isInstanceOf(Parsed.Serve.class);
        } else {
          assertThat(parsed).as(name).isInstanceOf(Parsed.Refused.class);
          assertThat(((Parsed.Refused) parsed).refusal().keysAndValues().toString()).as(name).contains("--" + name + " is not supported: it belongs to etcd's v2 discovery");
        }
      }
    }
  }

  @Test
  void the_manual_lists_each_flag_with_its_default_and_apart_those_without_effect() throws IOException {
    String[] manual = Files.readString(Path.of("../../docs/configuration.md")).split("\n## Accepted without effect\n");
    assertThat(manual).hasSize(2);
    for (Flag flag : TABLE.all().values()) {
      if (flag.kind() == Flag.Kind.IGNORED || flag.replacement() != null) {
        continue;
      }
      String row = "\n| `" + flag.name() + "` | ";
      if (flag.works()) {
        assertThat(manual[0]).contains(row + defaultInManual(flag) + "| ");
      } else {
        assertThat(manual[0]).doesNotContain(row);
        assertThat(manual[1]).contains("`" + flag.name() + "`");
      }
    }
  }

  private static String defaultInManual(Flag flag) {
    return switch (flag.name()) {
      case "data-dir" -> "`NAME.etcd` ";
      case "log-rotation-config-json" -> "see below ";
      default -> flag.defaultValue().isEmpty() ? "" : "`" + flag.defaultValue() + "` ";
    };
  }

  @Test
  void rotation_needs_one_file_and_well_formed_options() {
    assertThat(refusal("--enable-log-rotation")).contains("--log-outputs requires a single file path when --log-rotate-config-json is defined");
    assertThat(refusal("--enable-log-rotation", "--log-outputs=a.log,b.log")).contains("requires a single file path");
    assertThat(refusal("--enable-log-rotation", "--log-outputs=a.log", "--log-rotation-config-json={")).contains("improperly formatted log rotation config");
    assertThat(refusal("--enable-log-rotation", "--log-outputs=a.log", "--log-rotation-config-json={\"maxsize\": \"x\"}"))
        .contains("invalid log rotation config: json: cannot unmarshal string into Go struct field logRotationConfig.Logger.maxsize of type int");
    Parsed parsed = parse(Map.of(), "--enable-log-rotation", "--log-outputs=stderr,a.log", "--log-rotation-config-json={\"maxage\": 3, \"compress\": true}");
    var rotation = ((Parsed.Serve) parsed).config().log().rotation();
    assertThat(rotation.maxBytes()).isEqualTo(100 << 20);
    assertThat(rotation.maxAgeDays()).isEqualTo(3);
    assertThat(rotation.compress()).isTrue();
  }

  private static String refusal(String... arguments) {
    Parsed parsed = parse(Map.of(), arguments);
    assertThat(parsed).isInstanceOf(Parsed.Refused.class);
    return ((Parsed.Refused) parsed).refusal().keysAndValues().toString();
  }

  @Test
  void sections_of_the_configuration_file_set_flags() {
    String yaml = "socket-options:\n  reuse-port: true\n  reuse-address: true\n";
    Parsed parsed = new ConfigParser(TABLE, file -> yaml).parse(List.of("--config-file=x"), Map.of());
    assertThat(((Parsed.Serve) parsed).config().listen().reusePort()).isTrue();
    String fallback = "discovery-fallback: 'proxy'\nproxy: 'off'\nproxy-failure-wait: 5000\nversion: true\n";
    assertThat(new ConfigParser(TABLE, file -> fallback).parse(List.of("--config-file=x"), Map.of())).isInstanceOf(Parsed.Serve.class);
  }

  /** A flag that no code names is accepted, and silently does nothing. */
  @Test
  void each_flag_that_works_is_read() throws IOException {
    StringBuilder code = new StringBuilder();
    try (Stream<Path> files = Files.walk(Path.of(".."))) {
      for (Path file : files.filter(one -> one.toString().matches(".*/src/main/java/.*(?<!/FlagTable)[.]java")).toList()) {
        code.append(Files.readString(file));
      }
    }
    assertThat(TABLE.all().values())
        .filteredOn(flag -> flag.works() && flag.replacement() == null)
        .extracting(Flag::name)
        .filteredOn(name -> code.indexOf('"' + name.replaceFirst("^peer-", "") + '"') < 0 && code.indexOf('"' + name + '"') < 0)
        .isEmpty();
  }
}
