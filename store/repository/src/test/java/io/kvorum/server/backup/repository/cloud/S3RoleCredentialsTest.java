package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkSystemSetting;

/**
 * Tests which credentials sign requests when no access keys are configured. All endpoints are on
 * loopback, and the instance metadata service is enabled only in its own test.
 */
class S3RoleCredentialsTest {
  private static final String ROLE = "arn:aws:iam::111122223333:role/backup";

  @TempDir Path folder;
  private BucketServer bucket;
  private RoleServer roles;

  @BeforeEach
  void begin() throws IOException {
    bucket = new BucketServer();
    roles = new RoleServer();
  }

  @AfterEach
  void end() {
    bucket.close();
    roles.close();
  }

  private ObjectStore store(Optional<Path> credentialsFile, Map<String, String> environment)
      throws IOException {
    Map<String, String> all =
        new HashMap<>(
            Map.of("AWS_EC2_METADATA_DISABLED", "true", "AWS_ENDPOINT_URL_STS", roles.url()));
    all.putAll(environment);
    return Destination.parse(
        "s3://bucket/a",
        new S3Options(
            Optional.of(bucket.endpoint()),
            Optional.empty(),
            true,
            Optional.empty(),
            credentialsFile,
            all));
  }

  private Map<String, String> webIdentity(String token) throws IOException {
    return Map.of(
        "AWS_WEB_IDENTITY_TOKEN_FILE",
        Files.writeString(folder.resolve("identity"), token).toString(),
        "AWS_ROLE_ARN",
        ROLE);
  }

  @Test
  void a_web_identity_is_exchanged_for_sessions_that_are_renewed_with_the_token_of_the_day()
      throws IOException {
    // Credentials are refreshed when less than a minute is left.
    roles.life = Duration.ofSeconds(50);
    try (ObjectStore store = store(Optional.empty(), webIdentity("identity-1"))) {
      roles.proofs.clear();
      store.find("log/a");
      String first = bucket.signers.getLast();
      roles.life = Duration.ofHours(1);
      webIdentity("identity-2");
      store.find("log/a");
      String second = bucket.signers.getLast();
      store.find("log/a");
      assertThat(first).matches("ASIA(\\d) session-\\1");
      assertThat(second)
          .matches("ASIA(\\d) session-\\1")
          .isNotEqualTo(first)
          .isEqualTo(bucket.signers.getLast());
      assertThat(roles.proofs).last().asString().contains(ROLE, "identity-2");
    }
  }

  @Test
  void a_refused_web_identity_is_told_without_the_token() throws IOException {
    roles.refuses = true;
    Map<String, String> identity = webIdentity("identity-1");
    assertThatThrownBy(() -> store(Optional.empty(), identity))
        .isInstanceOfSatisfying(
            BackupException.class,
            e -> assertThat(e.reason()).isEqualTo(BackupException.Reason.DESTINATION_UNAVAILABLE))
        .hasMessageContaining(
            "no credentials from the web identity for role " + ROLE + ": 403 AccessDenied")
        .hasMessageNotContaining("identity-1");
  }

  /** The SDK's provider reads process-wide settings, so the test sets system properties. */
  @Test
  void a_container_has_an_endpoint_for_credentials() throws IOException {
    Path token = Files.writeString(folder.resolve("token"), "pod-token");
    String uri = roles.url() + "/container";
    System.setProperty(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI.property(), uri);
    System.setProperty(
        SdkSystemSetting.AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE.property(), token.toString());
    try (ObjectStore store =
        store(Optional.empty(), Map.of("AWS_CONTAINER_CREDENTIALS_FULL_URI", uri))) {
      store.find("log/a");
    } finally {
      System.clearProperty(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI.property());
      System.clearProperty(SdkSystemSetting.AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE.property());
    }
    assertThat(bucket.signers).containsExactly("ASIA1 session-1");
    assertThat(roles.proofs).containsExactly("pod-token");
  }

  @Test
  void an_instance_has_a_role() throws IOException {
    try (ObjectStore store =
        store(
            Optional.empty(),
            Map.of(
                "AWS_EC2_METADATA_DISABLED",
                "false",
                "AWS_EC2_METADATA_SERVICE_ENDPOINT",
                roles.url()))) {
      store.find("log/a");
    }
    assertThat(bucket.signers).containsExactly("ASIA1 session-1");
    assertThat(roles.proofs).containsExactly("metadata-token");
  }

  @Test
  void keys_and_files_that_are_given_come_before_roles() throws IOException {
    Map<String, String> both = new HashMap<>(webIdentity("identity-1"));
    both.putAll(Map.of("AWS_ACCESS_KEY_ID", "AKIDKEY", "AWS_SECRET_ACCESS_KEY", "secret"));
    try (ObjectStore store = store(Optional.empty(), both)) {
      store.find("log/a");
    }
    Path file =
        Files.writeString(
            folder.resolve("credentials"),
            "[default]\naws_access_key_id = AKIDFILE\naws_secret_access_key = secret\n");
    try (ObjectStore store = store(Optional.of(file), both)) {
      store.find("log/a");
    }
    assertThat(bucket.signers).containsExactly("AKIDKEY", "AKIDFILE");
    assertThat(roles.proofs).isEmpty();
  }

  @Test
  void without_any_there_is_a_reason_at_once() {
    assertThatThrownBy(() -> store(Optional.empty(), Map.of()))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining("no credentials for object storage");
  }

  @Test
  void temporary_failures_of_the_token_services_are_retried() throws IOException {
    Map<String, String> instance =
        Map.of(
            "AWS_EC2_METADATA_DISABLED", "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT", roles.url());
    for (Map<String, String> environment : List.of(instance, webIdentity("identity-1"))) {
      roles.unavailable = 4;
      bucket.signers.clear();
      try (ObjectStore store = store(Optional.empty(), environment)) {
        store.find("log/a");
      }
      assertThat(bucket.signers.getLast()).startsWith("ASIA");
    }
  }

  @Test
  void a_token_file_may_have_one_mebibyte() throws IOException {
    int limit = 1 << 20;
    for (int bytes = limit - 1; bytes <= limit; bytes++) {
      String token = "t".repeat(bytes);
      store(Optional.empty(), webIdentity(token)).close();
      assertThat(roles.proofs.getLast().contains(token)).isTrue();
    }
    Map<String, String> tooLarge = webIdentity("t".repeat(limit + 1));
    assertThatThrownBy(() -> store(Optional.empty(), tooLarge))
        .hasMessageContainingAll("AWS_WEB_IDENTITY_TOKEN_FILE", "limit of 1 MiB");
  }
}
