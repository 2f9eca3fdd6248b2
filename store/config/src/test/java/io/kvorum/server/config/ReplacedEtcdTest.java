package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ReplacedEtcdTest {
  private static final List<String> FILE = List.of("--config-file=f");

  private static Optional<ReplacedEtcd> etcd(int minor, int patch) {
    return Optional.of(new ReplacedEtcd(minor, patch, Path.of("/work")));
  }

  private static Parsed.Serve parse(
      String yaml, List<String> flags, Map<String, String> variables, Optional<ReplacedEtcd> etcd) {
    return (Parsed.Serve)
        new ConfigParser(FlagTable.create(), _ -> yaml).parse(flags, variables, etcd);
  }

  private static List<String> ignored(Parsed.Serve parsed) {
    return parsed.notices().stream()
        .filter(Parsed.Notice::isIgnoredByEtcd)
        .map(notice -> notice.keysAndValues().get(1).toString())
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          trusted-ca-file: a                              | trusted-ca-file                           | client-transport-security.trusted-ca-file
          Client-Cert-Auth: true                          | Client-Cert-Auth                          | client-transport-security.client-cert-auth
          peer-cert-allowed-cn: a                         | peer-cert-allowed-cn                      | peer-transport-security.allowed-cn
          peer-crl-file: a                                | peer-crl-file                             | peertlsinfo.crlfile
          socket-reuse-port: true                         | socket-reuse-port                         | socket-options.reuse-port
          discovery-user: a                               | discovery-user                            | discovery-config.client.auth.username
          client-transport-security: {name: a}            | client-transport-security.name            | name
          client-transport-security: {client-crl-file: a} | client-transport-security.client-crl-file | clienttlsinfo.crlfile
          peer-transport-security: {cert-allowed-cn: a}   | peer-transport-security.cert-allowed-cn   | peer-transport-security.allowed-cn
          """)
  void aMemberNamesEachKeyThatEtcdIgnoresAndItsPlace(String yaml, String key, String place) {
    assertThat(parse(yaml, FILE, Map.of(), Optional.empty()).notices())
        .filteredOn(Parsed.Notice::isIgnoredByEtcd)
        .containsExactly(Parsed.Notice.ignoredByEtcd(key, "remove it, or move it to " + place));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client-cert-auth: false",
        "trusted-ca-file: ''",
        "trusted-ca-file: a\nclient-transport-security: {trusted-ca-file: b}",
        "Peer-Transport-Security: {Allowed-CN: [a], skip-client-san-verification: true}",
        "ClientTLSInfo: {CRLFile: a}",
        "auth-legacy-access: true\ndrop-v2-keys: true",
        "experimental-corrupt-check-time: 1m\ncorrupt-check-time: 2m",
        "experimental-compaction-batch-limit: 5"
      })
  void aKeyThatBothReadOrThatChangesNothingOrThatIsMeantForKvorumPasses(String yaml) {
    assertThat(ignored(parse(yaml, FILE, Map.of(), etcd(7, 0)))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          experimental-corrupt-check-time: 1m          | 7 | 0  | 6 | 0
          experimental-enable-lease-checkpoint: true   | 7 | 0  | 6 | 0
          corrupt-check-time: 1m                       | 5 | 30 | 6 | 0
          feature-gates: LeaseCheckpoint=true          | 5 | 30 | 6 | 0
          tls-min-version: TLS1.3                      | 5 | 7  | 5 | 8
          peer-transport-security: {allowed-cn: a}     | 5 | 13 | 5 | 14
          client-transport-security: {allowed-cn: a}   | 5 | 13 | 5 | 14
          """)
  void aKeyIsIgnoredOnlyByTheReleasesThatLackIt(
      String yaml, int minor, int patch, int readingMinor, int readingPatch) {
    assertThat(ignored(parse(yaml, FILE, Map.of(), etcd(minor, patch)))).hasSize(1);
    assertThat(ignored(parse(yaml, FILE, Map.of(), etcd(readingMinor, readingPatch)))).isEmpty();
  }

  @Test
  void variablesAreNamedButFlagsAreNot() {
    Map<String, String> variables =
        Map.of("ETCD_DEBUG", "true", "ETCD_MAX_LEARNERS", "2", "ETCD_PEER_CERT_ALLOWED_CN", "a");
    assertThat(ignored(parse("", List.of("--corrupt-check-time=1m"), variables, etcd(5, 0))))
        .containsExactly("ETCD_DEBUG", "ETCD_MAX_LEARNERS");
  }

  @Test
  void relativePathsBeginInEtcdsWorkingDirectory() {
    List<String> flags =
        List.of(
            "--name=m",
            "--wal-dir=/wal",
            "--peer-trusted-ca-file=tls/ca.crt",
            "--auth-token=jwt,pub-key=/a,priv-key=b,sign-method=RS256");

    ServerConfig config = parse("", flags, Map.of(), etcd(7, 0)).config();

    assertThat(config.dataDir()).isEqualTo(Path.of("/work/m.etcd"));
    assertThat(config.walDir()).isEqualTo(Path.of("/wal"));
    assertThat(config.security().peer().trustedCaFile()).isEqualTo("/work/tls/ca.crt");
    assertThat(config.auth().token())
        .isEqualTo("jwt,pub-key=/a,priv-key=/work/b,sign-method=RS256");
  }
}
