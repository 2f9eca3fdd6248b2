package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.kubernetes.TypeRules.Stage;
import io.kvorum.kubernetes.UndoPlan.Action;
import io.kvorum.kubernetes.UndoPlan.Step;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which deleted objects can come back, and in which order. An instance makes one plan.
 *
 * <ol>
 *   <li>Each object is compared with the live one of its name.
 *   <li>Dangerous objects leave the plan, which may endanger others, until none is left.
 *   <li>The rest is ordered by {@link Stage}, and each owner follows its dependents, so that it
 *       finds its state when it begins to act. {@link ObjectWriter} hides those references.
 * </ol>
 */
public final class UndoPlanner {
  /** Owners beyond this depth, as in a cycle, may precede their dependents. */
  private static final int DEPTH_MAX = 16;

  /**
   * What the user has asked for.
   *
   * @param base the revision of the preview
   * @param deletedSince whether a key was deleted after the preview
   * @param replace whether to delete the objects that have taken the names of restored ones
   * @param doubtful the keys of the objects whose version the user has yet to choose
   */
  public record Options(
      long base,
      Predicate<ByteString> deletedSince,
      boolean replace,
      Set<ByteString> doubtful,
      long mebibytesMax) {}

  private final ByteString registry;
  private final Options options;
  private final Map<ByteString, ObjectVersion> wanted = new LinkedHashMap<>();
  private final List<Step> steps = new ArrayList<>();
  private final Map<ByteString, Action> writes = new HashMap<>();

  /** The UIDs of the owners that would replace a left-out claim with an empty one. */
  private final Set<String> heldBack = new HashSet<>();

  private PlannedCluster cluster;

  public UndoPlanner(ByteString registry, Options options) {
    this.registry = registry;
    this.options = options;
  }

  public UndoPlan run(KeyStream source, KeyStream live) throws IOException, InterruptedException {
    read(source);
    cluster = new PlannedCluster(registry, wanted, live, 2 * options.mebibytesMax << 20);
    wanted.values().forEach(this::compare);
    for (int before = -1; before != cluster.planned.size(); ) {
      before = cluster.planned.size();
      List.copyOf(cluster.planned.values()).forEach(this::check);
    }
    for (ObjectVersion it : cluster.collectedWithReplacements()) {
      add(Action.DELETE, it, "the garbage collector takes it with the replacement of its owner");
    }
    for (ObjectVersion it : inOrder()) {
      add(writes.get(it.key()), it, remark(it));
    }
    return new UndoPlan(steps.stream().map(this::withOwners).toList(), misleadingKeys());
  }

  private Step withOwners(Step step) {
    var owners = cluster.ownersOf(step.wanted()).stream().map(ObjectVersion::key).toList();
    return new Step(step.action(), step.wanted(), step.live(), owners, step.reason());
  }

  private void read(KeyStream source) throws IOException, InterruptedException {
    long bytes = 0;
    Set<ObjectName> names = new HashSet<>();
    for (KeyValue pair; (pair = source.next()) != null; ) {
      ObjectVersion it = ObjectVersion.of(registry, pair);
      if (TypeRules.of(it).stage() != Stage.REMADE) {
        wanted.put(it.key(), it.isScaledDownClaim() ? it.withoutOwners() : it);
        names.add(it.name());
        bytes += pair.getSerializedSize();
      }
      if (bytes > options.mebibytesMax << 20) {
        throw new IOException(
            "the selection exceeds " + options.mebibytesMax + " MiB; restore it in parts");
      }
    }
    wanted.values().removeIf(it -> isNamedByController(it, names));
  }

  /** An encrypted object hides its owner, but has that owner's name with a generated suffix. */
  private static boolean isNamedByController(ObjectVersion it, Set<ObjectName> selected) {
    if (it.object().isReadable()
        || Stream.of("pods", "replicasets", "controllerrevisions", "endpointslices")
            .noneMatch(it::is)) {
      return false;
    }
    String suffix = "-([b-z24-9&&[^eiouy]]{5,10}" + (it.is("pods") ? "|\\d+)$" : ")$");
    String owner = it.name().name().replaceFirst(suffix, "");
    Stream<String> types =
        it.is("endpointslices")
            ? Stream.of("services")
            : Stream.of("deployments", "replicasets", "statefulsets", "daemonsets", "jobs");
    return !owner.equals(it.name().name())
        && types.anyMatch(
            type -> selected.contains(new ObjectName("", type, it.name().namespace(), owner)));
  }

