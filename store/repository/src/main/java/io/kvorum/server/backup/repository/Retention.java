package io.kvorum.server.backup.repository;

import io.kvorum.files.FileErrors;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Repository.Collected;
import io.kvorum.server.backup.repository.Repository.Listing;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Takes backups and objects away.
 *
 * <p>Deleting one backup: 1. refuse if another one goes on from it; 2. copy its manifest to {@code deleted/}; 3. remove it from {@code backups/}; 4. look again for one that goes on from it and was
 * published meanwhile: if there is one, put the manifest back and refuse. The backups of one chain share steps 1 and 4, because each lists all manifests. A crash after 2 leaves the backup there and a copy that a later collection removes; deleting it again goes on.
 *
 * <p>Step 2 starts the grace period of the backup's objects. A full disk must not prevent a deletion, so a directory that cannot take the copy renews the times of these objects instead.
 * Without a grace period, step 2 is skipped, which also works in a full bucket.
 *
 * <p>If the storage refuses step 3, the backup and those that it depends on stay whole, and their deletion is deferred to a later collection.
 */
final class Retention {
  /** How many bytes of removed manifests may wait in memory for step 4. */
  private static final int UNCHECKED_BYTES_MAX = 1 << 20;

  private final ObjectStore store;
  private final Manifests manifests;
  private final Damage damage;
  private final Settings settings;
  private final DeferredDeletions deferred;
  private final MissingManifests missing;

  Retention(ObjectStore store, Manifests manifests, Damage damage, Settings settings) {
    this.store = store;
    this.manifests = manifests;
    this.damage = damage;
    this.settings = settings;
    this.deferred = new DeferredDeletions(store);
    this.missing = new MissingManifests(store, manifests);
  }

  /** @param mayGo the dependents that are deleted too without {@code cascade} */
  List<String> delete(String id, boolean cascade, Set<String> mayGo, Duration grace) throws IOException {
    Listing listing = manifests.list();
    if (store.find(Manifests.object(id)).isEmpty()) {
      throw new BackupException(Reason.NOT_FOUND, store.uri(Manifests.object(id)) + ": there is no such backup");
    }
    List<String> order = new ArrayList<>(dependents(listing, id));
    List<String> waiting = deferred.among(listing.backups());
    // Nobody has asked for a closing delta, so it goes with its predecessor. Pruning names all that may go.
    List<String> closing = listing.backups().stream().filter(backup -> mayGo.isEmpty() && backup.isClosing()).map(PublishedBackup::id).toList();
    List<String> staying = order.stream().filter(each -> !mayGo.contains(each) && !waiting.contains(each) && !closing.contains(each)).toList();
    if (!cascade && !staying.isEmpty()) {
      throw inUse(id, staying);
    }
    refuseIfUnreadableMayDepend(listing, id, cascade);
    missing.removeEndedLists();
    order.add(id);
    List<String> deleted = new ArrayList<>();
    SequencedMap<String, byte[]> unchecked = new LinkedHashMap<>();
    boolean locked = false;
    for (String each : order) {
      locked = locked || waiting.contains(each) || !remove(each, listing.damaged().containsKey(each), grace, unchecked);
      if (!locked) {
        deleted.add(each);
      } else if (!waiting.contains(each)) {
        deferred.add(manifests.require(each));
      }
      if (each.equals(id) || unchecked.values().stream().mapToLong(document -> document.length).sum() > UNCHECKED_BYTES_MAX) {
        putBackIfContinued(unchecked);
        unchecked.clear();
      }
    }
    return deleted;
  }

  /** Takes the manifests in the order of their removal. */
  private void putBackIfContinued(SequencedMap<String, byte[]> removed) throws IOException {
    Listing listing = manifests.list();
    Set<String> continued = new HashSet<>();
    listing.backups().forEach(backup -> backup.manifest().previous().ifPresent(previous -> continued.add(previous.id())));
    Optional<String> needed = removed.keySet().stream().filter(continued::contains).findFirst();
    if (needed.isPresent()) {
      for (Map.Entry<String, byte[]> each : removed.reversed().entrySet()) {
        store.put(Manifests.object(each.getKey()), Content.of(each.getValue()));
      }
      throw inUse(needed.get(), dependents(listing, needed.get()));
    }
  }

