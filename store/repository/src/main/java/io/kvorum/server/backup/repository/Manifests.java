package io.kvorum.server.backup.repository;

import com.google.gson.JsonObject;
import io.kvorum.client.LimitedInput;
import io.kvorum.client.LimitedInput.TooLargeException;
import io.kvorum.client.ShellWords;
import io.kvorum.files.FileErrors;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.JsonFields.MalformedException;
import io.kvorum.server.backup.repository.Repository.Listing;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Serial;
import java.io.UncheckedIOException;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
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
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;

/** The manifests of a repository. With a key, what they say is proven to come from somebody who has it. */
public final class Manifests {
  static final String PREFIX = "backups/";

  /** Manifests of deleted backups. */
  static final String DELETED = "deleted/";

  private static final String SUFFIX = ".json";

  /** No release writes or reads a larger manifest. */
  private static final int BYTES_MAX = 256 << 20;

  /** In a backup Job, this share is enough for 150,000 log chunks, which hold more than 1 TiB. */
  private static final int HEAP_SHARE = 6;

  /** Larger manifests are parsed one at a time. */
  private static final int PARALLEL_BYTES_MAX = 1 << 20;

  /** The entries of so many bytes of manifests stay in memory. The others become an {@link UncachedList}. */
  private static final int CACHED_BYTES_MAX = 32 << 20;

  /** Up to this size, the entries take little more memory than the rest of a manifest, which stays anyway. */
  private static final int ALWAYS_CACHED_BYTES = 4 << 10;

  private static final Pattern NAME = Pattern.compile("(?:backups/|deleted/(?:[0-9]+/)?)([^/]+)\\.json");

  /** So many manifests are read before the search for a chain looks at them. */
  private static final int BATCH = 32;

  private final ObjectStore store;
  private final Optional<EncryptionKey> key;
  private final Settings settings;
  private final ManifestListing listing;

  /** What was read: a manifest is written once, so an object that looks the same is the same. */
  private final Map<StoredObject, PublishedBackup> read = new ConcurrentHashMap<>();

  private final Set<Long> catalogDays = new HashSet<>();
  private boolean updatesCatalog;

  private final AtomicLong cachedBytes = new AtomicLong();
  private final long bytesMax = Math.min(BYTES_MAX, Runtime.getRuntime().maxMemory() / HEAP_SHARE >> 20 << 20);

  /** A manifest is too large for this process. It may be intact, so nothing treats it as damaged. */
  private static final class HeapLimitException extends BackupException {
    @Serial private static final long serialVersionUID = 1;

    private final String why;

    HeapLimitException(String name, String why) {
      super(Reason.FAILED, name + ": " + why);
      this.why = why;
    }
  }

  Manifests(ObjectStore store, Optional<EncryptionKey> key, Settings settings) {
    this.store = store;
    this.key = key;
    this.settings = settings;
    this.listing = new ManifestListing(store);
  }

