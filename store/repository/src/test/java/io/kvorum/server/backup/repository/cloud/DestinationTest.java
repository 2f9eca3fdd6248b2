package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.FolderStore;
import io.kvorum.server.backup.repository.ObjectStore;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DestinationTest {
  /** Without the CAs of the system, which each of several hundred clients would read again. */
  private static final S3Options OPTIONS = S3Options.of(Map.of("SSL_CERT_FILE", "/dev/null", "SSL_CERT_DIR", "/dev/null", "AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b"));

  @ParameterizedTest
  @CsvSource({
    "/var/backups, file:///var/backups/backups/a.json",
    "file:///var/backups/, file:///var/backups/backups/a.json",
    "s3://bucket, s3://bucket/backups/a.json",
    "s3://bucket/, s3://bucket/backups/a.json",
    "s3://bucket.name/a/b/, s3://bucket.name/a/b/backups/a.json",
    "gs://bucket_1/a, gs://bucket_1/a/backups/a.json"
  })
  void places_are_parsed(String location, String uri) throws IOException {
    try (ObjectStore store = Destination.parse(location, OPTIONS)) {
      assertThat(store.uri("backups/a.json")).isEqualTo(uri);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "", "s3:bucket", "file://folder/a", "file:folder", "s3://", "s3:///a", "s3://b/c", "s3://bucket/a//b", "s3://bucket/a%20b", "s3://id:secret@bucket/a", "s3://bucket/a?x=1",
        "https://bucket/a", "s3://bucket:80/a"
      })
  void what_is_no_place_is_refused(String location) {
    assertThatThrownBy(() -> Destination.parse(location, OPTIONS)).isInstanceOf(IllegalArgumentException.class).hasMessageNotContaining("secret");
  }

  @Test
  void a_relative_folder_is_in_the_working_directory() throws IOException {
    try (ObjectStore store = Destination.parse("backups", OPTIONS)) {
      assertThat(store.uri("a.json")).isEqualTo(Path.of("backups/a.json").toAbsolutePath().toUri().toString());
    }
  }

  @Test
  void every_printed_url_leads_back_to_its_place() throws IOException {
    long seed = Long.getLong("kvorum.seed", 58);
    Random random = new Random(seed);
    List<String> pieces = new ArrayList<>(List.of("a", "b7", " ", "%", "%20", "%2F", "%zz", "#", "?", "+", "'", "\"", "$x", ":", "@", "[", "\\", "&", ";", "\n", "/d", "-"));
    // In the C locale, Java cannot name such files. The launcher chooses another one.
    if ("UTF-8".equals(System.getProperty("sun.jnu.encoding"))) {
      pieces.addAll(List.of("\u00e9", "e\u0301", "\u65e5", "\u00a0"));
    }
    int buckets = 0;
    for (int i = 0; i < 2_000; i++) {
      String name = random.ints(1 + random.nextInt(5), 0, pieces.size()).mapToObj(pieces::get).collect(Collectors.joining());
      Path folder = Path.of("/kvorum/x" + name);
      String printed = new FolderStore(folder, FailPoint.NONE).location();
      assertThat(Destination.localPath(printed)).as("seed %d: %s", seed, printed).contains(folder);
      assertThat(Path.of(URI.create(printed))).as("another program reads it").isEqualTo(folder);
      // A bucket either refuses a name at once, or prints a URL that it accepts.
      String location = List.of("s3://bucket/x", "gs://bucket/x", "s3://bucket").get(i % 3) + name;
      String accepted;
      try (ObjectStore store = Destination.parse(location, OPTIONS)) {
        accepted = store.location();
      } catch (IllegalArgumentException refused) {
        continue;
      }
      buckets++;
      try (ObjectStore store = Destination.parse(accepted, OPTIONS)) {
        assertThat(store.location()).as("seed %d: %s", seed, location).isEqualTo(accepted);
      }
    }
    assertThat(buckets).isPositive();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/my backups", "/100%", "/a#1", "/what?"})
  void a_url_that_an_older_release_printed_is_accepted(String path) {
    assertThat(Destination.localPath("file://" + path)).contains(Path.of(path));
  }

  @Test
  void the_message_says_what_would_be_right() {
    assertThatThrownBy(() -> Destination.parse("ftp://a/b", OPTIONS)).hasMessageContaining("s3://bucket/prefix");
  }
}
