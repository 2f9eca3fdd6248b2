package io.kvorum.server.backup.repository;

import io.kvorum.client.LimitedInput;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest.Previous;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Serial;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Backups in an {@link ObjectStore}: content-addressed objects ({@link Kind}) and one manifest for each backup, which is published last.
 *
 * <pre>
 *   repository.json        format version, id, whether encrypted, the check value of the key
 *   segments/HEX log/HEX state/HEX
 *   backups/ID.json        manifests
 *   deleted/ID.json        manifests of deleted backups, for a grace period
 *   damaged/KIND-HEX       objects that were found to be damaged
 *   verified/ mismatched/  results of scheduled verifications ({@link Verifications})
 *   deferred/ reused/      markers in buckets that lock objects ({@link DeferredDeletions}, {@link ReuseMarkers})
 *   published/ held/       lists of files, for the case that manifests are missing ({@link MissingManifests})
 *   catalog/               copies of each day's manifests, in buckets ({@link ManifestCatalog})
 * </pre>
 *
 * <p>HEX is the SHA-256 of the content, after its compression if it has one ({@link ZstdBlocks}); in encrypted repositories HMAC-SHA-256 of that digest under a key of its own, so that names tell nothing about content.
 *
 * <p><b>No lock.</b> Runs of any number of processes may overlap, and a crash leaves nothing that has to be broken. Objects are written whole under names that only their content decides, so two
 * writers of one name write the same; a manifest is published whole when all that it names is there. What remains is a collection at the same time, and it is kept apart by age, not by a lock:
 *
 * <ol>
 *   <li>a collection removes an object only when no manifest names it, and it was written longer than the grace period ago;
 *   <li>a deleted backup's manifest moves to {@code deleted/} and counts as naming its objects until the grace period is over;
 *   <li>a run that finds an object which no published manifest names relies on it while it is young ({@link #RELY_ON}), and otherwise sends it again; it publishes only while all that it names
 *       is named by others, or younger or not named for less than {@link #PUBLISH_WITHIN}, and looks again after publishing: if something is missing, it takes the manifest back and fails.
 * </ol>
 *
 * <p>So a run has {@link #PUBLISH_WITHIN} from its first object to its manifest, and one that was interrupted goes on without sending anything twice if it is begun again within {@link #RELY_ON}.
 * The one way around the rules is a collection that stands still between looking at an object's age and removing it for as long as a run needs from sending that object again to its end; the
 * second look of 3 covers all of that but the last moment.
 *
 * <p>One thread at a time, except in {@link #readInParallel}.
 */
public final class Repository implements AutoCloseable {
  /** The destination holds no repository. */
  public static final class AbsentException extends BackupException {
    @Serial private static final long serialVersionUID = 1;

    private AbsentException(String uri) {
      super(Reason.NOT_FOUND, uri + ": there is no backup repository");
    }
  }

  /** The time of the files of {@link #abandonUploads}. It is not 0, which archives give to all files. */
  static final Instant ABANDONED = Instant.parse("1990-03-05T07:11:14Z");

  /** How long an object that nothing names is kept. */
  public static final Duration GRACE = Duration.ofHours(24);

  /** Older objects that nothing names are sent again. */
  static final Duration RELY_ON = Duration.ofHours(12);

  /** From the first object that a run sends or relies on; below {@link #GRACE} by as much as clocks may differ. */
  static final Duration PUBLISH_WITHIN = Duration.ofHours(23);

  /** Each one holds up to 18 MiB of buffers. */
  private static final int PARALLEL_READS = 4;

  /** For so few objects, a request for each costs less than the listing of a month's deltas. */
  private static final int FOUND_SINGLY_MAX = 8;

  private final ObjectStore store;
  private final Optional<EncryptionKey> key;
  private final Settings settings;
  private final Manifests manifests;
  private final Damage damage;

  /** Locked objects that this run reuses, and since when. */
  private final Map<String, Instant> reused = new HashMap<>();

  /** The objects that this run has added and not yet published. */
  private final Set<String> added = ConcurrentHashMap.newKeySet();

  private RepositoryFile file;
  private boolean forgetMissing;

  /** As of the first time that they were asked for; asked for again before publishing. */
  private References references;

  private Repository(ObjectStore store, RepositoryFile file, Optional<EncryptionKey> key, Settings settings) {
    this.store = store;
    this.file = file;
    this.key = key;
    this.settings = settings;
    this.manifests = new Manifests(store, key, settings);
    this.damage = new Damage(store);
  }

  /**
   * A repository that is there.
   *
   * @param store closed with the repository, and when this fails
   * @throws BackupException {@code NOT_FOUND}, {@code WRONG_KEY}, {@code CONTENT_CORRUPT}, {@code DESTINATION_UNAVAILABLE}
   */
  public static Repository open(ObjectStore store, Optional<EncryptionKey> key, Settings settings) throws IOException {
    return opened(
        store,
        () -> {
          RepositoryFile file = readOrDerive(store, key, settings);
          file.check(key);
          return new Repository(store, file, key, settings);
        });
  }

  /** As {@link #open}; makes it when there is none. An unencrypted one that holds nothing, as a failed first run leaves it, is replaced when a key is given. */
  public static Repository openOrCreate(ObjectStore store, Optional<EncryptionKey> key, Settings settings) throws IOException {
    return openOrCreate(store, key, false, settings);
  }

  /** @param compressNew whether a repository that this call makes is compressed; see {@link #enableCompression} for one that exists */
  public static Repository openOrCreate(ObjectStore store, Optional<EncryptionKey> key, boolean compressNew, Settings settings) throws IOException {
    return opened(
        store,
        () -> {
          if (compressNew) {
            ZstdBlocks.requireLibrary();
          }
          Optional<RepositoryFile> there = readOrRewrite(store, key, settings);
          if (there.isEmpty() || key.isPresent() && there.get().keyCheck().isEmpty() && holdsNothing(store)) {
            if (!store.list(Manifests.PREFIX).isEmpty() || MissingManifests.hasState(Retention.content(store))) {
              throw new ContentCorruptException(RepositoryFile.NAME, "the file is missing, and no manifest in backups/ is readable; put the file back, or choose an empty destination");
            }
            RepositoryFile created = RepositoryFile.create(key, compressNew || there.filter(RepositoryFile::compressed).isPresent(), settings.random(), settings.clock().instant());
            store.putUnlessLocked(RepositoryFile.NAME, Content.of(created.encode()));
            // Another process may have made it at the same time, and the last one stays.
            there = Optional.of(require(store));
          }
          RepositoryFile file = there.get();
          file.check(key);
          Repository repository = new Repository(store, file, key, settings);
          repository.manifests.updateCatalog();
          return repository;
        });
  }

  private static boolean holdsNothing(ObjectStore store) throws IOException {
    for (Kind kind : Kind.values()) {
      if (!store.list(kind.prefix()).isEmpty()) {
        return false;
      }
    }
    return store.list(Manifests.PREFIX).isEmpty() && store.list(Manifests.DELETED).isEmpty();
  }

  /** A repository to list, delete and collect in, which needs no key: content cannot be read or written, and what manifests say is not proven. */
  public static Repository manage(ObjectStore store, Settings settings) throws IOException {
    return opened(store, () -> new Repository(store, readOrDerive(store, Optional.empty(), settings), Optional.empty(), settings));
  }

  /** Something that may fail. */
  @FunctionalInterface
  private interface Opening {
    Repository open() throws IOException;
  }

  private static Repository opened(ObjectStore store, Opening opening) throws IOException {
    try {
      return opening.open();
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  private static RepositoryFile require(ObjectStore store) throws IOException {
    return read(store).orElseThrow(() -> new AbsentException(store.uri(RepositoryFile.NAME)));
  }

  /** A command that only reads goes on without the file, and does not write it. */
  private static RepositoryFile readOrDerive(ObjectStore store, Optional<EncryptionKey> key, Settings settings) throws IOException {
    Optional<byte[]> document = document(store).filter(RepositoryFile::isWhole);
    if (document.isPresent()) {
      return RepositoryFile.decode(document.get());
    }
    Optional<RepositoryFile> derived = LostRepositoryFile.derive(store, key, settings);
    return derived.isPresent() ? derived.get() : require(store);
  }

  private static Optional<RepositoryFile> readOrRewrite(ObjectStore store, Optional<EncryptionKey> key, Settings settings) throws IOException {
    Optional<byte[]> document = document(store).filter(RepositoryFile::isWhole);
    if (document.isPresent()) {
      return Optional.of(RepositoryFile.decode(document.get()));
    }
    Optional<RepositoryFile> derived = LostRepositoryFile.derive(store, key, settings);
    // One bad response must not replace an intact file.
    if (derived.isPresent() && document(store).filter(RepositoryFile::isWhole).isEmpty()) {
      derived.get().check(key);
      store.putUnlessLocked(RepositoryFile.NAME, Content.of(derived.get().encode()));
    }
    return read(store);
  }

  private static Optional<RepositoryFile> read(ObjectStore store) throws IOException {
    Optional<byte[]> document = document(store);
    return document.isEmpty() ? Optional.empty() : Optional.of(RepositoryFile.decode(document.get()));
  }

  private static Optional<byte[]> document(ObjectStore store) throws IOException {
    try (InputStream in = store.open(RepositoryFile.NAME)) {
      return Optional.of(new LimitedInput(in, RepositoryFile.NAME, RepositoryFile.BYTES_MAX).readAllBytes());
    } catch (LimitedInput.TooLargeException e) {
      throw new ContentCorruptException(RepositoryFile.NAME, e.getReason());
    } catch (BackupException e) {
      if (e.reason() == Reason.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** A random id, which tells repositories at the same path on different hosts apart. */
  public String id() {
    return file.id();
  }

  public Instant now() {
    return settings.clock().instant();
  }

  public boolean encrypted() {
    return file.keyCheck().isPresent();
  }

  /** Whether new objects are compressed. */
  public boolean compresses() {
    return file.compressed();
  }

  /** Makes this backup and all later ones compress their new objects. Releases before 0.4.0 refuse the repository from then on. */
  public void enableCompression() throws IOException {
    ZstdBlocks.requireLibrary();
    requireSameRepository();
    if (!store.putUnlessLocked(RepositoryFile.NAME, Content.of(file.withCompression().encode())) && !require(store).compressed()) {
      throw new BackupException(Reason.FAILED, store.uri(RepositoryFile.NAME) + ": compression cannot be enabled, because the storage locks this file; use --compress with a new destination");
    }
    file = file.withCompression();
  }

  /** Another backup may have enabled compression meanwhile, or created the repository at the same time with the same key. Neither does harm. */
  private void requireSameRepository() throws IOException {
    RepositoryFile now = require(store);
    if (!now.equals(file) && !now.equals(file.withCompression()) && !(now.accepts(key) && now.compressed() == file.compressed())) {
      throw new BackupException(Reason.IN_USE, store.uri(RepositoryFile.NAME) + ": the repository was replaced during the backup; run the backup again");
    }
  }

  /** The name that content with this SHA-256 has here. */
  public String hex(byte[] sha256) throws BackupException {
    file.check(key);
    return HexFormat.of().formatHex(key.isPresent() ? key.get().name(sha256) : sha256);
  }

  /** The names of all objects of a kind. */
  public List<String> hexes(Kind kind) throws IOException {
    return store.list(kind.prefix()).stream().map(object -> object.name().substring(kind.prefix().length())).toList();
  }

  /** Whether the object is there and can be relied on, so that it need not be sent. */
  public boolean has(ObjectReference object) throws IOException {
    String name = object.kind().object(object.hex());
    Optional<StoredObject> there = store.find(name);
    long bytes = encrypted() ? Frames.stored(object.objectBytes()) : object.objectBytes();
    return there.isPresent() && isReusable(there.get(), bytes);
  }

  private boolean isReusable(StoredObject object, long bytes) throws IOException {
    return object.bytes() == bytes && !object.archived() && isSafe(object, RELY_ON) && !damage.isNoted(object.name());
  }

  /**
   * What became of content that was to be kept.
   *
   * @param hex the object's name
   * @param bytes of the content
   * @param compressedBytes 0 when it is not compressed
   * @param sentBytes what was sent, with the encryption's frames; 0 when it was there already
   */
  public record Kept(String hex, long bytes, long compressedBytes, long sentBytes) {}

  /** Keeps content, unless it is there. It is compressed in memory, so larger content goes through an {@link ObjectEncoder} into a file. */
  public Kept put(Kind kind, Content content) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    ObjectEncoder.Encoding encoding;
    try (InputStream in = content.open();
        ObjectEncoder encoder = new ObjectEncoder(compresses() ? compressed : OutputStream.nullOutputStream(), compresses())) {
      in.transferTo(encoder);
      encoding = encoder.finish();
    }
    return put(kind, compresses() ? Content.of(compressed.toByteArray()) : content, encoding);
  }

  /** Keeps an object that an encoder has written, unless it is there. */
  public Kept put(Kind kind, Content object, ObjectEncoder.Encoding encoding) throws IOException {
    String hex = hex(encoding.sha256);
    String name = kind.object(hex);
    long compressedBytes = encoding.compressed ? object.bytes() : 0;
    long bytes = key.isPresent() ? Frames.stored(object.bytes()) : object.bytes();
    Optional<StoredObject> there = store.find(name);
    if (there.isPresent() && isReusable(there.get(), bytes)) {
      return new Kept(hex, encoding.contentBytes, compressedBytes, 0);
    }
    Content outgoing = sealed(new Outgoing(object, encoding.crc32c, name, settings.limit()), name);
    if (!store.putUnlessLocked(name, outgoing) && !reuse(kind, hex)) {
      // After a container's retention has ended, Azure deletes a blob but still does not replace it.
      store.delete(name);
      store.put(name, outgoing);
    }
    if (there.isEmpty()) {
      added.add(name);
    }
    damage.mended(name);
    return new Kept(hex, encoding.contentBytes, compressedBytes, bytes);
  }

  /**
   * Ends the grace period of what a failed run has added to a directory, so that the next collection removes it. Another run that relies on such an object has either published before, and
   * the collection sees its manifest, or it sees the changed time in one of the two checks of {@link #publish}, and fails.
   *
   * @return how many objects these are
   */
  public int abandonUploads() throws IOException {
    if (!(store instanceof FolderStore folder)) {
      return 0;
    }
    List<String> names = List.copyOf(added);
    added.clear();
    int abandoned = 0;
    for (String name : names) {
      // On a share whose files belong to root, they keep their grace period.
      abandoned += folder.touch(name, ABANDONED) ? 1 : 0;
    }
    return abandoned;
  }

  /** Relies on an object that cannot be replaced, unless it is damaged. */
  private boolean reuse(Kind kind, String hex) throws IOException {
    new ReuseMarkers(store, settings.clock()).add(kind.object(hex));
    reused.put(kind.object(hex), settings.clock().instant());
    try (InputStream in = read(kind, hex)) {
      in.transferTo(OutputStream.nullOutputStream());
      return true;
    } catch (ContentCorruptException damaged) {
      return false;
    }
  }

  private Content sealed(Content content, String name) {
    if (key.isEmpty()) {
      return content;
    }
    byte[] salt = new byte[Frames.SALT_BYTES];
    settings.random().nextBytes(salt);
    return new SealedContent(content, key.get(), salt, name);
  }

  /** No collection removes it: a published manifest names it, or it is younger than that, or was named until then. */
  private boolean isSafe(StoredObject object, Duration age) throws IOException {
    Instant since = settings.clock().instant().minus(age);
    if (reused.getOrDefault(object.name(), object.modified()).isAfter(since)) {
      return true;
    }
    if (references == null) {
      references = References.read(store, manifests);
    }
    return references.hold(object, since);
  }

  /**
   * Reads content. What was read counts only when the end is reached: then it is known to be what was written. In encrypted repositories each frame is known to be before it is given. Damage that
   * is found is noted, if that is allowed, so that a later backup that needs the content sends it again.
   *
   * @throws ContentCorruptException from any read, when it is not
   * @throws BackupException {@code NOT_FOUND}
   */
  public InputStream read(ObjectReference object) throws IOException {
    InputStream stored = read(object.kind(), object.hex());
    try {
      return object.isCompressed() ? new ZstdBlocks.Input(stored, object.bytes(), why -> noted(object.kind().object(object.hex()), why)) : stored;
    } catch (IOException e) {
      stored.close();
      throw e;
    }
  }

  /**
   * Reads a log chunk or a state into memory. Their size depends on the cluster, so the limit is a share of the heap.
   *
   * @throws BackupException as {@link #read}; {@code FAILED} if the object is too large for this process
   */
  public byte[] readWhole(ObjectReference object) throws IOException {
    String name = object.kind().object(object.hex());
    long limitMebibytes = Math.min(Runtime.getRuntime().maxMemory() / 3, Integer.MAX_VALUE) >> 20;
    if (object.bytes() > limitMebibytes << 20) {
      throw new BackupException(
          Reason.FAILED, store.uri(name) + ": its " + object.bytes() + " bytes exceed the limit of " + limitMebibytes + " MiB, a third of the heap; give the command more memory");
    }
    byte[] content = new byte[(int) object.bytes()];
    try (InputStream in = read(object)) {
      // The last read also makes the stream verify the hash.
      if (in.readNBytes(content, 0, content.length) < content.length || in.read() >= 0) {
        throw noted(name, "does not have the " + object.bytes() + " bytes that the manifest states");
      }
    }
    return content;
  }

  /** Returns the objects of a listed backup, or none if it has been deleted since. */
  public List<ObjectReference> objects(PublishedBackup backup) throws IOException {
    return manifests.objectsUnlessDeleted(backup);
  }

  /** Reads one object. */
  @FunctionalInterface
  public interface Reader<T> {
    void read(T object) throws IOException;
  }

  /** Calls a reader for several objects at a time, and ends at the first failure. The reader may only call {@link #read}. */
  public <T extends ObjectReference> void readInParallel(List<T> objects, Reader<T> reader) throws IOException {
    ParallelRequests.forEach(store, PARALLEL_READS, objects, reader::read);
  }

  /** Reads an object without decompressing it. */
  InputStream read(Kind kind, String hex) throws IOException {
    file.check(key);
    String name = kind.object(hex);
    InputStream stored = settings.limit().limit(store.open(name));
    try {
      InputStream plain = key.isPresent() ? new OpeningStream(stored, key.get(), name, damage) : stored;
      return new DigestStream(
          plain,
          sha256 -> {
            if (!hex(sha256).equals(hex)) {
              throw noted(name, "truncated, altered, or the content of another object");
            }
          });
    } catch (IOException e) {
      stored.close();
      throw e;
    }
  }

  private ContentCorruptException noted(String object, String why) {
    ContentCorruptException found = new ContentCorruptException(object, why);
    damage.note(found);
    return found;
  }

  /**
   * Publishes a backup whose objects are all there. Publishing the same manifest again changes nothing.
   *
   * @throws BackupException {@code IN_USE} when the id has another manifest; {@code NOT_FOUND} or {@code CONTENT_CORRUPT} when something that it names is missing or has the wrong size; {@code
   *     DELTA_GAP} when it does not fit to the previous backup; {@code FAILED} when the run took too long
   */
  public PublishedBackup publish(BackupManifest manifest) throws IOException {
    requireSameRepository();
    file.check(key);
    ManifestRules.problem(manifest)
        .ifPresent(
            problem -> {
              throw new IllegalArgumentException("manifest " + manifest.id() + ": " + problem);
            });
    byte[] document = manifests.encode(manifest);
    Optional<PublishedBackup> there = manifests.find(manifest.id());
    if (there.isPresent()) {
      return same(there.get(), document);
    }
    checkPrevious(manifest);
    references = null;
    List<StoredObject> checked = requireObjects(manifest);
    for (StoredObject object : checked) {
      if (!isSafe(object, PUBLISH_WITHIN)) {
        throw new BackupException(Reason.FAILED, store.uri(object.name()) + ": written more than " + PUBLISH_WITHIN.toHours() + " hours ago and not used by any backup, so it may be deleted; check the clocks of this machine and the storage, and run the backup again");
      }
    }
    if (manifest.previous().isEmpty()) {
      new MissingManifests(store, manifests).holdBefore(manifest, added);
    }
    settings.failPoint().reached(BackupFailPoints.BEFORE_PUBLISH);
    // A repeated request is refused if the first one arrived. The comparison below decides.
    store.putUnlessLocked(Manifests.object(manifest.id()), Content.of(document));
    settings.failPoint().reached(BackupFailPoints.AFTER_PUBLISH);
    try {
      List<StoredObject> again = requireObjects(manifest);
      for (int i = 0; i < again.size(); i++) {
        if (again.get(i).modified().plus(GRACE).isBefore(checked.get(i).modified())) {
          throw new BackupException(Reason.FAILED, store.uri(again.get(i).name()) + ": another backup has found the disk full and is deleting this file; run the backup again");
        }
      }
      checkPrevious(manifest);
    } catch (BackupException e) {
      if (e.reason() != Reason.DESTINATION_UNAVAILABLE && !store.deleteUnlessLocked(Manifests.object(manifest.id()))) {
        new DeferredDeletions(store).add(same(manifests.require(manifest.id()), document));
      }
      throw e;
    }
    new MissingManifests(store, manifests).afterPublishing(manifest, settings.warnings());
    references = null;
    added.removeAll(Manifests.sizes(manifest).keySet());
    return same(manifests.require(manifest.id()), document);
  }

  private static PublishedBackup same(PublishedBackup there, byte[] document) throws BackupException {
    if (!there.sha256().equals(HexFormat.of().formatHex(DigestStream.sha256().digest(document)))) {
      throw new BackupException(Reason.IN_USE, there.uri() + ": another backup already has this id");
    }
    return there;
  }

  private void checkPrevious(BackupManifest manifest) throws IOException {
    if (manifest.previous().isPresent()) {
      Previous previous = manifest.previous().get();
      manifests.chain(previous.id()).checkNext(manifest);
    }
  }

  /** The objects that the manifest names, each there and as large as it must be. */
  private List<StoredObject> requireObjects(BackupManifest manifest) throws IOException {
    Map<String, Long> wanted = Manifests.sizes(manifest);
    Map<String, StoredObject> there = wanted.size() <= FOUND_SINGLY_MAX ? new HashMap<>() : manifests.objects(manifest);
    for (Map.Entry<String, Long> object : wanted.entrySet()) {
      if (!there.containsKey(object.getKey())) {
        store.find(object.getKey()).ifPresent(unlisted -> there.put(unlisted.name(), unlisted));
      }
      StoredObject found = there.get(object.getKey());
      if (found == null) {
        throw new BackupException(Reason.NOT_FOUND, store.uri(object.getKey()) + ": no such object, it may have been deleted as unused; run the backup again");
      }
      if (found.archived()) {
        throw new BackupException(
            Reason.FAILED,
            store.uri(object.getKey()) + ": the backup needs this file, but the storage keeps it in an archive tier; move it to an online tier, or back up to a new destination");
      }
      long bytes = key.isPresent() ? Frames.stored(object.getValue()) : object.getValue();
      if (found.bytes() != bytes) {
        throw noted(object.getKey(), "has " + found.bytes() + " bytes instead of " + bytes + "; run the backup again");
      }
    }
    return wanted.keySet().stream().map(there::get).toList();
  }

  /**
   * @throws BackupException {@code NOT_FOUND}, {@code CONTENT_CORRUPT}
   */
  public PublishedBackup backup(String id) throws IOException {
    return manifests.require(id);
  }

  /** Returns the chain that ends with a backup. */
  public Chain chain(PublishedBackup last) throws IOException {
    return manifests.chain(last);
  }

  /**
   * Extends the locks of all that a backup needs, if the bucket locks its manifest.
   *
   * @return until when the backup is locked
   */
  public Optional<Instant> extendLocks(String id) throws IOException {
    return store instanceof Bucket bucket ? new ChainLocks(bucket, manifests, settings.clock().instant()).extend(id) : Optional.empty();
  }

  /** The ids of the backups whose deletion waits for the end of a lock. */
  public List<String> deferredDeletions() throws IOException {
    return new DeferredDeletions(store).among(manifests.list().backups());
  }

  /**
   * Returns why backups cannot be restored, by id. See {@link BrokenBackups}.
   *
   * @param backups with all that they depend on
   */
  public Map<String, Defect> broken(List<PublishedBackup> backups) throws IOException {
    return new BrokenBackups(store, manifests, encrypted(), false).among(backups);
  }

  /** As {@link #broken}, and also the backups with archived files. Those can be restored after a retrieval, but no delta may depend on them. */
  public Map<String, Defect> notContinuable(List<PublishedBackup> backups) throws IOException {
    return new BrokenBackups(store, manifests, encrypted(), true).among(backups);
  }

  /** Returns by when each backup was complete, whether its manifest is still there or not. Call it before {@link #backups}. */
  public Map<String, Instant> publishedTimes() throws IOException {
    return new MissingManifests(store, manifests).published();
  }

  /** See {@link NewerBackups}. */
  public void requireNoNewer(PublishedBackup chosen, Optional<String> cluster, Map<String, Instant> publishedTimes, Listing listing) throws IOException {
    new NewerBackups(store, manifests).requireNone(chosen, cluster, publishedTimes, listing);
  }

  /** Forgets that files of a chain were damaged, after all of them were read intact. Somebody has put good copies back. */
  public void forgetDamage(Chain chain) throws IOException {
    for (String object : Manifests.named(chain.backups())) {
      damage.mended(object);
    }
  }

  /** Remembers whether the restored content of a backup was equal to the member's. */
  public void noteVerification(PublishedBackup backup, boolean passed) throws IOException {
    new Verifications(store).add(backup, passed);
  }

  /** Returns when these backups passed a verification, by id. */
  public Map<String, Instant> verifiedAt(List<PublishedBackup> backups) throws IOException {
    Map<String, Instant> passed = new Verifications(store).passed();
    Map<String, Instant> times = new HashMap<>();
    backups.stream().filter(backup -> passed.containsKey(backup.sha256())).forEach(backup -> times.put(backup.id(), passed.get(backup.sha256())));
    return times;
  }

  public boolean hasBackup(String id) throws IOException {
    return store.find(Manifests.object(id)).isPresent();
  }

  /** The newest chain and perhaps some more backups, the oldest first. */
  public Listing recentBackups() throws IOException {
    return manifests.recent();
  }

  /** Returns how many manifests the last listing has shown, without a request. */
  public int listedBackups() {
    return manifests.listing().size();
  }

  /** All backups, the oldest first. */
  public Listing backups() throws IOException {
    return manifests.list();
  }

  /**
   * The backups that are there, in their {@link BackupOrder}.
   *
   * @param damaged manifests that cannot be read, by id, with the reason and the remedy; deletions and collections wait until these are deleted
   */
  public record Listing(List<PublishedBackup> backups, Map<String, String> damaged) {
    /** Returns a line for each unreadable manifest, with the reason and the remedy. */
    public List<String> warnings() {
      return damaged.entrySet().stream()
          .map(each -> "backup " + each.getKey() + " cannot be used: " + Manifests.PREFIX + each.getKey() + ".json: " + each.getValue())
          .toList();
    }
  }

  /**
   * Deletes a backup. Its objects go with a {@link #collect} when the grace period is over and no other backup names them.
   *
   * @param cascade with all that depend on it, the last ones first
   * @return the ids that were deleted, in that order; see also {@link #deferredDeletions}
   * @throws BackupException {@code IN_USE} while another backup goes on from it and {@code cascade} is not set; {@code NOT_FOUND}
   */
  public List<String> delete(String id, boolean cascade) throws IOException {
    return delete(id, cascade, GRACE);
  }

  /** As above, before a {@link #collect} with this grace period. */
  public List<String> delete(String id, boolean cascade, Duration grace) throws IOException {
    references = null;
    return retention().delete(id, cascade, Set.of(), grace);
  }

  /** Deletes a backup with those that depend on it, unless one of them is not in {@code mayGo}. */
  public List<String> deleteChain(String id, Set<String> mayGo, Duration grace) throws IOException {
    references = null;
    return retention().delete(id, false, mayGo, grace);
  }

  /**
   * Removes objects that no backup names, and what interrupted writes left behind.
   *
   * @param grace how long an object that nothing names is kept; {@link Duration#ZERO} only when no run is on
   * @throws ContentCorruptException when there is a manifest that cannot be read: nobody knows what it names
   */
  public Collected collect(Duration grace) throws IOException {
    return retention().collect(grace, false, Set.of(), forgetMissing);
  }

  /** Lets the collections of this process remove the files of backups whose manifests are missing. */
  public void forgetMissingManifests() {
    forgetMissing = true;
  }

  /** Returns what {@link #collect} would remove after the deletion of these backups, and changes nothing. */
  Collected collectable(Duration grace, Set<String> deleted) throws IOException {
    return retention().collect(grace, true, deleted, forgetMissing);
  }

  /** Returns a subcommand of {@code kvorum backup} for this repository, as a user can paste it. */
  public String command(String words) {
    return manifests.command(words);
  }

  /**
   * What a collection removed.
   *
   * @param objects that nothing named
   * @param bytes of these, as stored
   * @param partial interrupted writes
   * @param waitingBytes of the objects that only the grace period keeps
   * @param waitingUntil when the last of these can be removed
   */
  public record Collected(int objects, long bytes, int partial, long waitingBytes, Instant waitingUntil) {}

  private Retention retention() {
    return new Retention(store, manifests, damage, settings);
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
