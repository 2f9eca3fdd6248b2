package io.kvorum.server.backup;

import io.kvorum.client.Redaction;
import io.kvorum.server.backup.repository.cloud.S3Options;
import io.kvorum.server.backup.repository.cloud.ServerSideEncryption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options that say how a bucket is reached. Credentials never come from an option. */
public final class BucketOptions {
  @Option(
      names = {"--s3-endpoint", "--gcs-endpoint", "--azure-endpoint"},
      paramLabel = "URL",
      description = "URL of the object storage (default: the provider's own)")
  private String endpoint;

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
      names = {"--s3-ca-file", "--gcs-ca-file", "--azure-ca-file"},
      paramLabel = "FILE",
      description =
          "CA bundle that verifies the storage's certificate (default: the CAs of Java and of"
              + " the operating system)")
  private Path caFile;

  @Option(
      names = "--s3-credentials-file",
      paramLabel = "FILE",
      description =
          "file in the format of ~/.aws/credentials; its default profile is used (default:"
              + " AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or else the"
              + " workload's IAM role)")
  private Path credentialsFile;

  @Option(
      names = "--s3-sse",
      paramLabel = "ALGORITHM",
      description =
          "server-side encryption of uploads: AES256, aws:kms or aws:kms:dsse (default: aws:kms if"
              + " a key is given, or else the bucket's default)")
  private String sse;

  @Option(
      names = "--s3-sse-kms-key-id",
      paramLabel = "KEY",
      description = "id or ARN of the KMS key for server-side encryption")
  private String kmsKeyId;

  @Option(
      names = "--azure-account",
      paramLabel = "NAME",
      description = "name of the Azure storage account (default: AZURE_STORAGE_ACCOUNT)")
  private String azureAccount;

  /** Returns the options that a command needs for the same storage. */
  public List<String> flags() {
    List<String> flags = new ArrayList<>(pathStyle ? List.of("--s3-path-style") : List.of());
    Optional.ofNullable(endpoint).ifPresent(url -> flags.add("--s3-endpoint=" + url));
    Optional.ofNullable(region).ifPresent(name -> flags.add("--s3-region=" + name));
    Optional.ofNullable(caFile).ifPresent(file -> flags.add("--s3-ca-file=" + file));
    Optional.ofNullable(credentialsFile)
        .ifPresent(file -> flags.add("--s3-credentials-file=" + file));
    Optional.ofNullable(azureAccount).ifPresent(name -> flags.add("--azure-account=" + name));
    Optional.ofNullable(sse).ifPresent(name -> flags.add("--s3-sse=" + name));
    Optional.ofNullable(kmsKeyId).ifPresent(id -> flags.add("--s3-sse-kms-key-id=" + id));
    return flags;
  }

  /** Returns the options, with the environment that credentials come from. */
  public S3Options with(Map<String, String> environment) {
    Map<String, String> variables = new HashMap<>(environment);
    if (azureAccount != null) {
      variables.put("AZURE_STORAGE_ACCOUNT", azureAccount);
    }
    Optional<String> key = Optional.ofNullable(kmsKeyId);
    Optional<String> algorithm = Optional.ofNullable(sse).or(() -> key.map(_ -> "aws:kms"));
    return new S3Options(
        Optional.ofNullable(endpoint)
            .map(url -> Redaction.plainUri("the endpoint of the object storage", url)),
        Optional.ofNullable(region),
        pathStyle,
        Optional.ofNullable(caFile),
        Optional.ofNullable(credentialsFile),
        variables,
        algorithm.map(name -> new ServerSideEncryption(name, key)));
  }
}