  private void compare(ObjectVersion it) {
    ObjectVersion live = cluster.live(it.key()).orElse(null);
    boolean routine = TypeRules.of(it).routine();
    // A run that replaces objects deletes keys itself.
    boolean mayBeDeleted = options.replace && !it.isContainer();
    if (live == null && !mayBeDeleted && options.deletedSince.test(it.key())) {
      add(Action.CONFLICT, it, "");
    } else if (live == null && it.object().isDeleting() && !TypeRules.isReclaimed(it)) {
      add(Action.UNSAFE, it, "its deletion began before the history that can be read");
    } else if (live == null) {
      plan(Action.CREATE, it);
    } else if (live.object().isDeleting()) {
      if (it.isStorage() && isSame(it, live)) {
        plan(Action.CANCEL, live);
      } else {
        add(Action.UNSAFE, it, "it is still being deleted; " + live.adviceToFinish());
      }
    } else if (isSame(it, live) && lacksItsOwners(it, live)) {
      // After an update, somebody may have removed them on purpose.
      if (live.pair().getVersion() == 1) {
        plan(Action.CHANGE, it);
      } else {
        add(Action.EXISTS, it, "it lacks its former owners, which only a continued undo adds");
      }
    } else if (isSame(it, live)) {
      add(Action.EXISTS, it, "");
    } else if (it.isContainer() || (routine && !options.replace)) {
      add(Action.EXISTS, it, "a replacement with another UID, which stays");
    } else if (!options.replace) {
      String other = live.object().isReadable() ? live.incarnation() : ", or it was edited";
      add(Action.REPLACED, it, "another object has its name" + other);
    } else if (live.pair().getCreateRevision() > options.base) {
      add(Action.CONFLICT, it, "");
    } else if (live.is("persistentvolumes")) {
      add(Action.UNSAFE, it, "another PV has its name, and undo deletes no PV");
    } else if (cluster.volumeHeldBy(live).isPresent()) {
      String volume = cluster.volumeHeldBy(live).get();
      add(Action.UNSAFE, it, "its replacement has data; set the PV " + volume + " to Retain first");
    } else {
      plan(Action.REPLACE, it);
    }
  }

  /** Only an undo creates a key anew with the same UID. A continued run finishes its own. */
  private boolean lacksItsOwners(ObjectVersion it, ObjectVersion live) {
    return live.pair().getCreateRevision() > it.pair().getModRevision()
        && live.pair().getCreateRevision() <= options.base
        && live.object().isReadable()
        && live.object().owners().isEmpty()
        && !it.object().owners().isEmpty();
  }

  /** An encrypted object that has appeared since the preview is taken for that of this run. */
  private boolean isSame(ObjectVersion it, ObjectVersion live) {
    if (it.object().isReadable() && live.object().isReadable()) {
      return it.object().uid().equals(live.object().uid());
    }
    long created = live.pair().getCreateRevision();
    return created == it.pair().getCreateRevision()
        || created > options.base
        || it.pair().getValue().equals(live.pair().getValue());
  }

  private void plan(Action action, ObjectVersion it) {
    writes.put(it.key(), action);
    cluster.planned.put(it.key(), it);
  }

  private void check(ObjectVersion it) {
    List<ObjectVersion> owners = cluster.ownersOf(it);
    boolean orphan = owners.isEmpty() && !it.object().owners().isEmpty();
    // A revision would start old pods beside those of a workload that has gone on running.
    boolean stale =
        TypeRules.of(it).stage() == Stage.REVISION
            && it.isControlled()
            && writes.get(it.key()) != Action.CHANGE
            && owners.stream().noneMatch(owner -> cluster.isPlanned(owner.key()));
    if (stale || (orphan && it.belongsToPod())) {
      cluster.planned.remove(it.key());
      return;
    }
    Optional<String> danger = danger(it, orphan);
    if (danger.isPresent()) {
      cluster.planned.remove(it.key());
      add(Action.UNSAFE, it, danger.get());
    }
  }

  private boolean isHeldBack(ObjectVersion it) {
    return it.object().isReadable() && heldBack.contains(it.object().uid());
  }

