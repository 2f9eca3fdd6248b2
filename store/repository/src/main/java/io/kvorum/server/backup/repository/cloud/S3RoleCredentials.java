package io.kvorum.server.backup.repository.cloud;

import com.google.common.base.Throwables;
import io.kvorum.client.LimitedInput;
import io.kvorum.client.Redaction;
import io.kvorum.server.backup.repository.BackupException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/**
 * Gets temporary AWS credentials for the workload's IAM role. It uses the SDK's providers in the
 * SDK's order: web identity (IAM roles for service accounts), the container endpoint (EKS Pod
 * Identity, ECS), and the instance profile. The first one that the environment configures is used.
 * The credentials last a few hours at most and are refreshed before they expire.
 *
 * @param source describes the source of the credentials in messages
 */
record S3RoleCredentials(String source, AwsCredentialsProvider provider)
    implements AwsCredentialsProvider {
  private static final String SESSION = "kvorum-backup";

  /**
   * Returns empty if the environment configures no role and disables the instance metadata service.
   */
  static Optional<S3RoleCredentials> of(S3Options options) throws BackupException {
    Map<String, String> environment = options.environment();
    if (!get(environment, "AWS_WEB_IDENTITY_TOKEN_FILE").isEmpty()
        && !get(environment, "AWS_ROLE_ARN").isEmpty()) {
      checkTokenFile(environment, "AWS_WEB_IDENTITY_TOKEN_FILE");
      return Optional.of(
          new S3RoleCredentials(
              "the web identity for role " + environment.get("AWS_ROLE_ARN"),
              webIdentity(options)));
    }
    if (!get(environment, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").isEmpty()
        || !get(environment, "AWS_CONTAINER_CREDENTIALS_FULL_URI").isEmpty()) {
      checkTokenFile(environment, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
      var _ = S3Credentials.header(environment, "AWS_CONTAINER_AUTHORIZATION_TOKEN");
      // This provider reads the process's environment itself.
      return Optional.of(
          new S3RoleCredentials(
              "the container's credentials endpoint",
              ContainerCredentialsProvider.builder().build()));
    }
    if (get(environment, "AWS_EC2_METADATA_DISABLED").equalsIgnoreCase("true")) {
      return Optional.empty();
    }
    InstanceProfileCredentialsProvider.Builder instance =
        InstanceProfileCredentialsProvider.builder()
            .profileFile(S3Clients.noProfiles())
            .profileName("default");
    String endpoint = get(environment, "AWS_EC2_METADATA_SERVICE_ENDPOINT");
    return Optional.of(
        new S3RoleCredentials(
            "the instance's role",
            (endpoint.isEmpty() ? instance : instance.endpoint(endpoint)).build()));
  }

  /**
   * The SDK reads the whole file for each renewal, so it cannot be a pipe. It reports a missing
   * one.
   */
  private static void checkTokenFile(Map<String, String> environment, String variable)
      throws BackupException {
    Path file = Path.of(get(environment, variable));
    if (!get(environment, variable).isEmpty()
        && Files.exists(file)
        && (!Files.isRegularFile(file) || file.toFile().length() > LimitedInput.TEXT_BYTES_MAX)) {
      throw new BackupException(
          BackupException.Reason.DESTINATION_UNAVAILABLE,
          "%s %s must be a regular file within the limit of %d MiB"
              .formatted(variable, file, LimitedInput.TEXT_BYTES_MAX >> 20));
    }
  }

  private static String get(Map<String, String> environment, String name) {
    return environment.getOrDefault(name, "").strip();
  }

  private static AwsCredentialsProvider webIdentity(S3Options options) throws BackupException {
    Map<String, String> environment = options.environment();
    // The bucket's region comes last, because it may be a region of an S3-compatible server that
    // AWS does not know.
    String region =
        Stream.of("AWS_REGION", "AWS_DEFAULT_REGION")
            .map(name -> get(environment, name))
            .filter(name -> !name.isEmpty())
            .findFirst()
            .or(options::region)
            .orElse("us-east-1");
    Optional<URI> endpoint =
        Optional.of(get(environment, "AWS_ENDPOINT_URL_STS"))
            .filter(url -> !url.isEmpty())
            .map(url -> Redaction.plainUri("AWS_ENDPOINT_URL_STS", url));
    StsClientBuilder client =
        StsClient.builder()
            .httpClient(
                S3Clients.http(StorageTrust.forTokenServices(options), new Proxies(environment)))
            // The web identity token authenticates the request.
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .region(Region.of(region))
            .overrideConfiguration(configuration ->
                configuration
                    .defaultProfileFile(S3Clients.noProfiles())
                    .defaultProfileName("default")
                    .addExecutionInterceptor(new S3ResponseLimit()));
    endpoint.ifPresent(url -> S3Endpoint.override(client, url));
    String session = get(environment, "AWS_ROLE_SESSION_NAME");
    return StsWebIdentityTokenFileCredentialsProvider.builder()
        .stsClient(client.build())
        .roleArn(get(environment, "AWS_ROLE_ARN"))
        .roleSessionName(session.isEmpty() ? SESSION : session)
        .webIdentityTokenFile(Path.of(get(environment, "AWS_WEB_IDENTITY_TOKEN_FILE")))
        .build();
  }

  @Override
  public AwsCredentials resolveCredentials() {
    for (int attempt = 1; ; attempt++) {
      try {
        return provider.resolveCredentials();
      } catch (SdkException e) {
        // Outside EC2, the metadata service never responds, and the user has forgotten the keys.
        boolean absent =
            provider instanceof InstanceProfileCredentialsProvider
                && Throwables.getRootCause(e) instanceof IOException;
        if (absent || !TokenRetries.pauseAfter(attempt, e, TimeUnit.NANOSECONDS::sleep)) {
          // The exception's message may repeat secrets from the request.
          throw SdkClientException.create(
              "no credentials from " + source + ": " + S3Failures.why(e));
        }
      }
    }
  }

  /** Omits the provider's own description, which may contain secrets. */
  @Override
  public String toString() {
    return source;
  }
}
