package io.kvorum.server.backup;

import io.kvorum.mvcc.FailPoint;
import io.kvorum.server.backup.repository.Destination;
import io.kvorum.server.backup.repository.EncryptionKey;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.S3Options;
import io.kvorum.server.backup.repository.Settings;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options that say where backups are. Credentials never come from an option. */
public final class DestinationOptions {
  @Option(names = "--destination", required = true, paramLabel = "LOCATION", description = "the backup repository: a directory, file:///directory, s3://bucket/prefix or gs://bucket/prefix")
  private String destination;

  @Option(names = "--encryption-key-file", paramLabel = "FILE", description = "file with the encryption key: 32 bytes, 64 hex digits or base64; the first backup decides whether the destination is encrypted, and with which key")
  private Path keyFile;

  @Option(names = "--throttle", defaultValue = "0", paramLabel = "BYTES", description = "maximum bytes per second to and from the destination (default: no limit)")
  private long throttle;

  @Option(names = "--s3-endpoint", paramLabel = "URL", description = "URL of an S3-compatible server (default: the provider's own)")
  private URI endpoint;

  @Option(names = "--s3-region", paramLabel = "REGION", description = "region of the bucket (default: AWS_REGION, AWS_DEFAULT_REGION, us-east-1)")
  private String region;

  @Option(names = "--s3-path-style", description = "use path-style URLs, with the bucket in the path instead of the host name")
  private boolean pathStyle;

  @Option(names = "--s3-ca-file", paramLabel = "FILE", description = "CA bundle that verifies the S3 server's certificate (default: the CAs of the Java runtime)")
  private Path caFile;

  @Option(
      names = "--s3-credentials-file", paramLabel = "FILE",
      description = "file in the format of ~/.aws/credentials; its default profile is used (default: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or else the workload's IAM role)")
  private Path credentialsFile;

  /**
   * The place; whether it can be reached shows at the first call.
   *
   * @throws IllegalArgumentException when the location is none
   */
  public ObjectStore open(Map<String, String> environment, FailPoint failPoint) throws IOException {
    S3Options s3 =
        new S3Options(Optional.ofNullable(endpoint), Optional.ofNullable(region), pathStyle, Optional.ofNullable(caFile), Optional.ofNullable(credentialsFile), environment);
    return Destination.parse(destination, s3, failPoint);
  }

  public Optional<EncryptionKey> key() throws IOException {
    return keyFile == null ? Optional.empty() : Optional.of(EncryptionKey.read(keyFile));
  }

  /** @throws IllegalArgumentException when the limit is negative */
  public Settings settings(FailPoint failPoint) {
    return new Settings(RateLimit.of(throttle), InstantSource.system(), new SecureRandom(), failPoint);
  }
}
