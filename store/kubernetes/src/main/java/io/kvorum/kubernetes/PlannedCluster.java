package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.client.ObjectName;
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
  /** The objects that the undo will write. */
  final Map<ByteString, ObjectVersion> planned = new LinkedHashMap<>();

  /** The objects that cannot come back. Another object may have such a key. */
  final Set<ByteString> unsafe = new HashSet<>();

  private final Map<ByteString, ObjectVersion> live = new HashMap<>();
  private final Map<String, Set<ByteString>> keysByName = new HashMap<>();
  private final Map<String, ByteString> addresses = new HashMap<>();

  /** The encodings that the API server is seen to read, for each type that is to be restored. */
  private final Map<String, Set<String>> encodings = new HashMap<>();

  /** The UIDs of the live claims' owners. */
  private final Set<String> claimOwners = new HashSet<>();

  PlannedCluster(
      ByteString registry, Map<ByteString, ObjectVersion> wanted, KeyStream present, long bytesMax)
      throws IOException, InterruptedException {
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
    Map<String, List<StoredObject.Owner>> owners = new HashMap<>();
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
      if (it.isCustom() || it.is("statefulsets")) {
        owners.put(it.object().uid(), it.object().owners());
      }
      TypeRules.addressesOf(it).forEach(address -> addresses.put(address, it.key()));
      Optional.ofNullable(encodings.get(typeOf(it))).ifPresent(seen -> seen.add(encodingOf(it)));
    }
    List<StoredObject.Owner> open = new ArrayList<>();
    live.values().stream()
        .filter(it -> it.is("persistentvolumeclaims") && !isRetained(it))
        .forEach(claim -> open.addAll(claim.object().owners()));
    while (!open.isEmpty()) {
      String uid = open.removeLast().uid();
      if (claimOwners.add(uid)) {
        open.addAll(owners.getOrDefault(uid, List.of()));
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

  boolean isTakenFrom(ObjectVersion it, String address) {
    return !addresses.getOrDefault(address, it.key()).equals(it.key());
  }

  /** Whether deleting this live object would make Kubernetes reclaim a volume. */
  boolean holdsVolume(ObjectVersion it) {
    return claimOwners.contains(it.object().uid())
        || (it.is("persistentvolumeclaims") && !isRetained(it))
        || it.is("persistentvolumes");
  }

  private boolean isRetained(ObjectVersion claim) {
    return claim.object().isReadable()
        && live(TypeRules.volumeKey(claim)).map(TypeRules::isRetained).orElse(true);
  }
}
