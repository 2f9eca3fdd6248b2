package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The cluster as it will be after an undo: the live objects that matter, and the planned ones. */
final class PlannedCluster {
  private static final int DEPENDENT_BYTES = 400;

  /** The objects that the undo will write. */
  final Map<ByteString, ObjectVersion> planned = new LinkedHashMap<>();

  /** The objects that cannot come back. Another object may have such a key. */
  final Set<ByteString> unsafe = new HashSet<>();

  private final Map<ByteString, ObjectVersion> live = new HashMap<>();
  private final Map<String, Set<ByteString>> keysByName = new HashMap<>();
  private final Map<String, ObjectName> holders = new HashMap<>();

  /** The encodings that the API server is seen to read, for each type that is to be restored. */
  private final Map<String, Set<String>> encodings = new HashMap<>();

  /** The volumes that would be reclaimed, by the UIDs of their claims and of those' owners. */
  private final Map<String, String> volumes = new HashMap<>();

  /** The live objects that have owners, by their UIDs. Only their keys are kept. */
  private final Map<String, Dependent> dependents = new LinkedHashMap<>();

  private record Dependent(ByteString key, List<String> owners) {}

  private final ByteString registry;

  PlannedCluster(
      ByteString registry, Map<ByteString, ObjectVersion> wanted, KeyStream present, long bytesMax)
      throws IOException, InterruptedException {
    this.registry = registry;
    Set<String> names = new HashSet<>();
    Set<ByteString> needed = new HashSet<>(wanted.keySet());
    long bytes = 0;
    for (ObjectVersion it : wanted.values()) {
      index(it);
      needed.addAll(it.containers());
      encodings.put(typeOf(it), new HashSet<>());
      it.object().owners().forEach(owner -> names.add(owner.name()));
      names.addAll(it.object().all(TypeRules.PARAMETERS));
    }
    for (KeyValue pair; (pair = present.next()) != null; ) {
      ObjectVersion it = ObjectVersion.of(registry, pair);
      if (needed.contains(it.key())
          || it.is("services")
          || it.isStorage()
          || names.contains(it.name().name())) {
        live.put(it.key(), it);
        index(it);
        bytes += pair.getSerializedSize();
      }
      if (bytes > bytesMax) {
        throw new IOException("the live objects to check exceed " + (bytesMax >> 20) + " MiB");
      }
      List<String> owners = it.object().all("metadata.ownerReferences.uid");
      if (!owners.isEmpty() && TypeRules.of(it).stage() != TypeRules.Stage.REMADE) {
        dependents.put(it.object().uid(), new Dependent(it.key(), owners));
        bytes += DEPENDENT_BYTES;
      }
      TypeRules.exclusivesOf(it).forEach(what -> holders.put(what, it.name()));
      Optional.ofNullable(encodings.get(typeOf(it))).ifPresent(seen -> seen.add(encodingOf(it)));
    }
    for (ObjectVersion claim : live.values()) {
      if (claim.is("persistentvolumeclaims") && !isRetained(claim)) {
        holdVolume(claim);
      }
    }
  }

  private void holdVolume(ObjectVersion claim) {
    List<String> open = new ArrayList<>(List.of(claim.object().uid()));
    while (!open.isEmpty()) {
      String uid = open.removeLast();
      if (volumes.putIfAbsent(uid, claim.text("spec.volumeName")) == null
          && dependents.containsKey(uid)) {
        open.addAll(dependents.get(uid).owners);
      }
    }
  }

  private void index(ObjectVersion it) {
    keysByName.computeIfAbsent(it.name().name(), _ -> new HashSet<>()).add(it.key());
  }

  private static String typeOf(ObjectVersion it) {
    return it.name().resource() + "." + it.name().group();
  }

  /** Kubernetes drops its alpha and beta versions, and administrators drop encryption keys. */
  private static String encodingOf(ObjectVersion it) {
    String version = it.object().apiVersion();
    // CRDs and APIServices, whose keys have a group, are still stored as v1beta1.
    boolean early = it.name().group().isEmpty() && version.matches(".*v\\d+(alpha|beta)\\d+");
    return it.object().encryption().orElse(early ? version : "plain text");
  }

