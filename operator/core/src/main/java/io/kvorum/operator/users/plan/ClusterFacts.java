package io.kvorum.operator.users.plan;

import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.store.Users;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * What one pass knows about the cluster of its KvorumUsers.
 *
 * @param trusted the CA bundle for clients; empty without TLS, or until the CA exists
 * @param issuer returns the given certificate while it is valid for the leaf, and else a new one;
 *     empty if the operator does not issue this cluster's certificates
 * @param store its users and roles; empty if they could not be read
 * @param unavailable why they could not be read
 * @param inherited the usernames of its {@code InheritedUsers}
 */
public record ClusterFacts(
    KvorumCluster object,
    String trusted,
    Optional<BiFunction<KeyPairPem, Leaf, KeyPairPem>> issuer,
    Optional<Users> store,
    String unavailable,
    Set<String> inherited) {

  /** For a cluster without inherited users. */
  public ClusterFacts(
      KvorumCluster object,
      String trusted,
      Optional<BiFunction<KeyPairPem, Leaf, KeyPairPem>> issuer,
      Optional<Users> store,
      String unavailable) {
    this(object, trusted, issuer, store, unavailable, Set.of());
  }

  /** The same cluster with these inherited users. */
  public ClusterFacts withInherited(Set<String> names) {
    return new ClusterFacts(object, trusted, issuer, store, unavailable, Set.copyOf(names));
  }

  /** The same cluster after its users were read again. */
  public ClusterFacts withStore(Users read) {
    return new ClusterFacts(object, trusted, issuer, Optional.of(read), "", inherited);
  }

  /** The same cluster after its store has stopped answering. */
  public ClusterFacts withoutStore(String why) {
    return new ClusterFacts(object, trusted, issuer, Optional.empty(), why, inherited);
  }

  /** Whether Secrets must stay as they are: the cluster is paused, or its CA is not known. */
  public boolean frozen() {
    return object.getSpec().paused() || (object.getSpec().tls().client().on() && trusted.isEmpty());
  }

  boolean demandsCertificates() {
    TlsSpec.Plane client = object.getSpec().tls().client();
    return client.on() && client.clientAuth() == TlsSpec.ClientAuth.REQUIRED;
  }

  /** Whether a KvorumUser in this namespace may have access to the keys with this prefix. */
  boolean allows(String namespace, String prefix) {
    String own = object.getMetadata().getNamespace();
    return own.equals(namespace) || object.getSpec().injection().allows(own, namespace, prefix);
  }

  boolean admits(String namespace) {
    String own = object.getMetadata().getNamespace();
    return own.equals(namespace) || object.getSpec().injection().admits(own, namespace);
  }
}
