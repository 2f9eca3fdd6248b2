package io.kvorum.operator.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Every credential in these tests contains "hunter". */
class ReportTest {
  private static final String AT = "2026-03-01T12:00:00Z ";
  private static final String MEMBERS = "db/pods\\?.*=kvorum.io%2Fcluster%3Dkv";

  @TempDir Path folder;
  private final FakeApi api = new FakeApi();
  private final StringWriter err = new StringWriter();

  @BeforeEach
  void cluster() {
    api.object("/version", "{gitVersion: v1.34.3}");
    api.object(
        "kvorumclusters/kv",
        """
        {metadata: {name: kv, managedFields: [{manager: hunter}], annotations: {
           kubectl.kubernetes.io/last-applied-configuration: hunter, kapp.k14s.io/original: hunter, kvorum.io/note: kept}},
         spec: {version: 0.8.0, config: {discovery-password: hunter, log-level: debug},
           jvmOptions: [-Djavax.net.ssl.trustStorePassword=hunter, -Xss1m],
           backup: {encryptionKeySecretRef: backup-key, destination: {s3: {endpoint: 'https://me:hunter@s3.example/?sig=hunter'}}},
           podTemplate: {annotations: {vault.example/template: hunter},
             extraEnv: [{name: ANY, value: hunter}, {name: AWS_SECRET_ACCESS_KEY, value: hunter-in-a-log}]}}}
        """);
    api.items(
        MEMBERS,
        FakeApi.pod("db", "kv-0", "kvorum", "a", true),
        """
        {metadata: {name: kv-1, namespace: db}, status: {containerStatuses: [{name: mesh}]}, spec: {containers: [
          {name: kvorum, args: [--name=kv-1, --password, hunter], env: [{name: A, value: hunter}]},
          {name: mesh, args: [hunter], livenessProbe: {exec: {command: [hunter]}, httpGet: {httpHeaders: [{name: X, value: hunter}]}}}]}}
        """);
    api.items("db/pods\\?.*backup-job", FakeApi.pod("db", "nightly-x", "kvorum", "j", false));
    api.items("v1/pods\\?", FakeApi.pod("ops", "operator-x", "operator", "o", false));
    api.items(
        "kvorumbackups",
        "{metadata: {name: nightly}, spec: {clusterRef: kv}}",
        "{metadata: {name: theirs}, spec: {clusterRef: other}}");
    api.items(
        "db/events",
        "{type: Warning, reason: BackupFailed, message: 'https://me:hunter@s3.example', count: 3,"
            + " involvedObject: {kind: KvorumBackup, name: nightly}}",
        "{type: Normal, reason: Unrelated, involvedObject: {kind: Pod, name: shop}}");
    api.text("/log", AT + "ready to serve with hunter-in-a-log\n");
  }

