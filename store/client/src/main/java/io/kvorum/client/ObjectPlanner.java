package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Plans the creation of the missing objects of an {@link ObjectSelection}. Controllers act on each
 * object at once, so it comes after all that it needs. It keeps the selection in memory, and the
 * names of the live objects on which that can depend. An instance makes one plan.
 *
 * <p>Kvorum keeps this class for the programs that use it. It does not allow for the garbage
 * collector or for reclaim policies, so its plan can lose data. Run {@code kvorum undo} instead.
 */
public final class ObjectPlanner {
  static final String REMADE_BY_OWNER = "pods|replicasets|controllerrevisions|endpointslices";
  private static final String USED_BY_PODS =
      "configmaps|secrets|serviceaccounts|roles|rolebindings|limitranges|resourcequotas|networkpolicies|endpoints|services";

  private record Item(ObjectName name, KeyValue pair, int rank) {}

  /** What happens to an object. */
  public enum Action {
    CREATE,
    EXISTS,
    UNSAFE,
    CONFLICT
  }

  /** One line of the plan. The note names the object, and why it is left out. */
  public record Step(Action action, KeyValue pair, String note) {}

  private final ByteString registry;
  private final long selectionMebibytesMax;
  private final List<Step> steps = new ArrayList<>();

  /** What exists and is not being deleted, or is planned. */
  private final Set<ObjectName> present = new HashSet<>();

  private final Set<String> owners = new HashSet<>();
  private final Set<String> coming = new HashSet<>();
  private final Set<String> addresses = new HashSet<>();

  /** The UID of the claim for which each usable volume is reserved, or the empty string. */
  private final Map<String, String> volumes = new HashMap<>();

  public ObjectPlanner(ByteString registry, long selectionMebibytesMax) {
    this.registry = registry;
    this.selectionMebibytesMax = selectionMebibytesMax;
  }

  /** Returns the steps in order. A key that was deleted since the preview is a conflict. */
  public List<Step> run(KeyStream source, KeyStream live, Predicate<ByteString> deleted)
      throws IOException, InterruptedException {
    Map<ObjectName, Item> missing = new LinkedHashMap<>();
    Set<String> ownerNames = new HashSet<>();
    long bytes = 0;
    for (KeyValue pair; (pair = source.next()) != null; ) {
      ObjectName name = ObjectName.of(registry, pair);
      KubernetesObject object = new KubernetesObject(pair.getValue());
      if (pair.getLease() == 0 && !object.isDeleting() && !isRemade(name, object)) {
        missing.put(name, new Item(name, pair, rank(name, object)));
        ownerNames.addAll(object.all("metadata.ownerReferences.name", 1, 13, 3));
        if ((bytes += pair.getSerializedSize()) > selectionMebibytesMax << 20) {
          throw new IOException(
              "the selection exceeds "
                  + selectionMebibytesMax
                  + " MiB; restore it in parts with kvorum undo");
        }
      }
    }
    var selected = Set.copyOf(missing.keySet());
    missing.values().removeIf(item -> isNamedByController(item, selected));
    for (KeyValue pair; (pair = live.next()) != null; ) {
      ObjectName name = ObjectName.of(registry, pair);
      if (name.isContainer()
          || name.is("services|persistentvolumes")
          || ownerNames.contains(name.name())) {
        register(name, new KubernetesObject(pair.getValue()));
      }
      if (missing.remove(name) != null) {
        add(
            new KubernetesObject(pair.getValue()).isDeleting() ? Action.UNSAFE : Action.EXISTS,
            pair,
            "");
      }
    }
    List<Item> items = new ArrayList<>(missing.values());
    items.sort(Comparator.comparingInt(Item::rank));
    plan(new ArrayDeque<>(items), deleted);
    return steps;
  }

  private void add(Action action, KeyValue pair, String reason) {
    var parts = Stream.of(reason, KubernetesObject.summary(pair.getValue()).orElse(""));
    steps.add(
        new Step(action, pair, String.join("; ", parts.filter(it -> !it.isEmpty()).toList())));
  }

  /** An object whose owner is missing waits, and directly follows that owner if it comes. */
  private void plan(Deque<Item> queue, Predicate<ByteString> deleted) {
    Map<String, Deque<Item>> waiting = new LinkedHashMap<>();
    // Namespaces and CRDs count from the start, because the default ServiceAccount precedes them.
    queue.stream()
        .filter(item -> item.rank == 1 && !deleted.test(item.pair.getKey()))
        .filter(item -> missingOwner(new KubernetesObject(item.pair.getValue())).isEmpty())
        .forEach(item -> present.add(item.name));
    for (Item item : queue) {
      var ids = ownerIds(item.name, new KubernetesObject(item.pair.getValue()));
      coming.addAll(ids);
      // An encrypted namesake in another namespace must not stand in for it.
      ids.forEach(owners::remove);
    }
    for (Item item; (item = queue.poll()) != null; ) {
      KubernetesObject object = new KubernetesObject(item.pair.getValue());
      Optional<String> owner = missingOwner(object);
      Optional<String> danger = danger(item.name, object);
      if (deleted.test(item.pair.getKey())) {
        add(Action.CONFLICT, item.pair, "");
      } else if (danger.isPresent()) {
        add(Action.UNSAFE, item.pair, danger.get());
      } else if (owner.isPresent()) {
        waiting.computeIfAbsent(owner.get(), id -> new ArrayDeque<>()).push(item);
      } else {
        String unread = "unread: its owners, deletion, volume and address are not checked";
        add(Action.CREATE, item.pair, object.isReadable() ? "" : unread);
        register(item.name, object);
        for (String id : ownerIds(item.name, object)) {
          Optional.ofNullable(waiting.remove(id)).ifPresent(next -> next.forEach(queue::push));
        }
      }
    }
    for (Item orphan : waiting.values().stream().flatMap(Deque::stream).toList()) {
      add(Action.UNSAFE, orphan.pair, "its owner is gone");
    }
  }

