package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.Secrets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The Secrets that a reconcile has read, updated by its own writes. Not thread-safe. */
final class ClusterSecrets {
  private final SecretStore store;
  private final Map<String, Secret> secrets = new HashMap<>();

  ClusterSecrets(SecretStore store) {
    this.store = store;
  }

  SecretStore store() {
    return store;
  }

  void read(KvorumCluster cluster, Set<String> named) {
    Map<String, Secret> found = store.read(cluster, named);
    secrets.clear();
    secrets.putAll(found);
  }

  Optional<Secret> find(String name) {
    return Optional.ofNullable(secrets.get(name));
  }

  /** Returns the value of a key in a Secret; empty if either does not exist. */
  String value(String name, String key) {
    return find(name).map(secret -> Secrets.value(secret, key)).orElse("");
  }

  List<Secret> all() {
    return List.copyOf(secrets.values());
  }

  void write(Secret secret, OwnerReference owner) {
    secret.getMetadata().setOwnerReferences(List.of(owner));
    store.apply(secret);
    secrets.put(secret.getMetadata().getName(), secret);
  }

  void delete(Secret secret) {
    store.remove(secret);
    secrets.remove(secret.getMetadata().getName());
  }
}
