package io.kvorum.server.backup.repository.cloud;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Bucket;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.Kind;
import io.kvorum.server.backup.repository.ObjectLock;
import io.kvorum.server.backup.repository.ObjectNames;
import io.kvorum.server.backup.repository.ObjectVersion;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.StoredObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.DefaultRetention;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.ObjectLockConfiguration;
import software.amazon.awssdk.services.s3.model.ObjectLockRule;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Objects of a bucket of S3 or what speaks like it. What is larger than a part goes up in parts, of which one is in memory at a time; the object appears when the last one is there. Calls that
 * fail are repeated a bounded number of times.
 */
final class S3Store implements Bucket {
  /** S3 takes no parts below 5 MiB, and at most 10,000 of them. */
  static final int PART_BYTES = 8 << 20;

  private static final int PARTS_MAX = 10_000;
  private static final int FORBIDDEN = 403;
  private static final int TIERED_BYTES_MIN = 128_000;
  private static final Duration ARCHIVED_AFTER = Duration.ofDays(90);
  private static final int NOT_FOUND = 404;
  private static final int NOT_IMPLEMENTED = 501;
  private static final int METHOD_NOT_ALLOWED = 405;

  /** A server refuses requests whose clock differs by more. */
  private static final Duration CLOCKS_DIFFER = Duration.ofMinutes(15);

  private static final String TYPE = "application/octet-stream";

  private final S3Client client;
  private final String scheme;
  private final String bucket;
  private final String prefix;
  private final int partBytes;
  private final RateLimit.Sleeper sleeper;
  private final InstantSource clock;

  /**
   * @param scheme for {@link #uri}
   * @param prefix empty, or ends with a slash
   * @param partBytes of the parts of large objects, unless these would be too many
   * @param sleeper waits before a broken download is taken up again
   * @param clock the one that requests are signed by
   */
  S3Store(S3Client client, String scheme, String bucket, String prefix, int partBytes, RateLimit.Sleeper sleeper, InstantSource clock) {
    this.client = client;
    this.scheme = scheme;
    this.bucket = bucket;
    this.prefix = prefix;
    this.partBytes = partBytes;
    this.sleeper = sleeper;
    this.clock = clock;
  }

  @Override
  public Optional<StoredObject> find(String name) throws IOException {
    try {
      HeadObjectResponse head = client.headObject(request -> request.bucket(bucket).key(key(name)));
      boolean archived = head.archiveStatusAsString() != null || isArchive(head.storageClassAsString());
      return Optional.of(new StoredObject(name, head.contentLength(), head.lastModified(), archived));
    } catch (S3Exception e) {
      if (e.statusCode() == NOT_FOUND) {
        return Optional.empty();
      }
      throw failed("find", name, e);
    } catch (SdkException e) {
      throw failed("find", name, e);
    }
  }

  @Override
  public InputStream open(String name) throws IOException {
    return new S3Download(client, bucket, key(name), Optional.empty(), sleeper, e -> failed("read", name, e));
  }

  @Override
  public InputStream openVersion(ObjectVersion version) throws IOException {
    String name = version.object().name();
    return new S3Download(client, bucket, key(name), Optional.of(version.id()), sleeper, e -> failed("read", name, e));
  }

  @Override
  public List<ObjectVersion> versions() throws IOException {
    List<ObjectVersion> found = new ArrayList<>();
    ListingLimit limit = new ListingLimit(uri(""));
    try {
      for (var page : client.listObjectVersionsPaginator(request -> request.bucket(bucket).prefix(prefix))) {
        requireWhole("", page.isTruncated(), page.nextKeyMarker(), limit);
        for (var version : page.versions()) {
          if (version.versionId() == null) {
            throw new BackupException(Reason.DESTINATION_UNAVAILABLE, uri("") + ": list versions: the server sends no version IDs, so it does not support --as-of");
          }
          found.add(limit.add(new ObjectVersion(listed(version.key(), version.size(), version.lastModified()), version.versionId())));
        }
      }
    } catch (SdkException e) {
      throw failed("list versions", "", e);
    }
    // Only S3 lists the newest version first.
    return found.stream().anyMatch(version -> S3GoogleGenerations.isGeneration(version.id()))
        ? found.stream().sorted(Comparator.comparing(version -> version.object().modified())).toList()
        : found.reversed();
  }

