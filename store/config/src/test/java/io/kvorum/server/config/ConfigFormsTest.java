package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The forms of YAML and JSON. The test in e2e/compatibility/startup compares them with a real etcd.
 */
class ConfigFormsTest {
  private static Parsed parse(String yaml) {
    return new ConfigParser(FlagTable.create(), _ -> yaml)
        .parse(List.of("--config-file=f"), Map.of());
  }

  private static ServerConfig config(String yaml) {
    Parsed parsed = parse(yaml);
    assertThat(parsed).isInstanceOf(Parsed.Serve.class);
    return ((Parsed.Serve) parsed).config();
  }

  private static String refusal(String yaml) {
    return ((Parsed.Refused) parse(yaml)).reason();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-12-29",
        "2026-12-29T10:00:00Z",
        "12:30:45",
        "12e45678",
        "010",
        "0x1F",
        "1_000",
        "1.10",
        "no",
        "=",
        "<<",
        ".inf"
      })
  void textIsKeptAsWritten(String text) {
    ServerConfig config = config("initial-cluster-token: " + text + "\ndata-dir: " + text);
    assertThat(config.cluster().token()).isEqualTo(text);
    assertThat(config.dataDir()).isEqualTo(Path.of(text));
  }

  @ParameterizedTest
  @CsvSource({
    "0o17,15",
    "017,15",
    "090,90",
    "0X1f,31",
    "0b11,3",
    "+1_000,1000",
    "1e4,10000",
    "7.,7",
    "8.589934592e+09,8589934592",
    "!!float 3,3",
    "5:00,300"
  })
  void aNumberMayHaveEveryFormOfYaml(String text, long value) {
    ServerConfig config = config("quota-backend-bytes: " + text + "\ncorrupt-check-time: " + text);
    assertThat(config.limits().quotaBytes()).isEqualTo(value);
    assertThat(config.maintenance().corruptCheckTime()).isEqualTo(Duration.ofNanos(value));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.5", "1.5", "1e19", "1e999", ".inf", "yes", "8Gi"})
  void whatIsNoWholeNumberInRangeIsRefused(String text) {
    assertThat(refusal("quota-backend-bytes: " + text)).contains("for quota-backend-bytes");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name: m\n---\nname: other",
        "---\nname: m\n...\n[broken",
        "{\n\t\"name\":\t\"m\",\n\t\"log-outputs\": [\n\t\t\"stderr\"\n\t]\n}\n",
        "name\t:\t'm'\t# comment\n\t\n\t# comment\n",
        "name: !!python/unicode 'm'\nother: !vault x",
        "name: !!binary bQ==",
        "name: before\n<<: [{name: m}, {name: second}]",
        "<<: {name: merged}\nname: m",
        "other: &self [*self]\nname: m"
      })
  void theseFilesNameTheMemberM(String yaml) {
    assertThat(config(yaml).name()).isEqualTo("m");
  }

  @Test
  void jsonMayEscapeSlashesAndUseSurrogatePairs() {
    assertThat(config("{\"initial-cluster-token\":\"a\\/b\\\\/\\ud83d\\ude00\"}").cluster().token())
        .isEqualTo("a/b\\/\uD83D\uDE00");
  }

  @Test
  void tabsAndBackslashesInsideValuesAreKept() {
    assertThat(config("initial-cluster-token:\t|\t\n  key:\tvalue\n  \t\\'\n").cluster().token())
        .isEqualTo("key:\tvalue\n\t\\'\n");
    assertThat(config("# \uD83D\uDE00\ninitial-cluster-token:\t\"a\t'\\\\'\"").cluster().token())
        .isEqualTo("a\t'\\'");
  }

  @Test
  void aFormThatOnlyEtcdsParserReadsIsRefusedWithItsCause() {
    assertThat(refusal("name: \"it\\'s\"")).contains("line 1: found unknown escape character '");
    assertThat(refusal("cors: a,\n  \tb\n")).contains("line 2: found a tab character");
    assertThat(refusal("name: m\n# a comment\u2028data-dir: d\n"))
        .contains("line 2: found the unusual line break U+2028");
  }

  @Test
  void deepNestingIsRefused() {
    assertThat(config("other: " + "[".repeat(49) + "]".repeat(49)).options().given()).isEmpty();
    assertThat(refusal("other: " + "[".repeat(19_000))).contains("more than 50 levels deep");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "# only a comment\n", "---\n", "---\n...\n", "null"})
  void anEmptyFileGivesTheDefaultsAndAWarning(String yaml) {
    assertThat(config(yaml).options().given()).isEmpty();
    assertThat(((Parsed.Serve) parse(yaml)).notices().toString()).contains("file is empty");
  }

  @Test
  void anAllowedNameMayContainACommaAndSurvivesAReload() {
    String yaml =
        """
        client-transport-security: &tls {allowed-cn: ["Doe, John"]}
        peer-transport-security: *tls
        """;
    ServerConfig reloaded = Reload.of(config(yaml), config(yaml + "name: other")).config();
    assertThat(reloaded.security().client().allowedNames()).containsExactly("Doe, John");
    assertThat(reloaded.security().peer().allowedNames()).containsExactly("Doe, John");
  }

  @Test
  void aRevocationListIsReadFromTheFieldThatEtcdReads() {
    assertThat(config("ClientTLSInfo: {CRLFile: a}\nPeerTLSInfo: {CRLFile: b}").options().given())
        .isEqualTo(Map.of("client-crl-file", "a", "peer-crl-file", "b"));
  }

  @Test
  void aliasesCannotExpandWithoutLimit() {
    StringBuilder doubling = new StringBuilder("a0: &a0 {}\n");
    for (int i = 1; i < 40; i++) {
      doubling.append("a%d: &a%1$d {<<: [*a%d, *a%2$d]}\n".formatted(i, i - 1));
    }
    assertThat(refusal(doubling + "<<: *a39")).contains("excessive aliasing");
    assertThat(refusal("&self {<<: *self}")).contains("contains itself");
    assertThat(refusal("a: &a " + "x".repeat(100_000) + "\ncors: [" + "*a,".repeat(5000) + "]"))
        .contains("the list has more than");
  }

  @Test
  void aDirectoryOfAnEarlierReleaseIsKeptUnlessBothHoldData(@TempDir Path folder)
      throws IOException {
    // Before 0.5.0, a key won over a merge key after it.
    String yaml = "data-dir: %s/former\n<<: {data-dir: %1$s/etcd}".formatted(folder);
    assertThat(config(yaml).dataDir()).isEqualTo(folder.resolve("etcd"));
    Files.createFile(Files.createDirectories(folder.resolve("former/member")).resolve("kvorum"));
    assertThat(config(yaml).dataDir()).isEqualTo(folder.resolve("former"));
    Files.createFile(Files.createDirectories(folder.resolve("etcd/member")).resolve("kvorum"));
    assertThat(refusal(yaml)).contains("hold the data of a member", "/former", "/etcd");
  }

  @Test
  void aRecoveryTokenKeepsTheMeaningThatEarlierReleasesGaveIt() {
    assertThat(config("force-new-cluster-token: 010").cluster().forceNewToken()).isEqualTo("8");
    assertThat(config("force-new-cluster-token:\t010").cluster().forceNewToken()).isEqualTo("8");
  }
}
