package io.kvorum.server.backup.repository.cloud;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.ObjectVersion;
import io.kvorum.server.backup.repository.StoredObject;

/** Ends a listing of a bucket before its pages fill the heap. */
final class ListingLimit {
  /** This is what an entry takes in the heap, apart from its text. */
  private static final int ENTRY_BYTES = 160;

  private static final int PAGES_MAX = 100_000;

  private final String uri;
  private final long mebibytesMax = (Runtime.getRuntime().maxMemory() / 2) >> 20;
  private long bytes;
  private int pages;

  ListingLimit(String uri) {
    this.uri = uri;
  }

  /** Counts an object, and fails if the listing has become too large. */
  StoredObject add(StoredObject object) throws BackupException {
    count(object.name().length());
    return object;
  }

  /** Counts a version, and fails if the listing has become too large. */
  ObjectVersion add(ObjectVersion version) throws BackupException {
    count(version.object().name().length() + version.id().length());
    return version;
  }

  /** Counts a page, because empty ones could follow each other forever. */
  void addPage() throws BackupException {
    if (++pages > PAGES_MAX) {
      throw new BackupException(
          Reason.DESTINATION_UNAVAILABLE, uri + ": the list has more than " + PAGES_MAX + " pages");
    }
  }

  private void count(int chars) throws BackupException {
    bytes += ENTRY_BYTES + (long) chars * Character.BYTES;
    if (bytes > mebibytesMax << 20) {
      throw new BackupException(
          Reason.FAILED,
          "%s: the list of objects is larger than the limit of %d MiB, half of the heap; give the command more memory"
              .formatted(uri, mebibytesMax));
    }
  }
}
