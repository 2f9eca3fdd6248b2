package io.kvorum.server.backup.repository.cloud;

import io.kvorum.client.LimitedInput;
import io.kvorum.client.text.TextDecoder;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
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

  private static final Pattern HEADER = Pattern.compile("[ -~]*");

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
      return StaticCredentialsProvider.create(credentials(header(environment, "AWS_ACCESS_KEY_ID"), secret, header(environment, "AWS_SESSION_TOKEN")));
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

  /** Returns a variable that is sent as a header. The JDK would quote an invalid one in its error. */
  static String header(Map<String, String> environment, String variable) throws BackupException {
    String value = environment.getOrDefault(variable, "").strip();
    if (!HEADER.matcher(value).matches()) {
      throw new BackupException(Reason.DESTINATION_UNAVAILABLE, variable + " must be one line of printable ASCII characters");
    }
    return value;
  }

  private static AwsCredentials credentials(String id, String secret, String token) {
    if (!HEADER.matcher(id + token).matches()) {
      throw new IllegalArgumentException("the access key or the session token is no valid header");
    }
    return token.isEmpty() ? AwsBasicCredentials.create(id, secret) : AwsSessionCredentials.create(id, secret, token);
  }

  private static AwsCredentials read(Path file) {
    Map<String, String> properties;
    try {
      properties =
          ProfileFile.builder().content(TextDecoder.decode(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX))).type(ProfileFile.Type.CREDENTIALS).build().profile(SECTION).orElseThrow().properties();
      return credentials(
          properties.get("aws_access_key_id"), properties.get("aws_secret_access_key"), properties.getOrDefault("aws_session_token", ""));
    } catch (LimitedInput.TooLargeException e) {
      throw SdkClientException.create("credentials file " + e.getMessage());
    } catch (Exception e) {
      // Its message may quote the file.
      throw SdkClientException.create(
          "credentials file " + file + ": cannot be read, or has no aws_access_key_id and aws_secret_access_key in its section [" + SECTION + "]");
    }
  }
}
