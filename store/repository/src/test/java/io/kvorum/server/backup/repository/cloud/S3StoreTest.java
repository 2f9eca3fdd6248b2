package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Backups;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.EncryptionKey;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.ObjectStoreContract;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Settings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;

class S3StoreTest extends ObjectStoreContract {
  private static final Map<String, String> CREDENTIALS = Map.of("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY", "wJalrXUtnFEMI");

  @TempDir Path folder;
  private BucketServer server;

  @BeforeEach
  void begin() throws IOException {
    server = new BucketServer();
  }

  @AfterEach
  void end() {
    server.close();
  }

  private S3Options options() {
    return new S3Options(Optional.of(server.endpoint()), Optional.empty(), true, Optional.empty(), Optional.empty(), CREDENTIALS);
  }

  @Override
  protected S3Store store() throws IOException {
    return new S3Store(S3Clients.create(options(), false, Duration.ofMillis(1)), "s3", "bucket", "a/b/", PART_BYTES, nanos -> {}, InstantSource.system());
  }

  @Test
  void parts_carry_their_digest_and_one_is_enough_for_small_objects() throws IOException {
    try (ObjectStore store = store()) {
      store.put("log/a", Content.of(new byte[PART_BYTES]));
      assertThat(server.requests).containsExactly("PUT /bucket/a/b/log/a");
      server.requests.clear();
      store.put("log/a", Content.of(new byte[PART_BYTES + 1]));
      assertThat(server.requests)
          .containsExactly(
              "POST /bucket/a/b/log/a?uploads",
              "PUT /bucket/a/b/log/a?partNumber=1&uploadId=upload0",
              "PUT /bucket/a/b/log/a?partNumber=2&uploadId=upload0",
              "POST /bucket/a/b/log/a?uploadId=upload0");
    }
  }

  @Test
  void failures_of_the_server_are_ridden_out() throws IOException {
    try (ObjectStore store = store()) {
      server.faults = 2;
      store.put("log/a", Content.of(Backups.bytes(1, 2 * PART_BYTES)));
      server.faults = 2;
      assertThat(store.find("log/a")).isPresent();
      server.faults = 1;
      assertThat(content(store, "log/a")).isEqualTo(Backups.bytes(1, 2 * PART_BYTES));
      server.faults = 1;
      assertThat(store.list("log/")).hasSize(1);
    }
  }

  @Test
  void a_server_that_keeps_failing_is_given_up_and_its_words_are_not_repeated() throws IOException {
    try (ObjectStore store = store()) {
      server.faults = 1000;
      assertReason(Reason.DESTINATION_UNAVAILABLE, () -> store.put("log/a", Content.of(new byte[10])));
      assertThat(server.requests).hasSize(S3Clients.ATTEMPTS_MAX);

      server.faultStatus = 403;
      assertThatThrownBy(() -> store.put("log/a", Content.of(new byte[10])))
          .hasMessage("s3://bucket/a/b/log/a: write: 403 SlowDown (request request-7)")
          .hasNoCause();
    }
  }

  @Test
  void a_server_that_is_not_there_is_said_to_be_so() throws IOException {
    try (ObjectStore store = store()) {
      server.close();
      assertReason(Reason.DESTINATION_UNAVAILABLE, () -> store.list(""));
      assertThatThrownBy(() -> store.find("log/a")).hasMessageMatching("s3://bucket/a/b/log/a: find: HttpHostConnectException: Connect to http://127.0.0.1:[0-9]+ failed: Connection refused( \\(connect failed\\))?"); // JDK 27 adds the suffix.
    }
  }

  @Test
  void a_download_that_breaks_off_goes_on_where_it_was() throws IOException {
    byte[] bytes = Backups.bytes(1, 1_000_000);
    try (ObjectStore store = store()) {
      store.put("log/a", Content.of(bytes));
      server.cuts = 3;
      server.requests.clear();
      assertThat(content(store, "log/a")).isEqualTo(bytes);
      assertThat(server.requests).hasSize(4);
    }
  }