  @Override
  public Optional<ObjectLock> lock(String name) throws IOException {
    try {
      HeadObjectResponse head = client.headObject(request -> request.bucket(bucket).key(key(name)));
      if (head.objectLockRetainUntilDate() != null) {
        return Optional.of(new ObjectLock(head.objectLockRetainUntilDate(), head.objectLockModeAsString()));
      }
      // Some servers apply the bucket's default without showing it on the object.
      return head.versionId() == null ? Optional.empty() : defaultRetention().map(rule -> lockFrom(head.lastModified(), rule));
    } catch (SdkException e) {
      throw failed("read the lock", name, e);
    }
  }

  private static ObjectLock lockFrom(Instant written, DefaultRetention rule) {
    Instant until = written.atOffset(ZoneOffset.UTC).plusYears(Objects.requireNonNullElse(rule.years(), 0)).plusDays(Objects.requireNonNullElse(rule.days(), 0)).toInstant();
    return new ObjectLock(until, rule.modeAsString());
  }

  /** Empty also if the server does not know the request, or the identity may not make it. */
  private Optional<DefaultRetention> defaultRetention() {
    try {
      return Optional.ofNullable(client.getObjectLockConfiguration(request -> request.bucket(bucket)).objectLockConfiguration())
          .map(ObjectLockConfiguration::rule)
          .map(ObjectLockRule::defaultRetention);
    } catch (S3Exception e) {
      if (e.statusCode() / 100 == 4 || e.statusCode() == NOT_IMPLEMENTED) {
        return Optional.empty();
      }
      throw e;
    }
  }

  @Override
  public void extendLock(String name, ObjectLock lock) throws IOException {
    try {
      client.putObjectRetention(request -> request.bucket(bucket).key(key(name)).retention(retention -> retention.mode(lock.mode()).retainUntilDate(lock.until())));
    } catch (SdkException e) {
      boolean denied = e instanceof S3Exception refused && refused.statusCode() == FORBIDDEN;
      throw failed("extend the lock" + (denied ? ", which needs s3:GetObjectRetention and s3:PutObjectRetention" : ""), name, e);
    }
  }

  @Override
  public void put(String name, Content content) throws IOException {
    String key = key(name);
    long size = Math.max(partBytes, Math.ceilDiv(content.bytes(), PARTS_MAX));
    if (size > Integer.MAX_VALUE - 8) {
      throw new BackupException(Reason.FAILED, uri(name) + ": " + content.bytes() + " bytes are more than one object can hold");
    }
    try (UploadParts in = new UploadParts(content, (int) size, uri(name))) {
      if (content.bytes() <= size) {
        byte[] whole = in.next();
        client.putObject(
            request -> request.bucket(bucket).key(key).contentType(TYPE).contentMD5(UploadParts.contentMd5(whole)), RequestBody.fromContentProvider(() -> new ByteArrayInputStream(whole), whole.length, TYPE));
      } else {
        putParts(name, key, in, content.bytes());
      }
    } catch (SdkException e) {
      throw failed("write", name, e);
    }
  }

