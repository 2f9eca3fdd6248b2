package io.kvorum.server.backup.repository.cloud;

import static io.kvorum.server.backup.repository.ObjectStoreContract.assertReason;
import static io.kvorum.server.backup.repository.cloud.ScriptedServer.token;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Backups;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.ObjectStoreContract;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the emulator of {@link GcsStoreCheck} cannot show. */
class GcsStoreTest {
  @AutoClose private final ScriptedServer metadata = new ScriptedServer();
  @AutoClose private final ScriptedServer server = new ScriptedServer();
  @AutoClose private GcsStore store;
  private Instant now = Backups.EPOCH;

  @BeforeEach
  void open() throws IOException {
    // GKE's metadata server is not ready in the first seconds of a pod.
    metadata
        .then(503, "")
        .then(200, token("first"))
        .then(200, token("second"))
        .then(403, "hunter2");
    store =
        new GcsStore(
            "safe",
            "p/",
            server.options(Map.of("GCE_METADATA_HOST", metadata.host())),
            _ -> {},
            () -> now);
  }

  @Test
  void theTokenIsRenewedBeforeItExpires() throws IOException {
    server.then(204, "");
    store.delete("a");
    store.delete("a");
    now = now.plusSeconds(3_500);
    store.delete("a");
    assertThat(server.headers("Authorization"))
        .containsExactly("Bearer first", "Bearer first", "Bearer second");
    assertThat(metadata.headers("Metadata-Flavor")).containsOnly("Google");
    assertThat(metadata.requests.getLast().line())
        .isEqualTo("GET /computeMetadata/v1/instance/service-accounts/default/token");
    now = now.plusSeconds(3_500);
    assertThatThrownBy(() -> store.delete("a"))
        .hasMessageContainingAll("403", "Workload Identity")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void aTokenThatIsRefusedBeforeItExpiresIsReplacedOnce() throws IOException {
    server.then(401, "").then(204, "");
    store.delete("a");
    assertThat(server.headers("Authorization")).containsExactly("Bearer first", "Bearer second");
  }

  @Test
  void aTokenIsNotSentToAnotherMachineInPlainText() {
    S3Options plain =
        new S3Options(
            Optional.of(URI.create("http://storage.invalid")),
            Optional.empty(),
            true,
            Optional.empty(),
            Optional.empty(),
            Map.of("GCE_METADATA_HOST", metadata.host()));
    assertThatThrownBy(() -> new GcsStore("safe", "", plain, _ -> {}, () -> now).close())
        .hasMessageContainingAll("--gcs-endpoint", "https://");
  }

  @Test
  void anUploadContinuesAfterWhatTheServerKept() throws IOException {
    server
        .then(200, "", "Location", server.url() + "/session?upload_id=7")
        .then(503, "")
        .then(308, "", "Range", "bytes=0-1")
        .then(200, "{}");
    store.put("a", Content.of("abc".getBytes(UTF_8)));
    assertThat(server.headers("Content-Range"))
        .containsExactly(null, "bytes 0-2/3", "bytes 0-2/3", "bytes 2-2/3");
    assertThat(server.requests.getLast().body()).isEqualTo("c");
    assertThat(server.headers("X-Goog-Hash").getLast()).isEqualTo("md5=kAFQmDzST7DWlj99KOF/cg==");
  }

  @Test
  void aLockADenialAndAMissingBucketAreToldApart() throws IOException {
    String error = "{\"error\":{\"errors\":[{\"reason\": \"%s\"}]}}";
    server
        .then(403, error.replace("%s", "retentionPolicyNotMet"))
        .then(403, error.replace("%s", "forbidden"))
        .then(404, "The specified bucket does not exist.");
    assertThat(store.deleteUnlessLocked("a")).isFalse();
    assertThatThrownBy(() -> store.deleteUnlessLocked("a")).hasMessageContaining("403 forbidden");
    assertReason(Reason.DESTINATION_UNAVAILABLE, () -> store.open("a"));
  }

  @Test
  void aLockedPolicyBecomesALockedRetention() throws IOException {
    server
        .then(200, "{\"retentionExpirationTime\":\"2026-02-01T00:00:00.000Z\"}")
        .then(200, "{\"retentionPolicy\":{\"isLocked\":true}}");
    store.extendLock("b", store.lock("a").orElseThrow());
    assertThat(server.requests.getLast().body())
        .isEqualTo(
            "{\"retention\":{\"mode\":\"Locked\",\"retainUntilTime\":\"2026-02-01T00:00:00Z\"}}");
  }

  @Test
  void aDownloadDoesNotMixTwoObjects() {
    server
        .then(206, "ab", "ETag", "1", "Content-Range", "bytes 0-1/4")
        .then(206, "cd", "ETag", "2", "Content-Range", "bytes 2-3/4");
    assertThatThrownBy(() -> ObjectStoreContract.content(store, "a"))
        .hasMessageContaining("replaced");
  }

  /** Each backup extends locks, which changes the metadata and so the ETag. */
  @Test
  void aDownloadSurvivesAChangeOfMetadataButNotANewGeneration() throws IOException {
    server
        .then(206, "ab", "ETag", "1", "X-Goog-Generation", "7", "Content-Range", "bytes 0-1/4")
        .then(206, "cd", "ETag", "2", "X-Goog-Generation", "7", "Content-Range", "bytes 2-3/4")
        .then(206, "ab", "ETag", "2", "X-Goog-Generation", "7", "Content-Range", "bytes 0-1/4")
        .then(206, "CD", "ETag", "2", "X-Goog-Generation", "8", "Content-Range", "bytes 2-3/4");
    assertThat(ObjectStoreContract.content(store, "a")).asString(UTF_8).isEqualTo("abcd");
    assertThatThrownBy(() -> ObjectStoreContract.content(store, "a"))
        .hasMessageContaining("replaced");
  }

  @ParameterizedTest
  @ValueSource(ints = {404, 410})
  void anUploadStartsAgainWhenItsSessionIsLost(int status) throws IOException {
    server
        .then(200, "", "Location", server.url() + "/session?upload_id=7")
        .then(308, "", "Range", "bytes=0-1")
        .then(status, "")
        .then(200, "", "Location", server.url() + "/session?upload_id=8")
        .then(200, "{}");
    store.put("a", Content.of("abc".getBytes(UTF_8)));
    assertThat(server.requests.getLast().line()).endsWith("upload_id=8");
    assertThat(server.requests.getLast().body()).isEqualTo("abc");
    assertThat(server.headers("X-Goog-Hash").getLast()).isEqualTo("md5=kAFQmDzST7DWlj99KOF/cg==");
  }

  @Test
  void anUploadEndsAfterThreeLostSessions() {
    for (int session = 0; session < 4; session++) {
      server.then(200, "", "Location", server.url() + "/session?upload_id=7").then(410, "");
    }
    assertReason(Reason.DESTINATION_UNAVAILABLE, () -> store.put("a", Content.of(new byte[1])));
    assertThat(server.requests).hasSize(6);
  }

  @Test
  void retriesEnd() {
    server.then(429, "");
    assertReason(Reason.DESTINATION_UNAVAILABLE, () -> store.list(""));
    assertThat(server.requests).hasSize(RestClient.ATTEMPTS_MAX);
    server.close();
    assertThatThrownBy(() -> store.list(""))
        .hasMessageContaining("no response from " + server.host());
  }

  @Test
  void anHmacKeyStillSelectsTheS3Interface() throws IOException {
    server.then(403, "<Error><Code>RetentionPolicyNotMet</Code></Error>");
    Map<String, String> key =
        Map.of(
            "GCE_METADATA_HOST",
            metadata.host(),
            "AWS_ACCESS_KEY_ID",
            "a",
            "AWS_SECRET_ACCESS_KEY",
            "b");
    try (ObjectStore hmac = Destination.parse("gs://safe", server.options(key))) {
      assertThat(hmac.deleteUnlessLocked("a")).isFalse();
    }
    assertThat(server.requests.getLast().line()).isEqualTo("DELETE /safe/a");
    assertThat(metadata.requests).isEmpty();
  }
}
