package io.kvorum.server.backup.repository;

import io.kvorum.client.LimitedInput;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * Keeps copies of each day's manifests in one ZIP file, because a bucket bills each request. It is
 * only a cache: a copy counts while the listing shows its manifest with the same size and time.
 * Each update has a new name, because a locked file cannot be replaced.
 */
final class ManifestCatalog {
  private static final String PREFIX = "catalog/";
  private static final int MANIFEST_BYTES_MAX = 16 << 10;
  private static final int ENTRIES_MAX = 2_000;

  /** A file is written when it lacks so many manifests. */
  static final int BATCH = 4;

  private static final Pattern FILE =
      Pattern.compile(PREFIX + "([0-9]{1,9})-[0-9]+[.]manifests[.]zip");

  private final ObjectStore store;
  private final Manifests manifests;
  private final Set<String> files = new HashSet<>();
  private final Map<Long, String> newestOfDay = new HashMap<>();

  ManifestCatalog(ObjectStore store, Manifests manifests) throws IOException {
    this.store = store;
    this.manifests = manifests;
    for (StoredObject file : store.list(PREFIX)) {
      Matcher parts = FILE.matcher(file.name());
      if (parts.matches()) {
        files.add(file.name());
        newestOfDay.put(Long.parseLong(parts.group(1)), file.name());
      }
    }
  }

  /** Leaves out the last minute, in which a manifest could be replaced and keep its time. */
  static Map<Long, List<StoredObject>> byDay(List<StoredObject> listed) {
    Instant newest =
        listed.stream().map(StoredObject::modified).max(Instant::compareTo).orElse(Instant.EPOCH);
    return listed.stream()
        .filter(object ->
            object.bytes() <= MANIFEST_BYTES_MAX
                && object.modified().isBefore(newest.minusSeconds(60)))
        .collect(Collectors.groupingBy(ManifestCatalog::day));
  }

  static long day(StoredObject manifest) {
    return Duration.ofMillis(manifest.modified().toEpochMilli()).toDays();
  }

  /** Returns documents of one day. The caller reads the others, and reports their failures. */
  Map<StoredObject, byte[]> read(List<StoredObject> day, boolean update) {
    Map<StoredObject, byte[]> documents = new ConcurrentHashMap<>();
    Map<String, StoredObject> lacking = new HashMap<>();
    day.stream().limit(ENTRIES_MAX).forEach(object -> lacking.put(entry(object), object));
    String file = newestOfDay.get(day(day.getFirst()));
    try (ZipInputStream zip =
        new ZipInputStream(file == null ? InputStream.nullInputStream() : store.open(file))) {
      ZipEntry entry;
      for (int i = 0; i < ENTRIES_MAX && (entry = zip.getNextEntry()) != null; i++) {
        // Reading an entry to its end checks its CRC.
        byte[] document = new LimitedInput(zip, PREFIX, MANIFEST_BYTES_MAX).readAllBytes();
        Optional.ofNullable(lacking.remove(entry.getName()))
            .ifPresent(object -> documents.put(object, document));
      }
    } catch (IOException | IllegalArgumentException absentOrDamaged) {
      // The file is written again.
    }
    if (update && lacking.size() >= BATCH) {
      try {
        ParallelRequests.forEach(
            store,
            lacking.values(),
            object ->
                manifests
                    .intactDocument(object)
                    .ifPresent(document -> documents.put(object, document)));
        StoredObject last =
            day.stream().max(Comparator.comparing(StoredObject::modified)).orElseThrow();
        store.put(
            PREFIX + day(last) + "-" + last.modified().toEpochMilli() + ".manifests.zip",
            Content.of(zip(documents)));
      } catch (IOException refused) {
        // A full bucket only costs more requests.
      }
    }
    return documents;
  }

  private static String entry(StoredObject manifest) {
    return manifest.name() + " " + manifest.bytes() + " " + manifest.modified().toEpochMilli();
  }

  private static byte[] zip(Map<StoredObject, byte[]> documents) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      for (Map.Entry<StoredObject, byte[]> each : documents.entrySet()) {
        zip.putNextEntry(new ZipEntry(entry(each.getKey())));
        zip.write(each.getValue());
      }
    }
    return bytes.toByteArray();
  }

  /** Removes superseded files, and those of days without manifests. */
  void removeUnused() throws IOException {
    if (!files.isEmpty()) {
      manifests
          .stored(Manifests.PREFIX)
          .forEach(manifest -> files.remove(newestOfDay.get(day(manifest))));
      ParallelRequests.forEach(store, files, store::deleteUnlessLocked);
    }
  }
}