  /** Two unreadable manifests must not keep each other from being deleted, so the user can give one up with all that depends on it. */
  private void refuseIfUnreadableMayDepend(Listing listing, String id, boolean cascade) throws IOException {
    boolean damaged = listing.damaged().containsKey(id) && readableDocument(id).isEmpty();
    if (damaged && cascade) {
      return;
    }
    for (Map.Entry<String, String> other : listing.damaged().entrySet()) {
      if (!other.getKey().equals(id)) {
        String next = damaged ? "it is unreadable too; add --cascade to delete " + id + " anyway" : other.getValue();
        throw new ContentCorruptException(Manifests.object(other.getKey()), "backup " + id + " is not deleted, because this manifest may depend on it: " + next);
      }
    }
  }

  /** Deletes the deferred backups that are no longer locked, and that no other backup depends on. */
  private void finishDeferred() throws IOException {
    Set<String> marked = new HashSet<>(deferred.read());
    if (marked.isEmpty()) {
      return;
    }
    Listing listing = manifests.list();
    if (!listing.damaged().isEmpty()) {
      return;
    }
    List<String> needed = new ArrayList<>();
    listing.backups().forEach(backup -> backup.manifest().previous().ifPresent(previous -> needed.add(previous.id())));
    for (PublishedBackup backup : listing.backups().reversed()) {
      if (marked.contains(backup.sha256()) && !needed.contains(backup.id()) && removeDeferred(backup.id())) {
        backup.manifest().previous().ifPresent(previous -> needed.remove(previous.id()));
      } else {
        marked.remove(backup.sha256());
      }
    }
    ParallelRequests.forEach(store, marked, deferred::remove);
  }

  /** The copy comes second here, or each refused attempt would leave a locked one. */
  private boolean removeDeferred(String id) throws IOException {
    String name = Manifests.object(id);
    Optional<byte[]> document = manifests.document(name);
    if (document.isEmpty() || !store.deleteUnlessLocked(name)) {
      return false;
    }
    manifests.listing().removed(name);
    keepCopy(id, document.get());
    if (!dependents(manifests.list(), id).isEmpty()) {
      store.put(name, Content.of(document.get()));
      return false;
    }
    return true;
  }

  private void startGracePeriod(String id, byte[] document) throws IOException {
    Instant now = settings.clock().instant();
    String copy;
    try {
      copy = keepCopy(id, document);
    } catch (BackupException refused) {
      if (!(store instanceof FolderStore folder) || !FileErrors.isDiskFull(refused)) {
        throw refused;
      }
      for (String object : Manifests.named(manifests.find(id).stream().toList())) {
        folder.renew(object, settings.clock().instant());
      }
      return;
    }
    // A clock that is ahead would end the retention and the grace period at once.
    Instant written = store.find(copy).map(StoredObject::modified).orElse(now);
    if (now.isAfter(written.plus(PrunePlan.CLOCK_SKEW_MAX))) {
      throw new BackupException(Reason.FAILED, "backup " + id + " is not deleted, because the clock of this machine shows " + now + " and that of the storage " + written + "; correct the wrong clock");
    }
  }

  /** The grace period counts from the time of the copy, so an older, locked one does not do. */
  private String keepCopy(String id, byte[] document) throws IOException {
    String name = Manifests.DELETED + Manifests.file(id);
    if (!store.putUnlessLocked(name, Content.of(document))) {
      name = Manifests.DELETED + settings.clock().millis() + "/" + Manifests.file(id);
      store.putUnlessLocked(name, Content.of(document));
    }
    return name;
  }

  /** Those that go on from it, and from these: the last ones first. */
  private static List<String> dependents(Listing listing, String id) {
    Map<String, List<PublishedBackup>> after =
        listing.backups().stream().collect(Collectors.groupingBy(backup -> backup.manifest().previous().map(BackupManifest.Previous::id).orElse("")));
    List<String> next = List.of(id);
    List<String> found = new ArrayList<>();
    Set<String> seen = new HashSet<>(next);
    while (!next.isEmpty()) {
      next = next.stream().flatMap(each -> after.getOrDefault(each, List.of()).stream()).map(PublishedBackup::id).filter(seen::add).toList();
      found.addAll(0, next);
    }
    return found;
  }

  private BackupException inUse(String id, List<String> dependents) {
    return new BackupException(Reason.IN_USE, "backup " + id + " cannot be deleted, other backups depend on it: " + String.join(", ", dependents.reversed()) + "; delete them first, or add --cascade");
  }