  private void putParts(String name, String key, UploadParts in, long bytes) throws IOException {
    Instant begun = clock.instant();
    String upload = client.createMultipartUpload(request -> request.bucket(bucket).key(key).contentType(TYPE)).uploadId();
    try {
      List<CompletedPart> parts = new ArrayList<>();
      while (in.hasNext()) {
        byte[] part = in.next();
        int number = parts.size() + 1;
        String tag =
            client
                .uploadPart(
                    request -> request.bucket(bucket).key(key).uploadId(upload).partNumber(number).contentMD5(UploadParts.contentMd5(part)),
                    RequestBody.fromContentProvider(() -> new ByteArrayInputStream(part), part.length, TYPE))
                .eTag();
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
      }
      complete(name, bytes, begun, request -> request.bucket(bucket).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
    } catch (IOException | RuntimeException e) {
      abort(key, upload, e);
      throw e;
    }
  }

  /** When the answer was lost, the repeated call finds no upload any more: it was completed, if the object is there. */
  private void complete(String name, long bytes, Instant begun, Consumer<CompleteMultipartUploadRequest.Builder> request) throws IOException {
    try {
      client.completeMultipartUpload(request);
    } catch (S3Exception e) {
      boolean gone = e.statusCode() == NOT_FOUND && e.awsErrorDetails() != null && "NoSuchUpload".equals(e.awsErrorDetails().errorCode());
      // An older object of that name may be a damaged one that this one was to replace.
      if (!gone || find(name).filter(there -> there.bytes() == bytes && there.modified().isAfter(begun.minus(CLOCKS_DIFFER))).isEmpty()) {
        throw e;
      }
    }
  }

  /** What is left of it otherwise goes with {@link #removePartial}. */
  private void abort(String key, String upload, Exception why) {
    try {
      client.abortMultipartUpload(request -> request.bucket(bucket).key(key).uploadId(upload));
    } catch (SdkException e) {
      why.addSuppressed(e);
    }
  }

  @Override
  public List<StoredObject> list(String name) throws IOException {
    List<StoredObject> found = new ArrayList<>();
    ListingLimit limit = new ListingLimit(uri(name));
    try {
      for (var page : client.listObjectsV2Paginator(request -> request.bucket(bucket).prefix(prefix + name))) {
        requireWhole(name, page.isTruncated(), page.nextContinuationToken(), limit);
        for (S3Object object : page.contents()) {
          found.add(limit.add(withTier(listed(object.key(), object.size(), object.lastModified()), object.storageClassAsString())));
        }
      }
    } catch (SdkException e) {
      throw failed("list", name, e);
    }
    found.sort(Comparator.comparing(StoredObject::name));
    return found;
  }

  private static boolean isArchive(String storageClass) {
    return "GLACIER".equals(storageClass) || "DEEP_ARCHIVE".equals(storageClass);
  }

  /** A listing does not show the tier within Intelligent-Tiering, which archives only large objects that were unused for 90 days. */
  private StoredObject withTier(StoredObject listed, String storageClass) throws IOException {
    boolean mayBeArchived =
        "INTELLIGENT_TIERING".equals(storageClass) && listed.bytes() >= TIERED_BYTES_MIN && listed.modified().isBefore(Instant.now().minus(ARCHIVED_AFTER));
    boolean archived = isArchive(storageClass) || (mayBeArchived && find(listed.name()).filter(StoredObject::archived).isPresent());
    return new StoredObject(listed.name(), listed.bytes(), listed.modified(), archived);
  }

  /** The SDK takes any XML for an empty page, and a page without a token for the last one. */
  private void requireWhole(String name, Boolean truncated, String next, ListingLimit limit) throws BackupException {
    if (truncated == null || (truncated && (next == null || next.isEmpty()))) {
      throw malformedListing(name);
    }
    limit.addPage();
  }

  private StoredObject listed(String key, Long bytes, Instant modified) throws BackupException {
    if (key == null || !key.startsWith(prefix) || bytes == null || modified == null) {
      throw malformedListing("");
    }
    return new StoredObject(key.substring(prefix.length()), bytes, modified);
  }

  private BackupException malformedListing(String name) {
    return new BackupException(Reason.DESTINATION_UNAVAILABLE, uri(name) + ": list: the response is not a complete listing; check the endpoint and any proxy");
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      client.deleteObject(request -> request.bucket(bucket).key(key(name)));
    } catch (S3Exception e) {
      if (e.statusCode() != NOT_FOUND) {
        throw failed("delete", name, e);
      }
    } catch (SdkException e) {
      throw failed("delete", name, e);
    }
  }

  @Override
  public int removePartial(Instant before) throws IOException {
    int removed = 0;
    try {
      for (MultipartUpload upload : client.listMultipartUploadsPaginator(request -> request.bucket(bucket).prefix(prefix)).uploads()) {
        if (upload.initiated().isBefore(before) && Kind.isContent(upload.key().substring(prefix.length()))) {
          client.abortMultipartUpload(request -> request.bucket(bucket).key(upload.key()).uploadId(upload.uploadId()));
          removed++;
        }
      }
    } catch (S3Exception e) {
      // Some that speak like S3 have no such list, and clean up by themselves.
      if (e.statusCode() != NOT_IMPLEMENTED && e.statusCode() != METHOD_NOT_ALLOWED && e.statusCode() != NOT_FOUND) {
        throw failed("list incomplete uploads", "", e);
      }
    } catch (SdkException e) {
      throw failed("list incomplete uploads", "", e);
    }
    return removed;
  }

  @Override
  public String uri(String name) {
    return scheme + "://" + bucket + "/" + prefix + name;
  }

  @Override
  public void close() {
    client.close();
  }

  private String key(String name) {
    return prefix + ObjectNames.object(name);
  }

  private BackupException failed(String what, String name, SdkException failure) {
    return S3Failures.of(uri(name) + ": " + what + ": ", failure, client.serviceClientConfiguration().region().id());
  }
}
