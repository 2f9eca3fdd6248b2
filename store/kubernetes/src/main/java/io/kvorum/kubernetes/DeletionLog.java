package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.TypeRules.Stage;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Finds the deletions in the history of an API server, and sorts them into accidents. Pure.
 *
 * <p>A deletion follows from that of the object's owner, namespace or CRD, and the reclaiming of a
 * volume from that of its claim. Otherwise it is a root, which somebody has asked for. Roots in
 * quick succession form a group, with all that follows from them. A routine root is left out with
 * its followers.
 */
public final class DeletionLog {
  static final long GAP_MILLIS = 5_000;

  private static final long BYTES_MAX = 256 << 20;
  private static final int ENTRY_BYTES = 512;
  private static final long ROUTINE = 0;

  /**
   * An object as it was before its deletion began. It has a value only if that was asked for.
   *
   * @param root the revision at which the deletion of its root began
   * @param written the revision at which a user last made or edited it, or 0
   * @param identity that of the object, or empty if controllers make it again
   */
  public record Deletion(
      ObjectVersion object,
      long root,
      boolean isRoot,
      long millis,
      long written,
      String identity) {}

  /** The start of a deletion. */
  record Mark(ObjectVersion before, long revision, long millis) {}

  private final ByteString registry;
  private final LongPredicate valuesWanted;

  /** Each series begins after a quiet time, and has its deletions by the revision of their root. */
  private final NavigableMap<Long, List<Deletion>> series = new TreeMap<>();

  private final Map<ByteString, Long> pendingRoots = new HashMap<>();
  private final Map<String, Long> rootsByUid = new HashMap<>();
  private final Map<ByteString, Mark> possibleMarks = new HashMap<>();
  private final Map<String, ObjectVersion> withAllOwners = new HashMap<>();
  private final Map<ByteString, ObjectVersion> reclaimed = new HashMap<>();
  private final HelmUninstall uninstall = new HelmUninstall();
  private long seriesMillis;
  private long activeMillis = Long.MIN_VALUE;
  private long leaseMillis;
  private long bytes;
  private long unseen;

  /** Keeps the values of those deletions whose root began at one of the wanted revisions. */
  public DeletionLog(ByteString registry, LongPredicate valuesWanted) {
    this.registry = registry;
    this.valuesWanted = valuesWanted;
  }

  /** Takes the next event, with its previous value. Its time is 0 if it is unknown. */
  public void add(Event event, long knownMillis) throws IOException {
    if (!event.hasPrevKv()) {
      created(
          ObjectVersion.of(registry, event.getKv()), knownMillis == 0 ? leaseMillis : knownMillis);
      return;
    }
    ObjectVersion before = ObjectVersion.of(registry, event.getPrevKv());
    if (knownMillis == 0 && before.is("leases") && !before.text("spec.renewTime").isEmpty()) {
      // etcd keeps no times, but the control plane renews its Leases every few seconds.
      leaseMillis =
          Math.max(leaseMillis, Instant.parse(before.text("spec.renewTime")).toEpochMilli());
    }
    Mark mark =
        new Mark(
            before, event.getKv().getModRevision(), knownMillis == 0 ? leaseMillis : knownMillis);
    keep(before.pair(), uninstall.keeps(mark));
    if (TypeRules.of(before).stage() == Stage.REMADE) {
      return;
    } else if (event.getType() == Event.EventType.DELETE) {
      end(mark);
    } else if (!before.object().isReadable()) {
      Mark earlier = possibleMarks.get(before.key());
      if (earlier == null || !followsContainer(earlier)) {
        keep(before.pair(), possibleMarks.put(before.key(), mark) == null);
      }
    } else if (!ObjectVersion.of(registry, event.getKv()).isMarked()) {
      // An undo may have cancelled its deletion.
      pendingRoots.remove(before.key());
      rootsByUid.remove(before.object().uid());
      // The collector removes the reference to a deleted owner while another owner is left.
      if (before.object().owners().stream().anyMatch(it -> rootsByUid.containsKey(it.uid()))) {
        keep(before.pair(), withAllOwners.putIfAbsent(before.object().uid(), before) == null);
      }
    } else if (!before.isMarked()) {
      pendingRoots.put(before.key(), begin(mark, mark.millis));
    }
    if (before.isHelmRelease()) {
      StoredObject now = StoredObject.of(event.getKv().getValue());
      uninstall.recordChanged(mark, now, pendingRoots.containsKey(before.key()));
    }
  }

