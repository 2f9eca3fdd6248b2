package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A read-only view of a versioned bucket, in which each object has the last version that was
 * written up to a given time. Deletions are ignored, because Azure does not record their time.
 */
public final class EarlierVersions implements ObjectStore {
  private final Bucket bucket;
  private final Map<String, ObjectVersion> versions = new TreeMap<>();

  private EarlierVersions(Bucket bucket, Instant time) throws IOException {
    this.bucket = bucket;
    for (ObjectVersion version : bucket.versions()) {
      if (!version.object().modified().isAfter(time)) {
        versions.put(version.object().name(), version);
      }
    }
  }

  /** Returns the view. The store is closed with it, and if this fails. */
  public static ObjectStore of(ObjectStore store, Instant time) throws IOException {
    try {
      if (store instanceof Bucket bucket) {
        return new EarlierVersions(bucket, time);
      }
      throw new IllegalArgumentException(
          "--as-of needs a bucket, because a directory keeps no versions");
    } catch (IOException | RuntimeException failed) {
      store.close();
      throw failed;
    }
  }

  @Override
  public Optional<StoredObject> find(String name) {
    return Optional.ofNullable(versions.get(name)).map(ObjectVersion::object);
  }

  @Override
  public InputStream open(String name) throws IOException {
    ObjectVersion version = versions.get(name);
    if (version == null) {
      throw new BackupException(
          Reason.NOT_FOUND,
          uri(name) + ": the bucket has no version from before the time of --as-of");
    }
    return bucket.openVersion(version);
  }

  @Override
  public List<StoredObject> list(String prefix) {
    return versions.values().stream()
        .map(ObjectVersion::object)
        .filter(object -> object.name().startsWith(prefix))
        .toList();
  }

  @Override
  public void put(String name, Content content) throws IOException {
    throw readOnly(name);
  }

  @Override
  public void delete(String name) throws IOException {
    throw readOnly(name);
  }

  @Override
  public int removePartial(Instant before) throws IOException {
    throw readOnly("");
  }

  private BackupException readOnly(String name) {
    return new BackupException(
        Reason.FAILED, uri(name) + ": earlier versions can only be read; remove --as-of");
  }

  @Override
  public int parallelRequests() {
    return bucket.parallelRequests();
  }

  @Override
  public String uri(String name) {
    return bucket.uri(name);
  }

  @Override
  public void close() throws IOException {
    bucket.close();
  }
}