  private Optional<String> danger(ObjectVersion it, boolean orphan) {
    if (options.doubtful.contains(it.key())) {
      return Optional.of("it is encrypted, so an update may have begun its deletion");
    } else if (it.containers().stream().anyMatch(options.doubtful::contains)) {
      return Optional.of("it is not known when the deletion of its namespace began");
    } else if (it.containers().stream().anyMatch(key -> cluster.get(key).isEmpty())) {
      return Optional.of("its namespace or CRD is gone or being deleted");
    } else if (orphan) {
      return Optional.of("its owner is gone");
    } else if (isHeldBack(it) && !it.isContainer()) {
      return Optional.of("it would get an empty PVC in place of one that cannot come back");
    } else if (writes.get(it.key()) == Action.CHANGE) {
      return Optional.empty();
    } else if (writes.get(it.key()) == Action.CANCEL) {
      return Optional.of("Kubernetes is reclaiming it").filter(_ -> TypeRules.isReclaimed(it));
    }
    String advice = ", which no live object of its type has, so the API server may not read it";
    return cluster
        .doubtfulEncoding(it)
        .map(encoding -> "it is stored as " + encoding + advice)
        .or(() -> TypeRules.of(it).danger().apply(it, cluster));
  }

  @SuppressWarnings("EnumOrdinal") // The stages are declared in their order.
  private List<ObjectVersion> inOrder() {
    List<ObjectVersion> all = new ArrayList<>(cluster.planned.values());
    Map<ByteString, Integer> position = new HashMap<>();
    all.forEach(it -> position.put(it.key(), TypeRules.of(it).stage().ordinal() * DEPTH_MAX));
    for (int depth = 1; depth < DEPTH_MAX; depth++) {
      for (ObjectVersion it : all) {
        cluster.ownersOf(it).stream()
            .filter(owner -> cluster.isPlanned(owner.key()) && !owner.isContainer())
            .forEach(owner -> position.merge(owner.key(), position.get(it.key()) + 1, Math::max));
      }
    }
    // The references of an encrypted object cannot be hidden, so it follows its likely owners.
    int custom =
        all.stream()
            .filter(ObjectVersion::isCustom)
            .mapToInt(it -> position.get(it.key()))
            .max()
            .orElse(0);
    for (ObjectVersion it : all) {
      Stage stage = TypeRules.of(it).stage();
      if (!it.object().isReadable() && (stage == Stage.CONFIGURATION || stage == Stage.SECRET)) {
        position.merge(it.key(), custom + stage.ordinal(), Math::max);
      }
    }
    all.sort(Comparator.comparingInt(it -> position.get(it.key())));
    return all;
  }

  private String remark(ObjectVersion it) {
    if (writes.get(it.key()) == Action.CHANGE) {
      return "an interrupted undo has left it without its owners";
    } else if (!it.object().isReadable()) {
      return "unread: its owners, deletion, volume and address are not checked";
    }
    List<String> conditions = it.object().all("status.conditions.type");
    if (it.is("jobs") && !conditions.contains("Complete") && !conditions.contains("Failed")) {
      return "it runs again, because it had not finished";
    }
    boolean erases = it.is("persistentvolumes") && !TypeRules.isRetained(it);
    return erases ? "as Retain until its PVC is bound" : "";
  }

  /**
   * The garbage collector remembers absent owners, and consults that memory when an object loses
   * one of several owners, or names its owner by another version than the collector watches.
   * Neither ever happens to what only a built-in controller owns, such as the ReplicaSets of a
   * Deployment.
   */
  private Set<ByteString> misleadingKeys() {
    Set<ByteString> keys = new HashSet<>();
    for (ObjectVersion it : cluster.planned.values()) {
      boolean routine = TypeRules.of(it).routine() && it.object().owners().size() == 1;
      for (ObjectVersion owner : cluster.ownersOf(it)) {
        boolean plain = routine && !it.isCustom() && !owner.isCustom();
        boolean returned =
            cluster.isPlanned(owner.key())
                || owner.pair().getCreateRevision() > it.pair().getModRevision();
        if (returned && !plain) {
          keys.add(owner.key());
          keys.add(it.key());
        }
      }
    }
    // An encrypted object does not show its owner, which may be anything but another Secret.
    if (cluster.planned.values().stream().anyMatch(it -> !it.object().isReadable())
        && cluster.planned.values().stream().anyMatch(it -> !it.is("secrets") && !it.isContainer())
        && cluster.planned.size() > 1) {
      keys.addAll(cluster.planned.keySet());
    }
    return keys;
  }

  private void add(Action action, ObjectVersion it, String reason) {
    if (action == Action.UNSAFE) {
      cluster.unsafe.add(it.key());
      if (it.is("persistentvolumeclaims") || it.is("statefulsets") || isHeldBack(it)) {
        it.object().owners().forEach(owner -> heldBack.add(owner.uid()));
      }
    }
    steps.add(new Step(action, it, cluster.live(it.key()), List.of(), reason));
  }
}
