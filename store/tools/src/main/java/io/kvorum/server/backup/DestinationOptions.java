package io.kvorum.server.backup;

import io.kvorum.mvcc.FailPoint;
import io.kvorum.server.backup.repository.Destination;
import io.kvorum.server.backup.repository.EncryptionKey;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that say where backups are. Credentials never come from an option. */
public final class DestinationOptions {
  @Option(names = "--destination", required = true, paramLabel = "LOCATION", description = "the backup repository: a directory, file:///directory, s3://bucket/prefix or gs://bucket/prefix")
  private String destination;

  @Option(names = "--encryption-key-file", paramLabel = "FILE", description = "file with the encryption key: 32 bytes, 64 hex digits or base64; the first backup decides whether the destination is encrypted, and with which key")
  private Path keyFile;

  @Option(names = "--throttle", defaultValue = "0", paramLabel = "BYTES", description = "maximum bytes per second to and from the destination (default: no limit)")
  private long throttle;

  @Mixin private BucketOptions bucket;

  /**
   * The place; whether it can be reached shows at the first call.
   *
   * @throws IllegalArgumentException when the location is none
   */
  public ObjectStore open(Map<String, String> environment, FailPoint failPoint) throws IOException {
    return Destination.parse(destination, bucket.with(environment), failPoint);
  }

  public Optional<EncryptionKey> key() throws IOException {
    return keyFile == null ? Optional.empty() : Optional.of(EncryptionKey.read(keyFile));
  }

  /** @throws IllegalArgumentException when the limit is negative */
  public Settings settings(FailPoint failPoint) {
    return new Settings(RateLimit.of(throttle), InstantSource.system(), new SecureRandom(), failPoint);
  }
}