  @Test
  void a_download_whose_object_changes_or_that_always_breaks_is_given_up() throws IOException {
    try (ObjectStore store = store()) {
      // More than any buffer on the way.
      store.put("log/a", Content.of(Backups.bytes(1, 1_000_000)));
      server.cuts = 1;
      InputStream in = store.open("log/a");
      server.replace("a/b/log/a", Backups.bytes(2, 1_000_000));
      assertReason(Reason.DESTINATION_UNAVAILABLE, in::readAllBytes);
      in.close();

      server.cuts = 1000;
      assertReason(Reason.DESTINATION_UNAVAILABLE, () -> content(store, "log/a"));
    }
  }

  @Test
  void interrupted_writes_are_removed_when_they_are_old() throws IOException {
    try (S3Store store = store()) {
      // What other programs upload into the same bucket is theirs.
      for (String key : List.of("a/b/log/" + "0f".repeat(32), "a/b/log/app.log", "a/b/video", "a/video")) {
        S3Clients.create(options(), false, Duration.ofMillis(1)).createMultipartUpload(request -> request.bucket("bucket").key(key));
      }
      assertThat(store.removePartial(Instant.now().minus(Duration.ofHours(1)))).isZero();
      assertThat(store.removePartial(Instant.now().plus(Duration.ofHours(1)))).isEqualTo(1);
      assertThat(store.removePartial(Instant.now().plus(Duration.ofHours(1)))).isZero();

      server.faults = 1;
      server.faultStatus = 501;
      assertThat(store.removePartial(Instant.now())).isZero();
    }
  }

  @Test
  void an_upload_whose_end_was_not_answered_is_complete() throws IOException {
    try (S3Store store = store()) {
      server.lostCompletions = 1;
      store.put("log/a", Content.of(Backups.bytes(1, 2 * PART_BYTES)));
      assertThat(content(store, "log/a")).isEqualTo(Backups.bytes(1, 2 * PART_BYTES));
    }
  }

  @Test
  void an_upload_that_somebody_ended_is_none() throws IOException {
    try (S3Store store = store()) {
      Content ended = new Content() {
        @Override
        public long bytes() {
          return 2 * PART_BYTES;
        }

        @Override
        public InputStream open() {
          return new ByteArrayInputStream(Backups.bytes(1, 2 * PART_BYTES)) {
            @Override
            public synchronized int read() {
              // The last one, behind all bytes.
              server.endUploads();
              return super.read();
            }
          };
        }
      };
      assertReason(Reason.DESTINATION_UNAVAILABLE, () -> store.put("log/a", ended));
      assertThat(store.find("log/a")).isEmpty();
    }
  }

  @Test
  void the_region_that_a_bucket_is_in_is_told() throws IOException {
    try (S3Store store = store()) {
      server.elsewhere = "eu-central-1";
      assertThatThrownBy(() -> store.list("log/"))
          .hasMessage(
              "s3://bucket/a/b/log/: list: 301 PermanentRedirect (request request-7); the bucket is in region eu-central-1, not us-east-1; set --s3-region or AWS_REGION");
    }
  }

