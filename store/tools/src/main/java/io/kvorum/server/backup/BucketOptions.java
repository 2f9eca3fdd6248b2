package io.kvorum.server.backup;

import io.kvorum.server.backup.repository.S3Options;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options that say how a bucket is reached. Credentials never come from an option. */
public final class BucketOptions {
  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description = "URL of an S3-compatible server (default: the provider's own)")
  private URI endpoint;

  @Option(
      names = "--s3-region",
      paramLabel = "REGION",
      description = "region of the bucket (default: AWS_REGION, AWS_DEFAULT_REGION, us-east-1)")
  private String region;

  @Option(
      names = "--s3-path-style",
      description = "use path-style URLs, with the bucket in the path instead of the host name")
  private boolean pathStyle;

  @Option(
      names = "--s3-ca-file",
      paramLabel = "FILE",
      description =
          "CA bundle that verifies the S3 server's certificate (default: the CAs of the Java"
              + " runtime)")
  private Path caFile;

  @Option(
      names = "--s3-credentials-file",
      paramLabel = "FILE",
      description =
          "file in the format of ~/.aws/credentials; its default profile is used (default:"
              + " AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or else the"
              + " workload's IAM role)")
  private Path credentialsFile;

  /** Returns the options, with the environment that credentials come from. */
  public S3Options with(Map<String, String> environment) {
    return new S3Options(
        Optional.ofNullable(endpoint),
        Optional.ofNullable(region),
        pathStyle,
        Optional.ofNullable(caFile),
        Optional.ofNullable(credentialsFile),
        environment);
  }
}
