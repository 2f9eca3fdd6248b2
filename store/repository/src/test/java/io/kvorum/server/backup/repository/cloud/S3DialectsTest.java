package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.Bucket;
import io.kvorum.server.backup.repository.EarlierVersions;
import io.kvorum.server.backup.repository.ObjectLock;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.ObjectStoreContract;
import io.kvorum.server.backup.repository.StoredObject;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the places in which servers with an S3 interface differ from Amazon S3. */
class S3DialectsTest {
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final ObjectLock LOCK = new ObjectLock(NOON, "COMPLIANCE");

  @AutoClose private final ScriptedServer server = new ScriptedServer();

  private Bucket open(String scheme) throws IOException {
    Map<String, String> key = Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b");
    return (Bucket) Destination.parse(scheme + "://safe/p", server.options(key));
  }

  private static String version(String element, int id, String time) {
    return ("<Version><Key>p/a</Key><%1$s>%2$d</%1$s><MetaGeneration>1</MetaGeneration>"
            + "<LastModified>2026-01-01T%3$s:00.000Z</LastModified><Size>3</Size></Version>")
        .formatted(element, id, time);
  }

  private static String page(boolean truncated, String content) {
    return "<ListBucketResult xmlns='http://doc.s3.amazonaws.com/2006-03-01'><IsTruncated>"
        + truncated
        + "</IsTruncated>"
        + content
        + "</ListBucketResult>";
  }

  @Test
  void oversizedResponsesAreRefusedButObjectsAreNot() throws IOException {
    String large = "<a/>".repeat(1 << 20);
    server.then(200, large).then(200, page(false, large));
    try (Bucket bucket = open("s3")) {
      try (InputStream object = bucket.open("a")) {
        assertThat(object.readAllBytes()).hasSize(large.length());
      }
      assertThatThrownBy(() -> bucket.list("")).hasMessageContaining("limit of 2 MiB");
      assertThatThrownBy(bucket::versions).hasMessageContaining("limit of 2 MiB");
    }
  }

  @Test
  void archivedObjectsAreRecognizedInListingsAndAlone() throws IOException {
    StringBuilder objects = new StringBuilder();
    for (String tier :
        List.of("DEEP_ARCHIVE", "GLACIER", "GLACIER_IR", "INTELLIGENT_TIERING", "STANDARD")) {
      objects.append(
          ("<Contents><Key>p/%1$s</Key><Size>200000</Size><StorageClass>%1$s</StorageClass>"
                  + "<LastModified>2025-01-01T00:00:00Z</LastModified></Contents>")
              .formatted(tier));
    }
    server
        .then(200, page(false, objects.toString()))
        .then(200, "", "Content-Length", "200000", "x-amz-archive-status", "ARCHIVE_ACCESS")
        .then(200, "", "Content-Length", "200000", "x-amz-storage-class", "GLACIER")
        .then(200, "", "Content-Length", "200000", "x-amz-storage-class", "INTELLIGENT_TIERING");
    try (Bucket bucket = open("s3")) {
      assertThat(bucket.list("").stream().filter(StoredObject::archived).map(StoredObject::name))
          .containsExactly("DEEP_ARCHIVE", "GLACIER", "INTELLIGENT_TIERING");
      assertThat(bucket.find("a").orElseThrow().archived()).isTrue();
      assertThat(bucket.find("a").orElseThrow().archived()).isFalse();
    }
  }

  /** MinIO before 2025 refuses the request without this header. */
  @Test
  void aLockExtensionCarriesItsMd5() throws IOException {
    server.then(200, "");
    try (Bucket bucket = open("s3")) {
      bucket.extendLock("a", LOCK);
    }
    assertThat(server.headers("Content-MD5"))
        .containsExactly(UploadParts.contentMd5(server.requests.getLast().body().getBytes(UTF_8)));
  }

  @Test
  void onlyADeniedLockExtensionIsBlamedOnPermissions() throws IOException {
    server
        .then(400, "<Error><Code>InvalidRequest</Code></Error>")
        .then(403, "<Error><Code>AccessDenied</Code></Error>");
    try (Bucket bucket = open("s3")) {
      assertThatThrownBy(() -> bucket.extendLock("a", LOCK))
          .hasMessageContaining("400 InvalidRequest")
          .hasMessageNotContaining("s3:PutObjectRetention");
      assertThatThrownBy(() -> bucket.extendLock("a", LOCK))
          .hasMessageContaining("s3:PutObjectRetention");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"gs", "s3"})
  void asOfReadsGooglesGenerationsFromAllPages(String scheme) throws IOException {
    String next = "<NextMarker>p/a</NextMarker><NextGenerationMarker>7</NextGenerationMarker>";
    server
        .then(200, page(true, next + version("Generation", 7, "10:00")))
        .then(
            200, page(false, version("Generation", 8, "11:00") + version("Generation", 9, "13:00")))
        .then(200, "old");
    try (ObjectStore earlier = EarlierVersions.of(open(scheme), NOON)) {
      assertThat(ObjectStoreContract.content(earlier, "a")).asString(UTF_8).isEqualTo("old");
    }
    assertThat(server.requests.get(1).line().split("[?&]"))
        .containsExactlyInAnyOrder(
            "GET /safe", "versions", "prefix=p%2F", "marker=p%2Fa", "generation-marker=7");
    assertThat(server.requests.getLast().line()).isEqualTo("GET /safe/p/a?generation=8");
  }

  @Test
  void asOfKeepsAmazonsVersionIdsAndTheirOrder() throws IOException {
    server
        .then(200, page(false, version("VersionId", 2, "11:00") + version("VersionId", 1, "11:00")))
        .then(200, "old");
    try (ObjectStore earlier = EarlierVersions.of(open("gs"), NOON)) {
      ObjectStoreContract.content(earlier, "a");
    }
    assertThat(server.requests.getLast().line()).isEqualTo("GET /safe/p/a?versionId=2");
  }

  @Test
  void asOfIsRefusedIfTheServerNamesNoVersions() {
    server.then(200, page(false, version("Other", 1, "11:00")));
    assertThatThrownBy(() -> EarlierVersions.of(open("s3"), NOON).close())
        .isInstanceOf(BackupException.class)
        .hasMessageContainingAll("s3://safe/p/", "no version IDs", "--as-of");
  }
}
