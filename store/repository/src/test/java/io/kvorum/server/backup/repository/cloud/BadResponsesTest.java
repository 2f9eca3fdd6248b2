package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Bucket;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a proxy or a failing server sends must not pass for a listing, an object or its absence. */
class BadResponsesTest {
  private static final String HTML = "<html><body>Please log in</body></html>";

  @AutoClose private final ScriptedServer server = new ScriptedServer();

  @AutoClose
  private final ScriptedServer tokens = new ScriptedServer().then(200, ScriptedServer.token("t"));

  private Bucket open(String scheme) throws IOException {
    Map<String, String> environment =
        switch (scheme) {
          case "s3" -> Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b");
          case "gs" -> Map.of("GCE_METADATA_HOST", tokens.host());
          default -> Map.of("AZURE_STORAGE_ACCOUNT", "account", "AZURE_STORAGE_KEY", "a2V5");
        };
    return (Bucket) Destination.parse(scheme + "://safe/p", server.options(environment));
  }

  private void assertUnavailable(String scheme, ThrowingCallable call) {
    int requests = server.requests.size();
    assertThatThrownBy(call, "%s", scheme)
        .isInstanceOfSatisfying(
            BackupException.class,
            e -> assertThat(e.reason()).isEqualTo(Reason.DESTINATION_UNAVAILABLE));
    assertThat(server.requests).hasSizeGreaterThan(requests);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        HTML,
        "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
        "<ListBucketResult><IsTruncated>false</IsTruncated>",
        "<EnumerationResults/>",
        "<EnumerationResults><Blobs>",
        "{\"error\":{}}",
        "{\"items\":["
      })
  void aMalformedPageIsNotAnEmptyListing(String page) throws IOException {
    server.then(200, page);
    for (String scheme : List.of("azblob", "gs", "s3")) {
      try (Bucket bucket = open(scheme)) {
        assertUnavailable(scheme, () -> bucket.list("backups/"));
        assertUnavailable(scheme, bucket::versions);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 404})
  void aWebPageIsNeitherAnObjectNorItsAbsence(int status) throws IOException {
    server.then(status, HTML, "Content-Type", "text/html; charset=utf-8");
    for (String scheme : List.of("azblob", "gs", "s3")) {
      try (Bucket bucket = open(scheme)) {
        assertUnavailable(scheme, () -> bucket.open("repository.json").close());
        assertUnavailable(scheme, () -> bucket.list("backups/"));
        assertThatThrownBy(() -> bucket.lock("repository.json"))
            .isInstanceOf(BackupException.class);
      }
    }
  }
}
