package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.base.TextFile;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.profiles.ProfileFile;

/**
 * Credentials from a file, which is read for each request so that it can be exchanged, else from the environment, else for a role that the workload has ({@link S3RoleCredentials}). No message says any part of
 * them.
 */
final class S3Credentials {
  private static final String SECTION = "default";
  private static final String NONE = "no credentials for object storage: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give a credentials file";

  private S3Credentials() {}

  /**
   * @param gcs Google's interface, which knows no roles of Amazon's
   * @throws BackupException {@code DESTINATION_UNAVAILABLE} when there are none
   */
  static AwsCredentialsProvider of(S3Options options, boolean gcs) throws BackupException {
    if (options.credentialsFile().isPresent()) {
      Path file = options.credentialsFile().get();
      try {
        read(file);
      } catch (SdkClientException e) {
        throw new BackupException(Reason.DESTINATION_UNAVAILABLE, e.getMessage());
      }
      return () -> read(file);
    }
    Map<String, String> environment = options.environment();
    String id = environment.getOrDefault("AWS_ACCESS_KEY_ID", "");
    String secret = environment.getOrDefault("AWS_SECRET_ACCESS_KEY", "");
    if (!id.isEmpty() && !secret.isEmpty()) {
      return StaticCredentialsProvider.create(credentials(id, secret, environment.getOrDefault("AWS_SESSION_TOKEN", "")));
    }
    // One without the other is a mistake, which a role would hide.
    if (gcs || !id.isEmpty() || !secret.isEmpty()) {
      throw new BackupException(Reason.DESTINATION_UNAVAILABLE, NONE);
    }
    return role(options);
  }

  private static AwsCredentialsProvider role(S3Options options) throws BackupException {
    Optional<S3RoleCredentials> role = S3RoleCredentials.of(options);
    if (role.isEmpty()) {
      throw new BackupException(Reason.DESTINATION_UNAVAILABLE, NONE + "; no role is configured either");
    }
    try {
      role.get().resolveCredentials();
    } catch (SdkClientException e) {
      throw new BackupException(Reason.DESTINATION_UNAVAILABLE, NONE + "; " + e.getMessage());
    }
    return role.get();
  }

  private static AwsCredentials credentials(String id, String secret, String token) {
    return token.isEmpty() ? AwsBasicCredentials.create(id, secret) : AwsSessionCredentials.create(id, secret, token);
  }

  private static AwsCredentials read(Path file) {
    Map<String, String> properties;
    try {
      properties =
          ProfileFile.builder().content(new ByteArrayInputStream(TextFile.unmarked(Files.readAllBytes(file)))).type(ProfileFile.Type.CREDENTIALS).build().profile(SECTION).orElseThrow().properties();
      return credentials(
          properties.get("aws_access_key_id"), properties.get("aws_secret_access_key"), properties.getOrDefault("aws_session_token", ""));
    } catch (Exception e) {
      // Its message may quote the file.
      throw SdkClientException.create(
          "credentials file " + file + ": cannot be read, or has no aws_access_key_id and aws_secret_access_key in its section [" + SECTION + "]");
    }
  }
}