  /** Adds a readable manifest to {@code removed}. Returns false if the manifest is locked. */
  private boolean remove(String id, boolean damaged, Duration grace, Map<String, byte[]> removed) throws IOException {
    String name = Manifests.object(id);
    Optional<byte[]> document = damaged ? readableDocument(id) : manifests.document(name);
    boolean readable = document.isPresent();
    if (!readable && store.find(name).isEmpty()) {
      return true;
    }
    if (readable && !grace.isZero()) {
      startGracePeriod(id, document.get());
    }
    missing.beforeDeleting(id);
    settings.failPoint().reached(BackupFailPoints.BEFORE_REMOVE);
    if (!readable) {
      store.delete(name);
    } else if (!store.deleteUnlessLocked(name)) {
      return false;
    }
    manifests.listing().removed(name);
    settings.failPoint().reached(BackupFailPoints.AFTER_REMOVE);
    document.ifPresent(bytes -> removed.put(id, bytes));
    return true;
  }

  /** Parses the manifest first, so that an unreadable one is never in memory. */
  private Optional<byte[]> readableDocument(String id) throws IOException {
    try {
      return manifests.find(id).isPresent() ? manifests.document(Manifests.object(id)) : Optional.empty();
    } catch (ContentCorruptException e) {
      // Nobody can know what it names, so there is nothing that a copy could hold.
      return Optional.empty();
    }
  }

  /** Lists the files that manifests can name. */
  static List<StoredObject> content(ObjectStore store) throws IOException {
    List<StoredObject> objects = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      store.list(kind.prefix()).stream().filter(object -> Kind.isContent(object.name())).forEach(objects::add);
    }
    return objects;
  }

  /**
   * @param deleted the backups that a dry run takes as deleted
   * @param forgetMissing whether the user has given up the backups of {@link MissingManifests}
   */
  Collected collect(Duration grace, boolean dryRun, Set<String> deleted, boolean forgetMissing) throws IOException {
    if (!dryRun) {
      finishDeferred();
    }
    ReuseMarkers reused = new ReuseMarkers(store, settings.clock());
    Instant now = settings.clock().instant();
    Instant before = now.minus(grace);
    List<String> publishedIds = List.copyOf(missing.published().keySet());
    List<StoredObject> objects = content(store);
    List<StoredObject> copies = manifests.stored(Manifests.DELETED);
    References references = References.read(store, manifests, deleted, now);
    // What is no manifest of a backup may be another program's.
    Set<String> unreadable = Set.copyOf(references.damaged().keySet());
    copies.stream().filter(copy -> !copy.modified().isAfter(before)).forEach(copy -> references.damaged().remove(copy.name()));
    for (Map.Entry<String, String> damaged : references.damaged().entrySet()) {
      throw new ContentCorruptException(damaged.getKey(), damaged.getValue());
    }
    List<StoredObject> waiting = objects.stream().filter(object -> !references.published().contains(object.name()) && references.hold(object, before)).toList();
    long waitingBytes = waiting.stream().mapToLong(StoredObject::bytes).sum();
    Instant waitingUntil = waiting.stream().map(references::lastUse).max(Instant::compareTo).orElse(before).plus(grace);
    List<StoredObject> garbage = objects.stream().filter(object -> !references.hold(object, before)).toList();
    Set<String> held = forgetMissing ? Set.of() : missing.held(publishedIds, objects, references, dryRun);
    boolean refused = garbage.stream().map(StoredObject::name).anyMatch(held::contains);
    if (dryRun && refused) {
      throw missing.refusal();
    }
    if (dryRun) {
      return new Collected(garbage.size(), garbage.stream().mapToLong(StoredObject::bytes).sum(), 0, waitingBytes, waitingUntil);
    }
    int count = 0;
    long bytes = 0;
    for (StoredObject object : garbage) {
      if (!held.contains(object.name()) && !reused.protects(object.name())) {
        settings.failPoint().reached(BackupFailPoints.BEFORE_COLLECT);
        // A run may have sent it again since it was listed.
        Optional<StoredObject> still = store.find(object.name());
        if (still.isPresent() && !references.hold(still.get(), before) && store.deleteUnlessLocked(object.name())) {
          count++;
          bytes += object.bytes();
        }
      }
    }
    missing.completeLists(settings.warnings());
    if (refused) {
      throw missing.refusal();
    }
    if (forgetMissing) {
      missing.forget(publishedIds);
    }
    if (held.isEmpty()) {
      List<String> expired = copies.stream().filter(copy -> !copy.modified().isAfter(before)).map(StoredObject::name).filter(name -> !unreadable.contains(name)).toList();
      ParallelRequests.forEach(store, expired, store::deleteUnlessLocked);
      new Verifications(store).forgetDeleted(manifests);
    }
    new ManifestCatalog(store, manifests).removeUnused();
    reused.removeExpired();
    damage.retain(objects);
    return new Collected(count, bytes, store.removePartial(before), waitingBytes, waitingUntil);
  }
}