  private static boolean isRemade(ObjectName name, KubernetesObject object) {
    var controllers = object.all("metadata.ownerReferences.controller", 1, 13, 6);
    return name.is("events")
        || (name.is("configmaps") && name.name().equals("kube-root-ca.crt"))
        || (name.is(REMADE_BY_OWNER)
            && (controllers.contains("1") || controllers.contains("true")));
  }

  /** An encrypted object hides its owner, but has that owner's name with a generated suffix. */
  private static boolean isNamedByController(Item item, Set<ObjectName> selected) {
    ObjectName name = item.name;
    String suffix = "-([b-z24-9&&[^eiouy]]{5,10}" + (name.is("pods") ? "|\\d+)$" : ")$");
    String owner = name.name().replaceFirst(suffix, "");
    String types =
        name.is("endpointslices")
            ? "services"
            : "deployments replicasets statefulsets daemonsets jobs";
    return name.is(REMADE_BY_OWNER)
        && !owner.equals(name.name())
        && !new KubernetesObject(item.pair.getValue()).isReadable()
        && Stream.of(types.split(" "))
            .anyMatch(type -> selected.contains(new ObjectName("", type, name.namespace(), owner)));
  }

  private static int rank(ObjectName name, KubernetesObject object) {
    if (name.precedesNamespace()) {
      return 0;
    } else if (name.isContainer()) {
      return 1;
    } else if (name.is("persistentvolumeclaims")) {
      // A StatefulSet would replace a missing claim with an empty one.
      return 2;
    } else if (name.is(USED_BY_PODS)) {
      // A custom resource may own what cannot be read. A token needs its ServiceAccount first.
      return (object.isReadable() ? 2 : 5) + (name.is("secrets") ? 1 : 0);
    }
    return !name.group().isEmpty() ? 4 : name.is("pods") ? 8 : 7;
  }

  private void register(ObjectName name, KubernetesObject object) {
    addresses.addAll(addresses(name, object));
    if (object.isDeleting()) {
      return;
    }
    present.add(name);
    owners.addAll(ownerIds(name, object));
    if (name.is("persistentvolumes")) {
      String claim = object.text("spec.claimRef.uid", 2, 4, 4);
      String policy = object.text("spec.persistentVolumeReclaimPolicy", 2, 5);
      if (claim.isEmpty() || policy.equals("Retain")) {
        volumes.put(name.name(), claim);
      }
    }
  }

  /** Returns the UID, or for an encrypted object its possible kinds with its name. */
  private static List<String> ownerIds(ObjectName name, KubernetesObject object) {
    return object.isReadable()
        ? List.of(object.uid())
        : name.singulars().map(kind -> kind + "/" + name.name()).toList();
  }

  private Optional<String> missingOwner(KubernetesObject object) {
    List<String> uids = object.all("metadata.ownerReferences.uid", 1, 13, 4);
    List<String> kinds = object.all("metadata.ownerReferences.kind", 1, 13, 1);
    List<String> names = object.all("metadata.ownerReferences.name", 1, 13, 3);
    for (int i = 0; i < Math.min(uids.size(), Math.min(kinds.size(), names.size())); i++) {
      String unread = kinds.get(i).toLowerCase(Locale.ROOT) + "/" + names.get(i);
      String id = coming.contains(unread) || owners.contains(unread) ? unread : uids.get(i);
      if (!owners.contains(id)) {
        return Optional.of(id);
      }
    }
    return Optional.empty();
  }

  private Optional<String> danger(ObjectName name, KubernetesObject object) {
    String volume = name.is("persistentvolumeclaims") ? object.text("spec.volumeName", 2, 3) : "";
    String claim = volumes.get(volume);
    if (!present.containsAll(name.containers())) {
      return Optional.of("its namespace or CRD is gone or being deleted");
    } else if (!volume.isEmpty() && !"".equals(claim) && !object.uid().equals(claim)) {
      return Optional.of("its volume is gone, is not retained or has another claim");
    }
    return addresses(name, object).stream()
        .filter(addresses::contains)
        .findFirst()
        .map(taken -> "another Service has its address or node port " + taken);
  }

  private static List<String> addresses(ObjectName name, KubernetesObject service) {
    if (!name.is("services")) {
      return List.of();
    }
    return Stream.of(
            service.all("spec.clusterIPs", 2, 18),
            service.all("spec.ports.nodePort", 2, 1, 5),
            service.all("spec.healthCheckNodePort", 2, 12))
        .flatMap(List::stream)
        .filter(address -> address.matches("[0-9a-f.:]{2,}"))
        .toList();
  }
}