  private void created(ObjectVersion it, long millis) throws IOException {
    // An undo brings UIDs back.
    rootsByUid.remove(identity(it));
    Mark mark = uninstall.markRevealedBy(it, millis).orElse(null);
    if (mark != null && !pendingRoots.containsKey(mark.before.key())) {
      pendingRoots.put(mark.before.key(), begin(mark, mark.millis));
      uninstall.recordChanged(mark, mark.before.object(), true);
    }
  }

  private void end(Mark last) throws IOException {
    ObjectVersion it = last.before;
    Long root = pendingRoots.remove(it.key());
    Mark possible = possibleMarks.remove(it.key());
    if (root != null && (it.isMarked() || !it.object().isReadable())) {
      noteActivity(root, last.millis);
    } else if (it.object().isDeleting()) {
      unseen++;
    } else {
      begin(possible != null && isMark(possible, last) ? possible : last, last.millis);
    }
    if (TypeRules.isReclaimed(it)) {
      reclaimed.put(it.key(), it);
    }
  }

  /** An encrypted object hides its mark, but its container's deletion or Helm's order shows it. */
  private boolean isMark(Mark update, Mark last) {
    if (followsContainer(update)) {
      return true;
    }
    long beganMillis = isQuiet(last.millis) ? last.millis : seriesMillis;
    // Helm creates the record of a release and updates it once. It marks it before all else.
    return last.before.isHelmRelease()
        && last.before.pair().getVersion() > 2
        && update.millis >= beganMillis - GAP_MILLIS;
  }

  /** Whether the deletion of the object's namespace or CRD had begun before this update. */
  private boolean followsContainer(Mark update) {
    return update.before.containers().stream()
        .anyMatch(key -> pendingRoots.getOrDefault(key, Long.MAX_VALUE) < update.revision);
  }

  private boolean isQuiet(long millis) {
    return series.isEmpty() || (activeMillis < millis - GAP_MILLIS && !uninstall.isRunning(millis));
  }

  /** Records a deletion, and returns its root. */
  private long begin(Mark mark, long nowMillis) throws IOException {
    ObjectVersion it = uninstall.beforeHooks(mark.before);
    Stream<Long> causes =
        Stream.of(
                it.object().owners().stream().map(owner -> rootsByUid.get(owner.uid())),
                it.containers().stream().map(pendingRoots::get),
                Stream.of(it)
                    .filter(TypeRules::isReclaimed)
                    .map(volume -> rootsByUid.get(volume.text("spec.claimRef.uid"))))
            .flatMap(roots -> roots);
    long own = TypeRules.of(it).routine() || it.belongsToPod() ? ROUTINE : mark.revision;
    long root = causes.filter(Objects::nonNull).max(Long::compare).orElse(own);
    boolean isRoot = root == mark.revision;
    rootsByUid.put(identity(it), root);
    ObjectVersion owned = withAllOwners.remove(it.object().uid());
    KeyValue pair = (owned == null ? it : it.withOwnersOf(owned)).pair();
    pair = valuesWanted.test(root) ? pair : pair.toBuilder().clearValue().build();
    keep(pair, true);
    if (root == ROUTINE) {
      return root;
    } else if (isRoot && isQuiet(nowMillis)) {
      series.put(root, new ArrayList<>());
      seriesMillis = mark.millis;
    }
    String identity = own == ROUTINE ? "" : identity(it);
    ObjectVersion kept = ObjectVersion.of(registry, pair);
    var deletion = new Deletion(kept, root, isRoot, mark.millis, written(it), identity);
    // The mark of an encrypted object is recognized late, and may precede its series.
    var entry = isRoot ? series.lastEntry() : series.floorEntry(root);
    (entry == null ? series.firstEntry() : entry).getValue().add(deletion);
    noteActivity(isRoot ? series.lastKey() : root, nowMillis);
    return root;
  }

  /** An encrypted object hides its UID, but an undo writes the same bytes. */
  private static String identity(ObjectVersion it) {
    return it.object().isReadable() ? it.object().uid() : "#" + it.pair().getValue().hashCode();
  }