  /** Returns the object's encoding if nothing shows that today's API server reads it. */
  Optional<String> doubtfulEncoding(ObjectVersion it) {
    Set<String> seen = encodings.get(typeOf(it));
    String encoding = encodingOf(it);
    boolean doubtful;
    if (it.object().encryption().isPresent()) {
      doubtful = !seen.isEmpty();
    } else if (encoding.equals(it.object().apiVersion())) {
      doubtful = true;
    } else {
      // Plain text needs the provider "identity".
      doubtful = !seen.isEmpty() && seen.stream().allMatch(other -> other.startsWith("k8s:enc:"));
    }
    return Optional.of(encoding).filter(_ -> doubtful && !seen.contains(encoding));
  }

  Optional<ObjectVersion> live(ByteString key) {
    return Optional.ofNullable(live.get(key));
  }

  /** Returns the planned object, or else the live one unless it is being deleted. */
  Optional<ObjectVersion> get(ByteString key) {
    return Optional.ofNullable(planned.get(key))
        .or(() -> live(key).filter(it -> !it.object().isDeleting()));
  }

  /** Whether the object was deleted or is live, also if it cannot come back. */
  boolean knows(String name, ByteString key) {
    return keysByName.getOrDefault(name, Set.of()).contains(key);
  }

  boolean isPlanned(ByteString key) {
    return planned.containsKey(key);
  }

  /** Returns those owners of an object that will exist. */
  List<ObjectVersion> ownersOf(ObjectVersion it) {
    List<ObjectVersion> found = new ArrayList<>();
    for (StoredObject.Owner reference : it.object().owners()) {
      named(reference.name()).filter(owner -> owner.isOwner(reference, it)).forEach(found::add);
    }
    return found;
  }

  Stream<ObjectVersion> named(String name) {
    return keysByName.getOrDefault(name, Set.of()).stream().flatMap(key -> get(key).stream());
  }

  boolean hasServices(Collection<ObjectName> services) {
    return services.stream()
        .allMatch(service -> named(service.name()).anyMatch(it -> it.name().equals(service)));
  }

  /** Returns the name of the live object that has one of {@link TypeRules#exclusivesOf}. */
  Optional<String> otherHolder(ObjectVersion it, String what) {
    return Optional.ofNullable(holders.get(what))
        .filter(holder -> !holder.equals(it.name()))
        .map(holder -> (holder.namespace() + "/" + holder.name()).replaceFirst("^/", ""));
  }

  /** Returns a volume that Kubernetes would reclaim if this live object were deleted. */
  Optional<String> volumeHeldBy(ObjectVersion it) {
    if (!it.object().isReadable()) {
      return Optional.of("of this claim").filter(_ -> it.is("persistentvolumeclaims"));
    }
    return Optional.ofNullable(volumes.get(it.object().uid()));
  }

  /** Returns the live objects whose owners all go when the planned objects take their names. */
  List<ObjectVersion> collectedWithReplacements() {
    Set<String> gone = new HashSet<>();
    for (ObjectVersion it : planned.values()) {
      live(it.key())
          .map(now -> now.object().uid())
          .filter(uid -> !uid.equals(it.object().uid()))
          .ifPresent(gone::add);
    }
    List<ObjectVersion> collected = new ArrayList<>();
    for (int known = 0; known != gone.size(); ) {
      known = gone.size();
      dependents.forEach((uid, it) -> {
        if (!isPlanned(it.key) && gone.containsAll(it.owners) && gone.add(uid)) {
          collected.add(ObjectVersion.of(registry, KeyValue.newBuilder().setKey(it.key).build()));
        }
      });
    }
    return collected;
  }

  private boolean isRetained(ObjectVersion claim) {
    return claim.object().isReadable()
        && live(TypeRules.volumeKey(claim)).map(TypeRules::isRetained).orElse(true);
  }
}