  ManifestListing listing() {
    return listing;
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

  /** Returns the document, and refuses one that could not be read again. */
  byte[] encode(BackupManifest manifest) throws IOException {
    byte[] document = ManifestJson.encode(manifest, key.map(k -> HexFormat.of().formatHex(mac(k, manifest, Optional.empty()))));
    try {
      decode(object(manifest.id()), new ByteArrayInputStream(document));
    } catch (ContentCorruptException e) {
      throw new BackupException(Reason.FAILED, "backup " + manifest.id() + " was not published, because its manifest would be unreadable: " + e.why(), e);
    }
    return document;
  }

  private static byte[] mac(EncryptionKey key, BackupManifest manifest, Optional<JsonObject> extensions) {
    Mac mac = key.manifestMac();
    ManifestJson.encode(new ManifestJson.Document(manifest, Optional.empty(), extensions), mac::update);
    return mac.doFinal();
  }

  /** Lists the manifests in {@link #PREFIX} or {@link #DELETED}. A file with any other name belongs to another program. */
  List<StoredObject> stored(String prefix) throws IOException {
    return prefix.equals(PREFIX) ? listing.read() : store.list(prefix).stream().filter(Manifests::isManifest).toList();
  }

  static boolean isManifest(StoredObject object) {
    return idOf(object.name()).isPresent();
  }

  private static Optional<String> idOf(String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches() ? Optional.of(parts.group(1)).filter(ObjectNames::isBackupId) : Optional.empty();
  }

  PublishedBackup require(String id) throws IOException {
    return find(id).orElseThrow(() -> new BackupException(Reason.NOT_FOUND, store.uri(PREFIX + id + SUFFIX) + ": there is no such backup"));
  }

  Optional<PublishedBackup> find(String id) throws IOException {
    return open(object(id), this::decode);
  }

  /** Returns whether a readable manifest was written with an encryption key. */
  boolean isAuthenticated(String id) throws IOException {
    Parser<Boolean> hasMac = (name, in) -> {
      try {
        return ManifestJson.decode(new LimitedInput(in, name, bytesMax)).mac().isPresent();
      } catch (MalformedException e) {
        throw new ContentCorruptException(name, e.getMessage());
      }
    };
    return open(object(id), hasMac).orElseThrow(() -> new BackupException(Reason.IN_USE, "backup " + id + " was deleted while it was being read; run the command again"));
  }

  /** Returns the object's bytes, or empty if it does not exist. */
  Optional<byte[]> document(String name) throws IOException {
    return open(name, (_, in) -> new LimitedInput(in, name, bytesMax).readAllBytes());
  }

  @FunctionalInterface
  private interface Parser<T> {
    T parse(String name, InputStream in) throws IOException;
  }

  /** A bad sector fails each time, but a network file system reports the same error for a timeout. */
  private <T> Optional<T> open(String name, Parser<T> parser) throws IOException {
    for (boolean repeated = false; ; repeated = true) {
      try {
        return openOnce(name, parser);
      } catch (IOException e) {
        if (e instanceof BackupException || !FileErrors.isMediumError(e)) {
          throw e instanceof BackupException ? e : unreadable(name, FileErrorText.reason(e));
        }
        if (repeated) {
          throw new ContentCorruptException(name, "cannot be read: " + FileErrorText.reason(e));
        }
      }
    }
  }

  private BackupException unreadable(String name, String why) {
    return new BackupException(Reason.DESTINATION_UNAVAILABLE, store.uri(name) + ": cannot be read: " + why + "; check the storage, and run the command again");
  }

  private <T> Optional<T> openOnce(String name, Parser<T> parser) throws IOException {
    try (InputStream in = store.open(name)) {
      return Optional.of(parser.parse(name, in));
    } catch (TooLargeException e) {
      throw tooLarge(name, e);
    } catch (BackupException e) {
      if (e.reason() == Reason.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private BackupException tooLarge(String name, TooLargeException cause) throws IOException {
    if (bytesMax == BYTES_MAX || store.find(name).filter(object -> object.bytes() > BYTES_MAX).isPresent()) {
      return beyondFormat(name);
    }
    return new HeapLimitException(name, cause.getReason() + ", a sixth of the heap; give the command more memory");
  }

  private static ContentCorruptException beyondFormat(String name) {
    return new ContentCorruptException(name, new TooLargeException(name, BYTES_MAX).getReason());
  }

  private PublishedBackup decode(String name, InputStream document) throws IOException {
    try {
      MessageDigest sha256 = DigestStream.sha256();
      ManifestJson.Document read = ManifestJson.decode(new DigestInputStream(new LimitedInput(document, name, bytesMax), sha256));
      if (!name.endsWith("/" + read.manifest().id() + SUFFIX)) {
        throw new ContentCorruptException(name, "contains the manifest of another backup: " + read.manifest().id());
      }
      if (key.isPresent() && (read.mac().isEmpty() || !MessageDigest.isEqual(mac(key.get(), read.manifest(), read.extensions()), HexFormat.of().parseHex(read.mac().get())))) {
        throw new ContentCorruptException(name, "altered, or written without the encryption key");
      }
      return new PublishedBackup(read.manifest(), HexFormat.of().formatHex(sha256.digest()), store.uri(name));
    } catch (TooLargeException e) {
      throw tooLarge(name, e);
    } catch (MalformedException e) {
      throw new ContentCorruptException(name, e.getMessage());
    }
  }

  /** Receives a manifest, possibly on several threads at once. */
  @FunctionalInterface
  interface Visitor {
    void visit(StoredObject object, PublishedBackup backup) throws IOException;
  }

  /**
   * Parses manifests in bounded memory, and skips those that have been deleted.
   *
   * @param remedy says what to do about the damaged manifest of a backup id
   * @return why manifests are unreadable and what to do, by object name
   */
  Map<String, String> forEach(List<StoredObject> objects, UnaryOperator<String> remedy, Visitor visitor) throws IOException {
    Map<String, String> damaged = new ConcurrentSkipListMap<>();
    ParallelRequests.Request<StoredObject> request = object -> {
      try {
        if (object.bytes() > BYTES_MAX) {
          throw beyondFormat(object.name());
        }
        Optional<PublishedBackup> backup = open(object.name(), this::decode);
        if (backup.isEmpty() && store.find(object.name()).isPresent()) {
          // A deletion may have put it back meanwhile.
          backup = Optional.of(open(object.name(), this::decode).orElseThrow(() -> unreadable(object.name(), "the storage lists it, but does not return it")));
        }
        if (backup.isPresent()) {
          visitor.visit(object, backup.get());
        }
      } catch (ContentCorruptException e) {
        damaged.put(object.name(), e.why() + "; " + remedy.apply(idOf(object.name()).orElseThrow()));
      } catch (HeapLimitException e) {
        damaged.put(object.name(), e.why);
      }
    };
    ParallelRequests.forEach(store, objects.stream().filter(object -> object.bytes() <= PARALLEL_BYTES_MAX).toList(), request);
    ParallelRequests.forEach(store, 1, objects.stream().filter(object -> object.bytes() > PARALLEL_BYTES_MAX).toList(), request);
    return damaged;
  }

  private void cache(StoredObject object, PublishedBackup backup) {
    if (object.bytes() <= ALWAYS_CACHED_BYTES || cachedBytes.addAndGet(object.bytes()) <= CACHED_BYTES_MAX) {
      read.put(object, backup);
      return;
    }
    cachedBytes.addAndGet(-object.bytes());
    String sha256 = backup.sha256();
    BackupManifest manifest = backup.manifest();
    BackupManifest outline =
        manifest.withEntries(
            UncachedList.of(manifest.segments(), () -> readAgain(object.name(), sha256).segments()), UncachedList.of(manifest.log(), () -> readAgain(object.name(), sha256).log()));
    read.put(object, new PublishedBackup(outline, sha256, backup.uri()));
  }

  private BackupManifest readAgain(String name, String sha256) {
    try {
      return open(name, this::decode)
          .filter(backup -> backup.sha256().equals(sha256))
          .orElseThrow(() -> new BackupException(Reason.IN_USE, store.uri(name) + ": the backup was deleted or replaced while it was being read; run the command again"))
          .manifest();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the objects of a listed backup, or none if it has been deleted since. */
  List<ObjectReference> objectsUnlessDeleted(PublishedBackup backup) throws IOException {
    try {
      return backup.manifest().objects();
    } catch (UncheckedIOException failed) {
      if (store.find(object(backup.id())).isEmpty()) {
        return List.of();
      }
      throw failed.getCause();
    }
  }

  /** What is published; what goes meanwhile is not there. */
  Listing list() throws IOException {
    Listing found = load(stored(PREFIX));
    boolean incomplete = false;
    for (PublishedBackup backup : found.backups()) {
      Optional<BackupManifest.Previous> previous = backup.manifest().previous();
      incomplete |= previous.isPresent() && listing.discovers(object(previous.get().id()));
    }
    return incomplete ? load(stored(PREFIX)) : found;
  }

  /** The manifests that were written last, back to the full backup of the newest one. */
  Listing recent() throws IOException {
    return backTo(backups -> backups.getLast().id());
  }

  Chain chain(String id) throws IOException {
    // A deletion begins at the end of a chain, so only the last manifest is read again.
    return chain(require(id));
  }

  Chain chain(PublishedBackup last) throws IOException {
    String id = last.id();
    Map<String, PublishedBackup> byHash = new HashMap<>();
    read.values().forEach(backup -> byHash.put(backup.sha256(), backup));
    List<PublishedBackup> path = new ArrayList<>();
    for (PublishedBackup at = last; at != null; at = at.manifest().previous().map(previous -> byHash.get(previous.sha256())).orElse(null)) {
      path.add(at);
    }
    return Chain.endingAt(reachesFull(path, id) ? path : backTo(_ -> id).backups(), id);
  }

  /** Reads from new to old, until the chain of the chosen backup is complete. */
  private Listing backTo(Function<List<PublishedBackup>, String> chosen) throws IOException {
    List<StoredObject> objects = stored(PREFIX).stream().sorted(Comparator.comparing(StoredObject::modified).reversed()).toList();
    // A wrong clock may have put an old chain first, so the manifests from the future do not count.
    Instant now = settings.clock().instant();
    int future = (int) objects.stream().filter(object -> object.modified().isAfter(now)).count();
    for (int count = future + BATCH; count < objects.size(); count += Math.max(BATCH, count / 4)) {
      Listing listing = load(objects.subList(0, count), objects);
      // Equal times do not tell which manifest is the newest.
      boolean restIsOlder = objects.get(count).modified().isBefore(objects.get(future).modified());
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

  /** Only backups write the catalog, because the other commands may have to change nothing. */
  void updateCatalog() {
    updatesCatalog = true;
  }

  /** Reads a manifest for the catalog, which must not keep a bad response. */
  Optional<byte[]> intactDocument(StoredObject object) throws IOException {
    Optional<byte[]> document = open(object.name(), (_, in) -> in.readNBytes((int) object.bytes() + 1));
    return document.isPresent() && document.get().length == object.bytes() && cacheIfIntact(object, document.get()) ? document : Optional.empty();
  }

  private boolean cacheIfIntact(StoredObject object, byte[] document) throws IOException {
    try {
      cache(object, decode(object.name(), new ByteArrayInputStream(document)));
      return true;
    } catch (ContentCorruptException damaged) {
      return false;
    }
  }

  private void readCatalog(List<StoredObject> wanted, List<StoredObject> listed) throws IOException {
    List<Long> unread = wanted.stream().map(ManifestCatalog::day).filter(catalogDays::add).toList();
    Map<Long, List<StoredObject>> byDay = unread.isEmpty() ? Map.of() : ManifestCatalog.byDay(listed);
    List<List<StoredObject>> days = unread.stream().map(byDay::get).filter(day -> day != null && day.size() >= ManifestCatalog.BATCH).toList();
    if (days.isEmpty()) {
      return;
    }
    ManifestCatalog catalog = new ManifestCatalog(store, this);
    for (List<StoredObject> day : days) {
      for (var copy : catalog.read(day, updatesCatalog).entrySet()) {
        if (!read.containsKey(copy.getKey())) {
          cacheIfIntact(copy.getKey(), copy.getValue());
        }
      }
    }
  }

  private Listing load(List<StoredObject> objects) throws IOException {
    return load(objects, objects);
  }

  private Listing load(List<StoredObject> objects, List<StoredObject> listed) throws IOException {
    if (store instanceof Bucket) {
      readCatalog(objects, listed);
    }
    Map<String, String> damaged = new TreeMap<>();
    List<StoredObject> unread = objects.stream().filter(object -> !read.containsKey(object)).toList();
    forEach(unread, this::remedy, this::cache).forEach((name, why) -> damaged.put(idOf(name).orElseThrow(), why));
    List<PublishedBackup> backups = objects.stream().map(read::get).filter(Objects::nonNull).sorted(BackupOrder.BY_CLOCK).toList();
    return new Listing(BackupOrder.merge(HistoryBackups.group(backups)), damaged);
  }

  private String remedy(String id) {
    return "repair the file, or delete the backup and its deltas with: " + command("delete --id " + id) + " --cascade";
  }

  /** Returns a subcommand of {@code kvorum backup} for this repository, as a user can paste it. */
  String command(String words) {
    return ("kvorum backup " + words + " --destination " + ShellWords.quote(store.location()) + " " + ShellWords.join(settings.flags())).strip();
  }

  /** The objects that a manifest names, with their sizes before encryption. */
  static Map<String, Long> sizes(BackupManifest manifest) {
    Map<String, Long> sizes = new LinkedHashMap<>();
    manifest.objects().forEach(object -> sizes.put(object.kind().object(object.hex()), object.objectBytes()));
    return sizes;
  }

  public static Set<String> named(List<PublishedBackup> backups) {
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
