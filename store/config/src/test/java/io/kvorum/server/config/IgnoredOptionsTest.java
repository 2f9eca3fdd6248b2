package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IgnoredOptionsTest {
  private static Parsed parse(String file, Map<String, String> variables, String... arguments) {
    return new ConfigParser(FlagTable.create(), _ -> file).parse(List.of(arguments), variables);
  }

  private static String warnings(Parsed parsed) {
    return ((Parsed.Serve) parsed)
        .notices().stream()
            .filter(notice -> notice.severity() == Parsed.Severity.WARN)
            .toList()
            .toString();
  }

  @Test
  void eachFlagAndVariableBesideAFileIsNamedWithoutItsValue() {
    Parsed parsed =
        parse(
            "name: m",
            Map.of("ETCD_DISCOVERY_PASSWORD", "hidden", "ETCD_CONFIG_FILE", "f", "HOME", "/"),
            "--force-new-cluster",
            "--data-dir=hidden",
            "--debug");
    assertThat(warnings(parsed))
        .contains("ignoring --force-new-cluster,", "ignoring --data-dir,", "ignoring --debug,")
        .contains("ignoring ETCD_DISCOVERY_PASSWORD,", "set discovery-password in the file")
        .doesNotContain("hidden", "ETCD_CONFIG_FILE", "HOME");
  }

  @Test
  void eachFlagWithoutEffectIsNamedInAllForms() {
    assertThat(FlagTable.create().all().values())
        .filteredOn(flag -> flag.effect() == Flag.Effect.NO_EFFECT)
        .hasSizeGreaterThan(30)
        .allSatisfy(flag -> {
          String value = flag.defaultValue().isEmpty() ? "x" : flag.defaultValue();
          String expected = IgnoredOptions.withoutEffect(flag.name()).toString();
          assertThat(expected).contains(flag.name());
          assertThat(
                  List.of(
                      parse("", Map.of(), "--" + flag.name() + "=" + value),
                      parse("", Map.of(flag.environment(), value)),
                      parse(flag.name() + ": " + value, Map.of(), "--config-file=f")))
              .allSatisfy(parsed -> assertThat(warnings(parsed)).contains(expected));
        });
  }

  @Test
  void theFlagConfigLeadsToConfigFile() {
    assertThat(warnings(parse("", Map.of(), "--config=f"))).contains("use --config-file");
    assertThat(((Parsed.Refused) parse("", Map.of(), "--config", "f")).reason())
        .contains("did you mean --config-file?");
  }

  @ParameterizedTest
  @CsvSource({
    "datadir,data-dir",
    "data_dir,data-dir",
    "nmae,name",
    "listen-client-url,listen-client-urls",
    "quota-backend,quota-backend-bytes",
    "experimental-max-learners,max-learners"
  })
  void aMistypedNameGetsASuggestionInAllForms(String typed, String meant) {
    Parsed.Print flag = (Parsed.Print) parse("", Map.of(), "--" + typed + "=hidden");
    assertThat(flag.exitCode()).isEqualTo(2);
    assertThat(flag.err())
        .startsWith("flag provided but not defined: -" + typed + "\nDid you mean --" + meant + "?")
        .hasLineCount(5);
    assertThat(warnings(parse(typed + ": hidden\ndata-dir: d", Map.of(), "--config-file=f")))
        .contains("did you mean " + meant + "?");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "data_dir: d",
        "datadir: d",
        "dataDir: d",
        "data-dri: d",
        "peer-transport-security: {data-dir: d}"
      })
  void aMisspeltDataDirectoryStartsNoEmptyMember(String yaml) {
    assertThat(parse(yaml, Map.of(), "--config-file=f"))
        .isInstanceOfSatisfying(
            Parsed.Refused.class,
            refused -> assertThat(refused.reason()).contains("would start empty"));
  }

  @Test
  void aMisspeltDataDirectoryIsIgnoredIfTheDefaultOneHasData(@TempDir Path folder)
      throws IOException {
    Map<String, String> misspelt = Map.of("ETCD_DATADIR", "d");
    // The default directory is NAME.etcd.
    String name = "--name=" + folder.resolve("m");
    assertThat(((Parsed.Refused) parse("", misspelt, name)).reason())
        .startsWith("ETCD_DATADIR is not a setting");
    Files.createDirectories(folder.resolve("m.etcd/member"));
    assertThat(parse("", misspelt, name)).isInstanceOf(Parsed.Serve.class);
  }

  @Test
  void variablesAndKeysInSectionsGetSuggestionsToo() {
    assertThat(warnings(parse("", Map.of("ETCD_DATADIR", "d"), "--data-dir=d")))
        .contains("did you mean ETCD_DATA_DIR?");
    assertThat(warnings(parse("", Map.of("ETCD_SERVICE_HOST", "h")))).doesNotContain("did you");
    String file =
        "peer-transport-security: {certfile: c, force-new-cluster: true}\n"
            + "name: a\n"
            + "name: b\n"
            + "---\n"
            + "a: b";
    assertThat(warnings(parse(file, Map.of(), "--config-file=f")))
        .contains("did you mean cert-file?", "move it to the top level")
        .contains("is repeated", "after the first YAML document");
  }

  @ParameterizedTest
  @ValueSource(strings = {"hidden", "jwt hidden", "jwt,hidden", "jwt,priv-key=hidden"})
  void theValueOfAuthTokenIsNeverRepeated(String value) {
    for (Parsed parsed :
        List.of(
            parse("", Map.of(), "--auth-token=" + value),
            parse("", Map.of(), "--auth-token", value),
            parse("", Map.of(), "--auth-token", "jwt,", value),
            parse("", Map.of("ETCD_AUTH_TOKEN", value)),
            parse("auth-token: " + value, Map.of(), "--config-file=f"))) {
      Object output = parsed instanceof Parsed.Serve serve ? serve.notices() : parsed;
      assertThat(output.toString()).doesNotContain("hidden");
    }
  }
}