  /** Whether an undo has brought back all objects of a group, and they have stayed. */
  public boolean isUndone(List<Deletion> group) {
    return group.stream()
        .noneMatch(it -> !it.identity.isEmpty() && rootsByUid.containsKey(it.identity));
  }

  /** Controllers update the status of most types, and make the objects that have an owner. */
  private static long written(ObjectVersion it) {
    if (!it.object().owners().isEmpty() || TypeRules.of(it).routine()) {
      return 0;
    }
    boolean data = it.object().isReadable() && (it.is("secrets") || it.is("configmaps"));
    return data ? it.pair().getModRevision() : it.pair().getCreateRevision();
  }

  private void noteActivity(long root, long millis) {
    if (root != ROUTINE && root >= series.lastKey()) {
      activeMillis = millis;
    }
  }

  private void keep(KeyValue pair, boolean isNew) throws IOException {
    bytes += isNew ? ENTRY_BYTES + pair.getSerializedSize() : 0;
    if (bytes > BYTES_MAX) {
      throw new IOException("the deletions exceed 256 MiB of memory; choose a shorter period");
    }
  }

  /** Returns how many deletions are left out because they began before the first event. */
  public long unseen() {
    return unseen;
  }

  /**
   * Returns the groups, each in the order of its roots. A series is split where somebody has made
   * or edited one of its objects, because what was deleted before that was deleted on purpose.
   */
  public List<List<Deletion>> groups() {
    List<List<Deletion>> groups = new ArrayList<>();
    for (List<Deletion> deletions : series.values()) {
      TreeSet<Long> cuts = new TreeSet<>();
      firstOfEachKey(deletions.stream()).forEach(deletion -> cuts.add(deletion.written));
      long previous = -1;
      for (Deletion next :
          deletions.stream().sorted(Comparator.comparingLong(Deletion::root)).toList()) {
        if (previous < 0 || !cuts.subSet(previous, false, next.root, false).isEmpty()) {
          groups.add(new ArrayList<>());
        }
        groups.getLast().add(next);
        previous = next.root;
      }
    }
    return groups.stream().map(group -> firstOfEachKey(group.stream())).toList();
  }

  /**
   * A later object of the same name is what a controller has made in the middle of the accident.
   */
  private static List<Deletion> firstOfEachKey(Stream<Deletion> deletions) {
    Map<ByteString, Deletion> first = new LinkedHashMap<>();
    deletions.forEach(deletion -> first.putIfAbsent(deletion.object.key(), deletion));
    return List.copyOf(first.values());
  }

  /**
   * Returns the wanted objects whose last update may have begun their deletion, each with a
   * revision at which it has that update. One that went with its container is among them only if it
   * was updated within the group, and otherwise returns as it was before the group.
   */
  public Map<ByteString, Long> doubts() {
    Map<ByteString, Long> doubts = new HashMap<>();
    for (Deletion deletion : wanted()) {
      ObjectVersion it = deletion.object;
      long updated = it.pair().getModRevision();
      boolean open = deletion.isRoot || valuesWanted.test(updated);
      if (open && it.mayBeMarked() && !it.isHelmRelease()) {
        doubts.put(it.key(), Math.max(updated, deletion.root - 1));
      }
    }
    return doubts;
  }

  /** Returns the keys of the objects that have outlived a wanted owner, and lost its reference. */
  public List<ByteString> survivors() {
    return withAllOwners.values().stream()
        .filter(it -> TypeRules.of(it).stage() != Stage.REVISION)
        .filter(it -> it.object().owners().stream().anyMatch(this::isWanted))
        .map(ObjectVersion::key)
        .toList();
  }

  private boolean isWanted(StoredObject.Owner owner) {
    return valuesWanted.test(rootsByUid.getOrDefault(owner.uid(), ROUTINE));
  }

  /** Returns the objects whose values were wanted. */
  public List<KeyValue> objects() {
    return wanted().stream()
        .map(deletion -> reclaimed.getOrDefault(deletion.object.key(), deletion.object).pair())
        .toList();
  }

  private List<Deletion> wanted() {
    Stream<Deletion> all = series.values().stream().flatMap(List::stream);
    return firstOfEachKey(all.filter(deletion -> valuesWanted.test(deletion.root))).stream()
        // Nothing tells the last good version of an encrypted namespace or CRD from a marked one.
        .filter(it -> it.object.object().isReadable() || !it.object.isContainer())
        .toList();
  }
}
