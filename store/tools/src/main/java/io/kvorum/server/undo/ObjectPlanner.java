package io.kvorum.server.undo;

import io.kvorum.client.KubernetesObject;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.undo.Report.Action;
import java.io.IOException;
import java.io.OutputStream;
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
import java.util.stream.Stream;

/**
 * Plans the creation of the missing objects of a selection, in the format of {@link Planner}.
 * Controllers act on each object at once, so it comes after all that it needs. It keeps the
 * selection, and the name and UID of each live object, in memory.
 */
final class ObjectPlanner {
  private static final long SELECTION_BYTES_MAX = 128 << 20;
  private static final String REMADE_BY_OWNER =
      "pods|replicasets|controllerrevisions|endpointslices";
  private static final String USED_BY_PODS =
      "configmaps|secrets|serviceaccounts|roles|rolebindings|limitranges|resourcequotas|networkpolicies|endpoints|services";

  private record Item(ObjectName name, KeyValue pair, int rank) {}

  private final KeyRange registry;
  private final Report report;

  /** What exists and is not being deleted, or is planned. */
  private final Set<ObjectName> present = new HashSet<>();

  private final Set<String> owners = new HashSet<>();
  private final Set<String> coming = new HashSet<>();
  private final Set<String> addresses = new HashSet<>();

  /** The UID of the claim for which each usable volume is reserved, or the empty string. */
  private final Map<String, String> volumes = new HashMap<>();

  ObjectPlanner(KeyRange registry, Report report) {
    this.registry = registry;
    this.report = report;
  }

  void run(Source.Keys source, Source.Keys live, LaterDeletions deleted, OutputStream plan)
      throws IOException, InterruptedException {
    Map<ObjectName, Item> missing = new LinkedHashMap<>();
    long bytes = 0;
    for (KeyValue pair; (pair = source.next()) != null; ) {
      ObjectName name = ObjectName.of(registry, pair);
      KubernetesObject object = new KubernetesObject(pair.getValue());
      if (pair.getLease() == 0 && !object.isDeleting() && !isRemade(name, object)) {
        missing.put(name, new Item(name, pair, rank(name, object)));
        if ((bytes += pair.getSerializedSize()) > SELECTION_BYTES_MAX) {
          throw new IOException("the selection exceeds 128 MiB; undo its prefixes one by one");
        }
      }
    }
    for (KeyValue pair; (pair = live.next()) != null; ) {
      ObjectName name = ObjectName.of(registry, pair);
      KubernetesObject object = new KubernetesObject(pair.getValue());
      register(name, object);
      if (missing.remove(name) != null) {
        var note = KubernetesObject.summary(pair.getValue());
        report.key(object.isDeleting() ? Action.UNSAFE : Action.EXISTS, pair.getKey(), note);
      }
    }
    List<Item> items = new ArrayList<>(missing.values());
    items.sort(Comparator.comparingInt(Item::rank));
    plan(new ArrayDeque<>(items), deleted, plan);
  }

  /** An object whose owner is missing waits, and directly follows that owner if it comes. */
  private void plan(Deque<Item> queue, LaterDeletions deleted, OutputStream plan)
      throws IOException {
    Map<String, List<Item>> waiting = new LinkedHashMap<>();
    // Namespaces and CRDs count from the start, because the default ServiceAccount precedes them.
    queue.stream()
        .filter(item -> item.rank == 1 && !deleted.contains(item.pair.getKey()))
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
      if (deleted.contains(item.pair.getKey())) {
        report.key(Action.CONFLICT, item.pair.getKey());
      } else if (danger.isPresent()) {
        report.key(Action.UNSAFE, item.pair.getKey(), danger);
      } else if (owner.isPresent()) {
        waiting.computeIfAbsent(owner.get(), _ -> new ArrayList<>()).add(item);
      } else {
        var note =
            object.isReadable()
                ? KubernetesObject.summary(item.pair.getValue())
                : Optional.of("unread: its owners, deletion, volume and address are not checked");
        report.key(Action.CREATE, item.pair.getKey(), note);
        item.pair.toBuilder().setModRevision(0).build().writeDelimitedTo(plan);
        register(item.name, object);
        for (String id : ownerIds(item.name, object)) {
          Optional.ofNullable(waiting.remove(id))
              .ifPresent(next -> next.reversed().forEach(queue::push));
        }
      }
    }
    for (Item orphan : waiting.values().stream().flatMap(List::stream).toList()) {
      report.key(Action.UNSAFE, orphan.pair.getKey(), Optional.of("its owner is gone"));
    }
  }

  private static boolean isRemade(ObjectName name, KubernetesObject object) {
    var controllers = object.all("metadata.ownerReferences.controller", 1, 13, 6);
    return name.is("events")
        || (name.is("configmaps") && name.name().equals("kube-root-ca.crt"))
        || (name.is(REMADE_BY_OWNER)
            && (controllers.contains("1") || controllers.contains("true")));
  }

  private static int rank(ObjectName name, KubernetesObject object) {
    if (name.is("serviceaccounts") && name.name().equals("default")) {
      // A new namespace gets one at once, which would lack the image pull secrets.
      return 0;
    } else if (name.is("namespaces") || name.resource().equals(ObjectName.CRDS)) {
      return 1;
    } else if (name.is(USED_BY_PODS)) {
      // Anything may own an object that cannot be read.
      return object.isReadable() ? 2 : 4;
    }
    // A StatefulSet would replace a missing claim with an empty one.
    return name.is("persistentvolumeclaims") ? 2 : 3;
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
