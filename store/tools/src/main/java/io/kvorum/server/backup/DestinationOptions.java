package io.kvorum.server.backup;

import io.kvorum.client.PointInTime;
import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.EarlierVersions;
import io.kvorum.server.backup.repository.EncryptionKey;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Settings;
import io.kvorum.server.backup.repository.cloud.Destination;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that say where backups are. Credentials never come from an option. */
public final class DestinationOptions {
  @Option(names = "--destination", required = true, paramLabel = "LOCATION", description = "the backup repository: a directory, file:///directory, s3://bucket/prefix, gs://bucket/prefix or azblob://container/prefix; the URL that a backup printed names that backup")
  private String destination;

  @Option(names = "--encryption-key-file", paramLabel = "FILE", description = "file with the encryption key: 32 bytes, 64 hex digits or base64; the first backup decides whether the destination is encrypted, and with which key")
  private Path keyFile;

  @Option(names = "--throttle", defaultValue = "0", paramLabel = "BYTES", description = "maximum bytes per second to and from the destination (default: no limit)")
  private long throttle;

  @Option(names = "--as-of", paramLabel = "TIME", description = "for restore, verify and list: read the versions that a bucket had at this time, even if they were deleted or replaced: " + PointInTime.FORMS)
  private String asOf;

  @Mixin private BucketOptions bucket;

  Consumer<String> warnings = _ -> {};
  final InstantSource clock;
  private final UnaryOperator<ObjectStore> storage;

  public DestinationOptions() {
    this(InstantSource.system(), UnaryOperator.identity());
  }

  /** @param storage wraps or replaces the store that the options name */
  DestinationOptions(InstantSource clock, UnaryOperator<ObjectStore> storage) {
    this.clock = clock;
    this.storage = storage;
  }

  /** For a command that has its own names for these options. */
  public DestinationOptions(String destination, Path keyFile, BucketOptions bucket) {
    this();
    this.destination = destination;
    this.keyFile = keyFile;
    this.bucket = bucket;
  }

  /** Opens an existing repository. */
  public Repository read(Map<String, String> environment) throws IOException {
    return Repository.open(open(environment, FailPoint.NONE), key(), settings(FailPoint.NONE));
  }

  /**
   * The place; whether it can be reached shows at the first call.
   *
   * @throws IllegalArgumentException when the location is none
   */
  public ObjectStore open(Map<String, String> environment, FailPoint failPoint) throws IOException {
    Optional<Instant> time = Optional.ofNullable(asOf).map(text -> PointInTime.parse("--as-of", text, PointInTime.systemClock()));
    ObjectStore store = storage.apply(Destination.parse(RepositoryLocation.parse(destination).root(), bucket.with(environment), failPoint));
    return time.isPresent() ? EarlierVersions.of(store, time.get()) : store;
  }

  /** As {@link #open}, for a command that changes the repository. */
  ObjectStore openForWriting(Map<String, String> environment, FailPoint failPoint) throws IOException {
    if (asOf != null) {
      throw new IllegalArgumentException("--as-of applies only to restore, verify and backup list");
    }
    Optional<Path> file = Destination.localPath(RepositoryLocation.parse(destination).root()).filter(Files::isRegularFile);
    if (file.isPresent()) {
      throw new BackupException(Reason.FAILED, file.get() + " is a file, but a backup repository is a directory; choose another --destination, or use etcdctl snapshot save to get a single file");
    }
    return open(environment, failPoint);
  }

  /** Returns the {@code --id}, or else the backup that the destination names unless the newest is wanted, or else null. */
  public String backupId(String id, boolean latest) {
    return id != null || latest ? id : RepositoryLocation.parse(destination).id().orElse(null);
  }

  /** Returns the failure, or a better one if the destination is something else than a repository. */
  BackupException explain(BackupException failure, InputAdvice plain, Map<String, String> environment) {
    InputAdvice advice = new InputAdvice(plain.wanted(), plain.memberFlags(), Optional.ofNullable(keyFile));
    String root = RepositoryLocation.parse(destination).root();
    Optional<Path> path = Destination.localPath(root);
    Optional<String> found = Optional.empty();
    if (failure instanceof Repository.AbsentException) {
      found = path.isPresent() ? advice.about(path.get()) : advice.about(root, bucket.with(environment), bucket.flags());
    } else if (failure.reason() == Reason.DESTINATION_UNAVAILABLE) {
      found = path.filter(Files::isRegularFile).flatMap(advice::about);
    }
    return found.map(text -> new BackupException(Reason.NOT_FOUND, text, failure)).orElse(failure);
  }

  /** Returns whether the destination is a directory on the same file system as another one. */
  boolean sharesDiskWith(Path directory) throws IOException {
    Optional<Path> path = Destination.localPath(RepositoryLocation.parse(destination).root());
    return path.isPresent() && Files.getAttribute(path.get(), "unix:dev").equals(Files.getAttribute(directory, "unix:dev"));
  }

  public Optional<EncryptionKey> key() throws IOException {
    return keyFile == null ? Optional.empty() : Optional.of(EncryptionKey.read(keyFile));
  }

  /** @throws IllegalArgumentException when the limit is negative */
  public Settings settings(FailPoint failPoint) {
    return new Settings(RateLimit.of(throttle), clock, new SecureRandom(), failPoint, bucket.flags(), warnings);
  }
}