  private Map<String, String> report() throws IOException {
    Path file = folder.resolve("report.zip");
    CommandLine.populateCommand(new ReportCommand(), "-o", file.toString())
        .run(api, "kv", Instant.EPOCH, new PrintWriter(new StringWriter()), new PrintWriter(err));
    Map<String, String> files = new TreeMap<>();
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        files.put(
            entry.getName().split("/", 2)[1],
            new String(zip.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    return files;
  }

  @Test
  void aReportHasObjectsEventsLogsAndVersionsButNoCredentials() throws IOException {
    Map<String, String> files = report();

    assertThat(files.toString()).doesNotContain("hunter", "theirs", "Unrelated");
    assertThat(api.requests).noneMatch(path -> path.contains("secrets") || path.contains("mesh"));
    assertThat(files.get("objects/kvorumcluster.yaml"))
        .contains("kept", "debug", "-Xss1m", "backup-key", "s3.example", "ANY");
    assertThat(files.get("objects/pods.yaml")).contains("--name=kv-1");
    assertThat(files.get("events.txt"))
        .contains("Warning KvorumBackup/nightly BackupFailed (3 times)");
    assertThat(files.get("versions.txt"))
        .contains("kubectl kvorum: ", "v1.34.3", "operator-x: kvorum:1");
    assertThat(files.get("logs/members/kv-0.kvorum.log")).contains("ready to serve");
    assertThat(files)
        .containsKeys(
            "logs/members/kv-0.kvorum.previous.log",
            "logs/jobs/nightly-x.kvorum.log",
            "logs/operator/operator-x.operator.log");
    assertThat(files.get("notes.txt")).isEqualTo("Everything was collected.\n");
  }

  @Test
  void whatRbacRefusesIsNotedAndTheRestIsCollected() throws IOException {
    api.forbid("kvorumclusters/kv");
    api.forbid("db/events");
    api.forbid("v1/pods\\?");
    api.items(
        "kvorum-system/pods\\?",
        FakeApi.pod("kvorum-system", "operator-y", "operator", "o", false));
    api.forbid("operator-y/log");
    Map<String, String> files = report();

    assertThat(files.get("notes.txt").lines())
        .containsExactly(
            "kvorumcluster: it is forbidden",
            "events.txt: it is forbidden",
            "logs/operator/operator-y.operator.log: it is forbidden");
    assertThat(err.toString()).contains("incomplete: events.txt");
    assertThat(files).containsKeys("objects/operator-pods.yaml", "logs/members/kv-0.kvorum.log");
  }

  @Test
  @Tag("exhaustive")
  void longLogsAndListsKeepTheirNewestPart() throws IOException {
    api.text(
        "kv-0/log",
        (AT + "x".repeat(1000) + "\n").repeat(3000)
            + AT
            + "y".repeat(1 << 20)
            + "\n"
            + AT
            + "last\n");
    api.items(
        "kvorumbackups",
        IntStream.rangeClosed(0, ReportCollector.OBJECTS_MAX)
            .mapToObj(i ->
                "{metadata: {name: b%dx, creationTimestamp: '%s'}, spec: {clusterRef: kv}}"
                    .formatted(i, Instant.ofEpochSecond(i)))
            .toArray(String[]::new));
    Map<String, String> files = report();

    assertThat(files.get("logs/members/kv-0.kvorum.log"))
        .hasSizeLessThanOrEqualTo(ReportCollector.LOG_CHARS_MAX)
        .endsWith("last\n");
    assertThat(files.get("objects/kvorumbackups.yaml")).contains("b200x").doesNotContain("b0x");
    assertThat(files.get("notes.txt"))
        .contains("only the newest 200 of 201", "kv-0.kvorum.log: only the last");
  }

  @Test
  void aFileThatExceedsTheSizeLimitIsLeftOutAndNoted() throws IOException {
    try (ReportArchive archive = new ReportArchive(new ByteArrayOutputStream(), "r", 10)) {
      archive.add("first", "12345678");
      archive.add("second", "123");

      assertThat(archive.notes()).singleElement().asString().startsWith("second: left out");
    }
  }

  @Test
  void neitherAWrongNameNorAnExistingFileLeadsToAReport() throws IOException {
    assertThatThrownBy(() ->
            new ReportCommand()
                .run(api, "typo", Instant.EPOCH, new PrintWriter(err), new PrintWriter(err)))
        .hasMessage("there is no cluster typo in the namespace db");
    Path file = Files.writeString(folder.resolve("report.zip"), "mine");

    assertThatThrownBy(this::report).hasMessageContaining("exists already");
    assertThat(file).hasContent("mine");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          proxy http://me:hun@ter@proxy:3128/x      | proxy http://REDACTED@proxy:3128/x
          http://me:hun/ter@proxy:3128              | http://REDACTED@proxy:3128
          GET https://s3/b?X-Amz-Signature=hunter ok | GET https://s3/b?REDACTED ok
          {"password":"hun ter","user":"root"}      | {"password":REDACTED,"user":"root"}
          {"msg":"{\\"token\\":\\"hunter\\"}"}      | {"msg":"{\\"token\\":REDACTED}"}
          discovery-password: 'hun ter'             | discovery-password: REDACTED
          Authorization: Basic hunter==             | Authorization: REDACTED
          etcdctl --user root:hunter --password hunter | etcdctl --user root:REDACTED --password REDACTED
          -----BEGIN EC PRIVATE KEY----- hunter     | REDACTED
          the Secret kv-root has no key password    | the Secret kv-root has no key password
          https://kv-0.kv-peer.db.svc:2380          | https://kv-0.kv-peer.db.svc:2380
          containerd://kvorum/kvorum@sha256:ab      | containerd://kvorum/kvorum@sha256:ab
          """)
  void credentialsInTextAreRemovedAndTheRestStays(String text, String clean) {
    assertThat(new Redactor().text(text)).isEqualTo(clean);
  }
}
