package io.kvorum.server.backup.repository.cloud;

import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * How an S3-compatible place is reached. Credentials come from the file, else from {@code AWS_ACCESS_KEY_ID}, {@code AWS_SECRET_ACCESS_KEY} and {@code AWS_SESSION_TOKEN}, else from
 * a role that the environment or the instance names; for {@code gs://} they are those of an HMAC key. The endpoint, the CAs and the environment also apply to Azure and to Google's own API.
 *
 * @param endpoint empty: the provider's own
 * @param region empty: {@code AWS_REGION}, {@code AWS_DEFAULT_REGION}, {@code us-east-1}
 * @param pathStyle the bucket stands in the path instead of the host name
 * @param caFile authorities in PEM that are trusted instead of the runtime's own
 * @param credentialsFile in the form of {@code ~/.aws/credentials}; its section {@code default} counts
 * @param environment of the process
 * @param encryption empty: the bucket's default
 */
public record S3Options(
    Optional<URI> endpoint, Optional<String> region, boolean pathStyle, Optional<Path> caFile, Optional<Path> credentialsFile, Map<String, String> environment,
    Optional<ServerSideEncryption> encryption) {
  public S3Options {
    environment = Map.copyOf(environment);
  }

  public S3Options(Optional<URI> endpoint, Optional<String> region, boolean pathStyle, Optional<Path> caFile, Optional<Path> credentialsFile, Map<String, String> environment) {
    this(endpoint, region, pathStyle, caFile, credentialsFile, environment, Optional.empty());
  }

  /** Returns a variable of the environment, or the empty string. */
  String variable(String name) {
    return environment.getOrDefault(name, "").strip();
  }

  /** Returns whether an access key, or a part of one, is given. */
  boolean hasAccessKey() {
    return credentialsFile.isPresent() || !variable("AWS_ACCESS_KEY_ID").isEmpty() || !variable("AWS_SECRET_ACCESS_KEY").isEmpty();
  }

  /** The provider's own endpoint, and credentials from the environment. */
  public static S3Options of(Map<String, String> environment) {
    return new S3Options(Optional.empty(), Optional.empty(), false, Optional.empty(), Optional.empty(), environment);
  }

  /** Without the environment, which holds secrets. */
  @Override
  public String toString() {
    return "S3Options[endpoint=" + endpoint + ", region=" + region + ", pathStyle=" + pathStyle + ", caFile=" + caFile + ", credentialsFile=" + credentialsFile + "]";
  }
}
