package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.logging.LogCapture;
import io.kvorum.server.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How keys of the configuration file are matched, and what happens to those that match nothing. */
class ConfigKeysTest {
  private static final String FILE =
      """
      name: Mixed
      snapshot-count: 77
      socket-options:
        reuse-port: true
      client-transport-security:
        cert-file: C.crt
        key-file: C.key
        trusted-ca-file: Ca.crt
        allowed-cn: [Alice, bob]
      peer-transport-security:
        allowed-cn: [Peer]
        client-cert-auth: true
      discovery-config:
        token: T
        client:
          endpoints: ["127.0.0.1:1"]
          secure:
            server-name: Name
          auth:
            username: U
            password: P
      """;

  private static Parsed.Serve parse(String yaml) {
    Parsed parsed =
        new ConfigParser(FlagTable.create(), _ -> yaml).parse(List.of("--config-file=f"), Map.of());
    assertThat(parsed).isInstanceOf(Parsed.Serve.class);
    return (Parsed.Serve) parsed;
  }

  private static List<Object> unknownKeys(Parsed.Serve parsed) {
    return parsed.notices().stream()
        .filter(notice -> notice.event().contains("unknown key"))
        .map(notice -> notice.keysAndValues().get(1))
        .toList();
  }

  @Test
  void keys_match_in_any_letter_case_at_every_depth() {
    String upper =
        Pattern.compile("(?m)^ *[a-z-]+:")
            .matcher(FILE)
            .replaceAll(key -> key.group().toUpperCase(Locale.ROOT));
    assertThat(parse(upper).config()).isEqualTo(parse(FILE).config());
    assertThat(parse(upper).config().options().given()).containsEntry("trusted-ca-file", "Ca.crt");
    assertThat(unknownKeys(parse(upper))).isEmpty();
  }

