package io.kvorum.server.backup.repository.cloud;

import io.kvorum.client.Redaction;
import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.FolderStore;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.RateLimit;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.services.s3.S3Client;

/** Where backups are: a folder, {@code file:///folder}, {@code s3://bucket/prefix}, {@code gs://bucket/prefix} or {@code azblob://container/prefix}. */
public final class Destination {
  private static final Pattern BUCKET = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]");
  private static final Pattern FILE_URL = Pattern.compile("(?is)file:(?://(?=/)|(?!//))(/.*)");
  private static final Pattern PREFIX = Pattern.compile("[A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*");

  private Destination() {}

  /** Opens the place; whether it can be reached shows at the first call. */
  public static ObjectStore parse(String location, S3Options options) throws IOException {
    return parse(location, options, FailPoint.NONE);
  }

  /**
   * As above, with what tests replace.
   *
   * @param failPoint told the names of {@link io.kvorum.server.backup.repository.BackupFailPoints}
   * @throws IllegalArgumentException if the location is none of the forms; the message says why
   */
  public static ObjectStore parse(String location, S3Options options, FailPoint failPoint) throws IOException {
    if (options.encryption().isPresent() && !location.toLowerCase(Locale.ROOT).startsWith("s3://")) {
      throw new IllegalArgumentException("--s3-sse and --s3-sse-kms-key-id apply only to s3:// destinations");
    }
    Optional<Path> path = localPath(location);
    if (path.isPresent()) {
      return new FolderStore(path.get(), failPoint);
    }
    URI uri = uri(location);
    return switch (uri.getScheme() == null ? "" : uri.getScheme().toLowerCase(Locale.ROOT)) {
      case "file" -> throw wrong(location, "a directory must be written as file:///directory, with three slashes");
      case "s3", "gs", "azblob" -> bucket(uri, location, options);
      default -> throw wrong(location, "must be /directory, file:///directory, s3://bucket/prefix, gs://bucket/prefix or azblob://container/prefix");
    };
  }

  /** Returns the path that a location names, or empty if it is not on this host. */
  public static Optional<Path> localPath(String location) {
    // With a colon it may be a mistyped URL, which must not become a local folder.
    if (location.startsWith("/") || location.startsWith("./") || location.startsWith("../") || !location.isBlank() && !location.contains(":")) {
      return Optional.of(Path.of(location).toAbsolutePath().normalize());
    }
    Matcher url = FILE_URL.matcher(location);
    return url.matches() ? Optional.of(Path.of(unescaped(url.group(1))).normalize()) : Optional.empty();
  }

  /** Releases up to 0.4.0 printed paths without escapes, so a path that is not valid in a URL is taken as it is. */
  private static String unescaped(String path) {
    try {
      URI uri = new URI("file://" + path);
      return uri.getQuery() == null && uri.getFragment() == null ? uri.getPath() : path;
    } catch (URISyntaxException notEscaped) {
      return path;
    }
  }

  private static URI uri(String location) {
    try {
      URI uri = new URI(location);
      if (String.valueOf(uri.getAuthority()).contains("@") || uri.getQuery() != null || uri.getFragment() != null) {
        throw new IllegalArgumentException("the destination must not contain a user, a query or a fragment");
      }
      return uri;
    } catch (URISyntaxException e) {
      throw wrong(location, "not a valid URL");
    }
  }

  /** The only place that knows the classes of object storage: who keeps backups in a folder never loads them. */
  private static ObjectStore bucket(URI uri, String location, S3Options options) throws IOException {
    String bucket = uri.getAuthority() == null ? "" : uri.getAuthority();
    if (!BUCKET.matcher(bucket).matches()) {
      throw wrong(location, "missing or invalid bucket name after " + uri.getScheme() + "://");
    }
    String path = uri.getPath().replaceAll("^/|/$", "");
    if (!path.isEmpty() && !PREFIX.matcher(path).matches()) {
      throw wrong(location, "the prefix may contain only A-Z a-z 0-9 . _ - and single slashes");
    }
    String scheme = uri.getScheme().toLowerCase(Locale.ROOT);
    String prefix = path.isEmpty() ? "" : path + "/";
    if (scheme.equals("azblob")) {
      return new AzureStore(bucket, prefix, options, RateLimit.Sleeper.SYSTEM, InstantSource.system());
    }
    if (scheme.equals("gs") && !options.hasAccessKey()) {
      return new GcsStore(bucket, prefix, options, RateLimit.Sleeper.SYSTEM, InstantSource.system());
    }
    S3Client client = S3Clients.create(options, scheme.equals("gs"), S3Clients.BACKOFF_MIN);
    return new S3Store(client, scheme, bucket, prefix, S3Store.PART_BYTES, RateLimit.Sleeper.SYSTEM, InstantSource.system());
  }

  private static IllegalArgumentException wrong(String location, String why) {
    return new IllegalArgumentException("destination " + Redaction.url(location) + ": " + why);
  }
}