  @Test
  void a_download_may_take_longer_than_a_call() throws Exception {
    // More than any buffer on the way.
    byte[] bytes = Backups.bytes(1, 16 << 20);
    server.replace("log/a", bytes);
    S3Client client = S3Clients.create(options(), false, Duration.ofMillis(1), Duration.ofMillis(2_400), Duration.ofMillis(2_500));
    try (ObjectStore store = new S3Store(client, "s3", "bucket", "", PART_BYTES, nanos -> {}, InstantSource.system());
        InputStream in = store.open("log/a")) {
      server.requests.clear();
      int first = in.read();
      Thread.sleep(2_600);
      assertThat(first).isEqualTo(bytes[0] & 0xff);
      assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(bytes, 1, bytes.length));
      assertThat(server.requests).as("never broken off").isEmpty();
    }
  }

  /** A connection that takes no more bytes, as behind a firewall that forgot it. */
  @Test
  void an_upload_that_stands_still_is_given_up() throws IOException {
    try (ServerSocket deaf = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      URI endpoint = URI.create("http://127.0.0.1:" + deaf.getLocalPort());
      S3Options options = new S3Options(Optional.of(endpoint), Optional.empty(), true, Optional.empty(), Optional.empty(), CREDENTIALS);
      S3Client client = S3Clients.create(options, false, Duration.ofMillis(1), Duration.ofMillis(300), Duration.ofMillis(700));
      try (ObjectStore store = new S3Store(client, "s3", "bucket", "", 64 << 20, nanos -> {}, InstantSource.system())) {
        long begin = System.nanoTime();
        assertThatThrownBy(() -> store.put("log/a", Content.of(new byte[32 << 20]))).isInstanceOf(BackupException.class).hasMessageContaining("timed out after");
        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(20));
      }
    }
  }

  @Test
  void credentials_come_from_a_file_that_may_be_exchanged() throws IOException {
    Path file = folder.resolve("credentials");
    Files.writeString(file, "[default]\naws_access_key_id = AKIDFILE\naws_secret_access_key = secret1\naws_session_token = token1\n");
    S3Options options =
        new S3Options(Optional.of(server.endpoint()), Optional.of("eu-x"), true, Optional.empty(), Optional.of(file), Map.of());
    try (ObjectStore store = Destination.parse("s3://bucket/a/b", options)) {
      store.put("log/a", Content.of(new byte[10]));
      Files.writeString(file, "half a file that somebody is writing: hunter2");
      assertThatThrownBy(() -> store.find("log/a")).isInstanceOf(BackupException.class).hasMessageContaining("credentials file").hasMessageNotContaining("hunter2");
      Files.writeString(file, "[default]\naws_access_key_id = AKIDFILE2\naws_secret_access_key = secret2\n");
      assertThat(store.find("log/a")).isPresent();
      Files.writeString(file, "\uFEFF[default]\r\naws_access_key_id = AKIDFILE\r\naws_secret_access_key = secret1\r\n");
      assertThat(store.find("log/a")).as("with a mark, as editors on Windows save it").isPresent();
    }
    Files.writeString(file, "[other]\naws_access_key_id = AKIDFILE\naws_secret_access_key = secret1\n");
    assertReason(Reason.DESTINATION_UNAVAILABLE, () -> Destination.parse("s3://bucket/a/b", options));
    assertReason(Reason.DESTINATION_UNAVAILABLE, () -> Destination.parse("s3://bucket/a/b", S3Options.of(Map.of("AWS_ACCESS_KEY_ID", "a"))));
    assertThat(options().toString()).doesNotContain("wJalrXUtnFEMI").doesNotContain("AKIDEXAMPLE");
  }

  @Test
  void a_repository_lives_in_a_bucket() throws IOException {
    Optional<EncryptionKey> key = Optional.of(Backups.key(1));
    Settings settings = Settings.of(RateLimit.NONE);
    try (Repository repository = Repository.openOrCreate(store(), key, settings)) {
      BackupManifest full = Backups.full(repository, "f1", 1, 1, 2);
      PublishedBackup published = repository.publish(full);
      repository.publish(Backups.delta(repository, "d1", new Chain(List.of(published))));
    }
    try (Repository repository = Repository.open(store(), key, settings)) {
      assertThat(repository.backups().backups()).extracting(PublishedBackup::id).containsExactly("f1", "d1");
      assertThat(repository.delete("f1", true)).containsExactly("d1", "f1");
      assertThat(repository.collect(Duration.ofHours(1)).objects()).isZero();
      // The server's times have whole seconds; a minute ahead everything is old.
      assertThat(repository.collect(Duration.ofMinutes(-1)).objects()).isEqualTo(4);
    }
  }
}