  @Test
  void of_two_spellings_the_lower_case_one_counts_wherever_it_stands() {
    assertThat(parse("name: a\nName: b").config().name()).isEqualTo("a");
    assertThat(parse("Name: b\nname: a").config().name()).isEqualTo("a");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          client-transport-security: {trusted-ca-file: a}    | trusted-ca-file: b
          peer-transport-security: {client-cert-auth: true}  | Peer-Client-Cert-Auth: false
          peer-transport-security: {allowed-cn: [a]}         | peer-cert-allowed-cn: [b]
          clienttlsinfo: {crlfile: a}                        | client-crl-file: b
          socket-options: {reuse-port: true}                 | socket-reuse-port: false
          name: a                                            | client-transport-security: {name: b}
          """)
  void the_key_that_etcd_reads_wins_in_any_order(String read, String ignored) {
    for (String yaml : List.of(read + "\n" + ignored, ignored + "\n" + read)) {
      assertThat(parse(yaml).config()).isEqualTo(parse(read).config());
      assertThat(parse(yaml).notices())
          .filteredOn(notice -> notice.event().contains("sets the same option"))
          .singleElement()
          .satisfies(notice ->
              assertThat(notice.keysAndValues().get(1).toString())
                  .startsWith(ignored.split(":", 2)[0]));
    }
  }

  @Test
  void an_empty_key_of_a_section_leaves_the_top_level_key_in_force() {
    String top = "trusted-ca-file: a\n";
    assertThat(parse(top + "client-transport-security: {trusted-ca-file: ''}").config())
        .isEqualTo(parse(top).config());
  }

  @ParameterizedTest
  @ValueSource(strings = {"['']", "['', '']", "[~]", "''", "','"})
  void a_list_of_empty_names_allows_every_name_with_a_warning(String list) {
    for (String key : List.of("allowed-cn", "allowed-hostname")) {
      String section = "-transport-security: {auto-tls: true, " + key + ": %s}\n";
      String yaml = "client" + section + "peer" + section;
      Parsed.Serve parsed = parse(yaml.formatted(list, list));
      var security = parsed.config().security();
      for (TlsSettings tls : List.of(security.client(), security.peer())) {
        assertThat(key.endsWith("cn") ? tls.allowedNames() : tls.allowedHostnames()).isEmpty();
      }
      assertThat(parsed.notices()).filteredOn(n -> n.event().contains("empty name")).hasSize(2);
      assertThat(parse(yaml.formatted("", "[]")).config().security())
          .isEqualTo(parse("auto-tls: true\npeer-auto-tls: true").config().security());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "peer-cert-allowed-cn",
        "peer-cert-allowed-hostname",
        "client-cert-allowed-hostname"
      })
  void only_an_existing_cluster_may_verify_certificates_with_a_list_of_empty_names(
      String option, @TempDir Path data) throws IOException {
    var parser = new ConfigParser(FlagTable.create(), _ -> "");
    List<String> flags =
        List.of(
            "--data-dir=" + data,
            "--trusted-ca-file=ca",
            "--peer-trusted-ca-file=ca",
            "--" + option + "=");
    assertThat(parser.parse(flags, Map.of()))
        .isInstanceOf(Parsed.Refused.class)
        .asString()
        .contains(option + " lists only an empty name");
    assertThat(parser.parse(flags, Map.of("ETCD_INITIAL_CLUSTER_STATE", "existing")))
        .isInstanceOf(Parsed.Serve.class);
    Files.createDirectory(data.resolve("member"));
    assertThat(parser.parse(flags, Map.of())).isInstanceOf(Parsed.Serve.class);
  }

  @Test
  void an_empty_flag_gets_a_warning_but_an_empty_variable_is_unset() {
    var parser = new ConfigParser(FlagTable.create(), _ -> "");
    var flag = parser.parse(List.of("--peer-auto-tls", "--peer-cert-allowed-cn="), Map.of());
    assertThat(((Parsed.Serve) flag).config().security().peer().allowedNames()).isEmpty();
    assertThat(((Parsed.Serve) flag).notices().toString()).contains("empty name");
    var unset = parser.parse(List.of("--peer-auto-tls"), Map.of("ETCD_PEER_CERT_ALLOWED_CN", ""));
    assertThat(((Parsed.Serve) unset).notices().toString()).doesNotContain("empty name");
    List<String> withoutTls = List.of("--peer-cert-allowed-cn=", "--peer-cert-allowed-hostname=");
    assertThat(parser.parse(withoutTls, Map.of())).isInstanceOf(Parsed.Serve.class);
  }

  @ParameterizedTest
  @CsvSource({
    "client-transport-security: {crl-file: a}, client-crl-file",
    "peer-transport-security: {crlfile: a}, crl-file",
    "crl-file: a, client-crl-file"
  })
  void a_wrong_key_for_a_crl_leads_to_the_right_one(String yaml, String meant) {
    assertThat(parse(yaml).notices().toString()).contains("did you mean " + meant + "?");
  }

  @Test
  void the_allowed_common_names_of_clients_count() {
    assertThat(parse(FILE).config().security().client().allowedNames())
        .containsExactly("Alice", "bob");
  }

  @Test
  void the_keys_of_the_log_rotation_match_in_any_letter_case() throws Exception {
    assertThat(LogRotation.parse(List.of("a.log"), "{\"MaxSize\": 7, \"Compress\": true}"))
        .isEqualTo(LogRotation.parse(List.of("a.log"), "{\"maxsize\": 7, \"compress\": true}"));
  }

  @Test
  void unknown_keys_are_logged_with_their_path_and_without_their_value() {
    Parsed.Serve parsed =
        parse(
            """
            data_dir: secret
            data-dir: d
            discovery-fallback: proxy
            Client-Transport-Security:
              trusted_ca_file: secret
            socket-options: {reuse: true}
            discovery-config:
              tokn: secret
              client: {endpoint: a, secure: {ca: a}, auth: {passwd: secret}}
            """);
    assertThat(unknownKeys(parsed))
        .containsExactly(
            "data_dir",
            "Client-Transport-Security.trusted_ca_file",
            "socket-options.reuse",
            "discovery-config.tokn",
            "discovery-config.client.endpoint",
            "discovery-config.client.secure.ca",
            "discovery-config.client.auth.passwd");
    assertThat(parsed.notices().toString()).doesNotContain("secret");
  }

  @Test
  void a_reload_logs_unknown_keys_too() throws Exception {
    CurrentConfig current = new CurrentConfig(parse("").config(), () -> parse("log_level: debug"));
    try (LogCapture log = new LogCapture(CurrentConfig.class)) {
      assertThat(current.read().changed()).isEmpty();
      assertThat(log.awaitOne("unknown key")).contains("log_level");
    }
  }

  @Test
  void the_line_of_the_start_has_given_values_and_defaults() {
    assertThat(Arrays.asList(StartupLogFields.appendTo(parse(FILE).config(), "pid", 1)))
        .startsWith("pid", 1)
        .containsSequence("snapshot-count", 77L)
        .containsSequence("trusted-ca-file", "Ca.crt")
        .containsSequence("initial-cluster-token", "etcd-cluster")
        .containsSequence("auto-compaction-retention", "0");
  }
}
