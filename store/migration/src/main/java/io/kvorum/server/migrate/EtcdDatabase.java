package io.kvorum.server.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.bbolt.BoltReader;
import io.kvorum.bbolt.PlaceholderFile;
import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tells a database of etcd that holds data from an empty one, and from a placeholder. */
public final class EtcdDatabase {
  private static final List<String> DATA =
      List.of(EtcdBuckets.MEMBERS, EtcdBuckets.LEASE, EtcdBuckets.AUTH_USERS, EtcdBuckets.KEY);

  /** This text is stored, and a placeholder is recognized by its bytes, so it must not change. */
  public static final String PLACEHOLDER =
      "a placeholder that Kvorum keeps for scripts that look for etcd's files. It holds no data"
          + " and is no backup. To save the data, run etcdctl snapshot save or kvorum backup, or"
          + " kvorum export on the data directory of a stopped member";

  private EtcdDatabase() {}

  /**
   * Returns the content of {@code member/snap/db} in Kvorum's directories. Releases since 0.5.0
   * ignore it as an empty database. An empty file would not do, because etcdutl restores one.
   */
  public static byte[] placeholder() {
    return PlaceholderFile.withText("\nThis file is " + PLACEHOLDER + ".\n");
  }

  public static boolean isPlaceholder(Path file) throws IOException {
    byte[] placeholder = placeholder();
    return CheckedFiles.isRegularFile(file)
        && Files.size(file) == placeholder.length
        && Arrays.equals(Files.readAllBytes(file), placeholder);
  }

  /**
   * Whether a database is that of the member with one of these peer URLs. Only the WAL names its
   * member, so any listed member counts if the WAL is elsewhere. An unreadable file is nobody's.
   */
  public static boolean belongsTo(Path database, List<String> urls) {
    Map<String, String> members = new HashMap<>();
    try (SnapshotFile file = SnapshotFile.open(database);
        var wal = EtcdWalDirectory.open(database.getParent().resolveSibling("wal"), false)) {
      BoltReader.open(file)
          .forEach(
              EtcdBuckets.MEMBERS,
              (id, json) -> members.put(new String(id, UTF_8), UTF_8.decode(json).toString()));
      if (!wal.files().isEmpty()) {
        members.keySet().retainAll(List.of(Long.toHexString(wal.files().getLast().memberId())));
      }
    } catch (IOException unreadable) {
      return false;
    }
    String known = byAddress(members.values().toString());
    return urls.stream().anyMatch(url -> known.contains('"' + byAddress(url) + '"'));
  }

  private static String byAddress(String urls) {
    return urls.replace("//localhost:", "//127.0.0.1:");
  }

  /** A file that cannot be read counts as data. */
  public static boolean holdsData(Path database) {
    try {
      if (Files.notExists(database) || Files.size(database) == 0 || isPlaceholder(database)) {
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
