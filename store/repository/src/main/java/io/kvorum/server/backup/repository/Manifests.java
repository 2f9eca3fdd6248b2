package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.JsonFields.MalformedException;
import io.kvorum.server.backup.repository.Repository.Listing;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;

/** The manifests of a repository. With a key, what they say is proven to come from somebody who has it. */
final class Manifests {
  static final String PREFIX = "backups/";

  /** Manifests of deleted backups. */
  static final String DELETED = "deleted/";

  private static final String SUFFIX = ".json";

  /** A million log chunks. */
  private static final int BYTES_MAX = 256 << 20;

  /** So many manifests are read before the search for a chain looks at them. */
  private static final int BATCH = 32;

  private static final Comparator<PublishedBackup> BY_COMPLETION =
      Comparator.comparing((PublishedBackup backup) -> backup.manifest().completedAt()).thenComparing(PublishedBackup::id);

  private final ObjectStore store;
  private final Optional<EncryptionKey> key;

  /** What was read: a manifest is written once, so an object that looks the same is the same. */
  private final Map<StoredObject, PublishedBackup> read = new ConcurrentHashMap<>();

  Manifests(ObjectStore store, Optional<EncryptionKey> key) {
    this.store = store;
    this.key = key;
  }

  static String object(String id) throws BackupException {
    return PREFIX + file(id);
  }

  static String file(String id) throws BackupException {
    if (!ObjectNames.isBackupId(id)) {
      throw new BackupException(Reason.NOT_FOUND, "the id of a backup must be 1 to 128 characters of A-Z a-z 0-9 . _ - and must not start with a dot");
    }
    return id + SUFFIX;
  }

  byte[] encode(BackupManifest manifest) {
    Optional<String> mac = key.map(k -> HexFormat.of().formatHex(k.manifestMac(ManifestJson.encode(manifest, Optional.empty()))));
    return ManifestJson.encode(manifest, mac);
  }

  PublishedBackup require(String id) throws IOException {
    return find(id).orElseThrow(() -> new BackupException(Reason.NOT_FOUND, store.uri(PREFIX + id + SUFFIX) + ": there is no such backup"));
  }

  Optional<PublishedBackup> find(String id) throws IOException {
    String name = object(id);
    Optional<byte[]> document = document(name);
    if (document.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(decode(name, document.get()));
  }

  /** The object's bytes; empty when it is not there. */
  Optional<byte[]> document(String name) throws IOException {
    try (InputStream in = store.open(name)) {
      byte[] document = in.readNBytes(BYTES_MAX + 1);
      if (document.length > BYTES_MAX) {
        throw new ContentCorruptException(name, "larger than " + BYTES_MAX + " bytes");
      }
      return Optional.of(document);
    } catch (BackupException e) {
      if (e.reason() == Reason.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }

  PublishedBackup decode(String name, byte[] document) throws ContentCorruptException {
    try {
      ManifestJson.Document read = ManifestJson.decode(document);
      if (!name.endsWith("/" + read.manifest().id() + SUFFIX)) {
        throw new ContentCorruptException(name, "contains the manifest of another backup: " + read.manifest().id());
      }
      if (key.isPresent()) {
        byte[] mac = key.get().manifestMac(ManifestJson.encode(read.manifest(), Optional.empty()));
        if (read.mac().isEmpty() || !MessageDigest.isEqual(mac, HexFormat.of().parseHex(read.mac().get()))) {
          throw new ContentCorruptException(name, "altered, or written without the encryption key");
        }
      }
      return new PublishedBackup(read.manifest(), HexFormat.of().formatHex(DigestStream.sha256().digest(document)), store.uri(name));
    } catch (MalformedException e) {
      throw new ContentCorruptException(name, e.getMessage());
    }
  }

  /** What is published; what goes meanwhile is not there. */
  Listing list() throws IOException {
    return load(store.list(PREFIX));
  }

  /** The manifests that were written last, back to the full backup of the newest one. */
  Listing recent() throws IOException {
    return backTo(backups -> backups.getLast().id());
  }

  Chain chain(String id) throws IOException {
    return Chain.endingAt(backTo(_ -> id).backups(), id);
  }

  /** Reads from new to old, until the chain of the chosen backup is complete. */
  private Listing backTo(Function<List<PublishedBackup>, String> chosen) throws IOException {
    List<StoredObject> objects = store.list(PREFIX).stream().sorted(Comparator.comparing(StoredObject::modified).reversed()).toList();
    for (int count = BATCH; count < objects.size(); count += BATCH) {
      Listing listing = load(objects.subList(0, count));
      // Equal times do not tell which manifest is the newest.
      boolean restIsOlder = objects.get(count).modified().isBefore(objects.getFirst().modified());
      if (restIsOlder && !listing.backups().isEmpty() && reachesFull(listing.backups(), chosen.apply(listing.backups()))) {
        return listing;
      }
    }
    return load(objects);
  }

  private static boolean reachesFull(List<PublishedBackup> backups, String id) {
    Map<String, BackupManifest> unvisited = new HashMap<>();
    backups.forEach(backup -> unvisited.put(backup.id(), backup.manifest()));
    BackupManifest at = unvisited.remove(id);
    while (at != null && at.previous().isPresent()) {
      at = unvisited.remove(at.previous().get().id());
    }
    return at != null;
  }

  private Listing load(List<StoredObject> objects) throws IOException {
    Map<String, String> damaged = new ConcurrentSkipListMap<>();
    ParallelRequests.forEach(store, objects.stream().filter(object -> !read.containsKey(object)).toList(), object -> {
      String name = object.name();
      Optional<byte[]> document = document(name);
      try {
        if (document.isPresent()) {
          read.put(object, decode(name, document.get()));
        }
      } catch (ContentCorruptException e) {
        damaged.put(name.substring(PREFIX.length(), name.endsWith(SUFFIX) ? name.length() - SUFFIX.length() : name.length()), e.why());
      }
    });
    return new Listing(objects.stream().map(read::get).filter(Objects::nonNull).sorted(BY_COMPLETION).toList(), damaged);
  }

  /** The objects that a manifest names, with their sizes before encryption. */
  static Map<String, Long> sizes(BackupManifest manifest) {
    Map<String, Long> sizes = new LinkedHashMap<>();
    manifest.objects().forEach(object -> sizes.put(object.kind().object(object.hex()), object.objectBytes()));
    return sizes;
  }

  static Set<String> named(List<PublishedBackup> backups) {
    Set<String> names = new HashSet<>();
    backups.forEach(backup -> names.addAll(sizes(backup.manifest()).keySet()));
    return names;
  }

  /** What is in the store of the kinds that the manifest names. */
  Map<String, StoredObject> objects(BackupManifest manifest) throws IOException {
    Map<String, StoredObject> objects = new HashMap<>();
    for (Kind kind : Kind.values()) {
      boolean wanted =
          switch (kind) {
            case SEGMENT -> !manifest.segments().isEmpty();
            case LOG -> !manifest.log().isEmpty();
            case STATE -> manifest.state().isPresent();
          };
      if (wanted) {
        store.list(kind.prefix()).forEach(object -> objects.put(object.name(), object));
      }
    }
    return objects;
  }
}
