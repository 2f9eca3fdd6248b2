package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Backups;
import io.kvorum.server.backup.repository.Bucket;
import io.kvorum.server.backup.repository.BucketContract;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.EarlierVersions;
import io.kvorum.server.backup.repository.EncryptionKey;
import io.kvorum.server.backup.repository.Kind;
import io.kvorum.server.backup.repository.Manifests;
import io.kvorum.server.backup.repository.ObjectLock;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.ObjectVersion;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Settings;
import io.kvorum.server.backup.repository.StoredObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * The same on a real server, which {@code e2e/tools/backup/s3.sh} starts; {@code e2e/ci backup} runs it. It takes {@code S3_ENDPOINT}, {@code S3_BUCKET}, the credentials and perhaps {@code
 * S3_CA_FILE} from the environment. Its name keeps it out of the ordinary build.
 */
class S3StoreCheck extends BucketContract {
  private static S3Options options(Map<String, String> changes) {
    Map<String, String> environment = new HashMap<>(System.getenv());
    environment.putAll(changes);
    Optional<Path> caFile = Optional.ofNullable(System.getenv("S3_CA_FILE")).map(Path::of);
    return new S3Options(Optional.of(URI.create(environment("S3_ENDPOINT"))), Optional.empty(), true, caFile, Optional.empty(), environment);
  }

  private ObjectStore store(String bucket, Map<String, String> changes) throws IOException {
    return new S3Store(S3Clients.create(options(changes), false, S3Clients.BACKOFF_MIN), "s3", bucket, prefix + "/", PART_BYTES, RateLimit.Sleeper.SYSTEM, InstantSource.system());
  }

  @Override
  protected ObjectStore store() throws IOException {
    return store(environment("S3_BUCKET"), Map.of());
  }

  @Test
  void a_wrong_secret_a_wrong_name_and_a_missing_bucket_are_told_apart() throws IOException {
    try (ObjectStore secret = store(environment("S3_BUCKET"), Map.of("AWS_SECRET_ACCESS_KEY", "wrong"));
        ObjectStore id = store(environment("S3_BUCKET"), Map.of("AWS_ACCESS_KEY_ID", "nobody"));
        ObjectStore missing = store("no-such-bucket", Map.of())) {
      assertReason(Reason.DESTINATION_UNAVAILABLE, () -> secret.list(""));
      assertThatThrownBy(() -> secret.list("")).hasMessageContaining("403 SignatureDoesNotMatch").hasMessageNotContaining(environment("AWS_ACCESS_KEY_ID"));
      assertReason(Reason.DESTINATION_UNAVAILABLE, () -> id.put("a", Content.of(new byte[1])));
      assertThatThrownBy(() -> id.put("a", Content.of(new byte[1]))).hasMessageNotContaining("nobody");
      assertReason(Reason.DESTINATION_UNAVAILABLE, () -> missing.open("a"));
      assertThatThrownBy(() -> missing.open("a")).hasMessageContaining("404 NoSuchBucket");
    }
  }

  @Test
  void a_locked_backup_survives_the_deletion_of_every_version_that_can_be_deleted() throws IOException {
    String bucket = "locked-" + UUID.randomUUID();
    try (S3Client admin = S3Clients.create(options(Map.of()), false, S3Clients.BACKOFF_MIN);
        Bucket store = (Bucket) store(bucket, Map.of())) {
      admin.createBucket(request -> request.bucket(bucket).objectLockEnabledForBucket(true));
      Repository repository = Repository.openOrCreate(store, Optional.empty(), Settings.of(RateLimit.NONE));
      repository.publish(Backups.full(repository, "old", 1, 1, 2));
      assertThat(repository.extendLocks("old")).isEmpty();
      PublishedBackup full = repository.publish(Backups.full(repository, "f", 2, 2, 3));
      repository.publish(Backups.delta(repository, "d", new Chain(List.of(full))));
      // This is what S3's default retention does to a new object. The server's own would cover the old objects too.
      store.extendLock("backups/d.json", new ObjectLock(Instant.now().plus(Duration.ofDays(1)), "COMPLIANCE"));
      assertThat(repository.extendLocks("d")).isPresent();

      for (ObjectVersion version : store.versions()) {
        try {
          admin.deleteObject(request -> request.bucket(bucket).key(prefix + "/" + version.object().name()).versionId(version.id()));
        } catch (S3Exception locked) {
          store.delete(version.object().name());
        }
      }
      assertThat(store.list("")).isEmpty();

      ObjectStore earlier = EarlierVersions.of(store, Instant.now());
      Repository found = Repository.open(earlier, Optional.empty(), Settings.of(RateLimit.NONE));
      assertThat(found.backups().backups()).extracting(PublishedBackup::id).containsExactly("f", "d");
      assertThat(earlier.list("")).extracting(StoredObject::name).containsAll(Manifests.named(found.backups().backups()));
      assertThat(Backups.content(found, Kind.SEGMENT, full.manifest().segments().getFirst().hex())).isEqualTo(Backups.bytes(2, 1000));
    }
  }

  @Test
  void interrupted_writes_are_removed() throws IOException {
    try (ObjectStore store = store()) {
      for (String key : List.of("/log/" + "0f".repeat(32), "/log/app.log")) {
        S3Clients.create(options(Map.of()), false, S3Clients.BACKOFF_MIN).createMultipartUpload(request -> request.bucket(environment("S3_BUCKET")).key(prefix + key));
      }
      assertThat(store.removePartial(Instant.now().minus(Duration.ofHours(1)))).isZero();
      assertThat(store.removePartial(Instant.now().plus(Duration.ofHours(1)))).isEqualTo(1);
      assertThat(store.removePartial(Instant.now().plus(Duration.ofHours(1)))).isZero();
    }
  }

  @Test
  void an_encrypted_repository_is_written_read_and_emptied() throws IOException {
    Optional<EncryptionKey> key = Optional.of(Backups.key(1));
    byte[] segment = Backups.bytes(7, 20 << 20);
    String location = "s3://" + environment("S3_BUCKET") + "/" + prefix;
    String hex;
    try (Repository repository = Repository.openOrCreate(Destination.parse(location, options(Map.of())), key, Settings.of(RateLimit.NONE))) {
      hex = repository.put(Kind.SEGMENT, Content.of(segment)).hex();
      assertThat(repository.put(Kind.SEGMENT, Content.of(segment)).sentBytes()).isZero();
      PublishedBackup published = repository.publish(Backups.full(repository, "f1", 1, 1, 2));
      repository.publish(Backups.delta(repository, "d1", new Chain(List.of(published))));
    }
    try (Repository repository = Repository.open(Destination.parse(location, options(Map.of())), key, Settings.of(RateLimit.NONE))) {
      assertThat(Backups.content(repository, Kind.SEGMENT, hex)).isEqualTo(segment);
      assertThat(repository.backups().backups()).extracting(PublishedBackup::id).containsExactly("f1", "d1");
      repository.delete("f1", true);
      // The server's times have whole seconds; a minute ahead everything is old.
      assertThat(repository.collect(Duration.ofMinutes(-1)).objects()).isEqualTo(5);
    }
  }
}
