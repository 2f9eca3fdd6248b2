package io.kvorum.server.migrate;

import io.kvorum.bbolt.BoltReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Tells a database of etcd that holds data from one that a failed first start has left. */
public final class EtcdDatabase {
  private static final List<String> DATA =
      List.of(EtcdBuckets.MEMBERS, EtcdBuckets.LEASE, EtcdBuckets.AUTH_USERS, EtcdBuckets.KEY);

  private EtcdDatabase() {}

  /** A file that cannot be read counts as data. */
  public static boolean holdsData(Path database) {
    try {
      if (Files.notExists(database) || Files.size(database) == 0) {
        return false;
      }
      try (SnapshotFile file = SnapshotFile.open(database)) {
        BoltReader reader = BoltReader.open(file);
        for (String bucket : DATA) {
          reader.forEach(
              bucket,
              (key, value) -> {
                throw new RefusedFileException("the first row decides");
              });
        }
        return false;
      }
    } catch (IOException rowOrDamage) {
      return true;
    }
  }
}
