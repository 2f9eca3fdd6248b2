package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.objects.Names;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Where a cluster's secrets are kept, and what goes with them. */
public interface SecretStore {

  /** The secrets that belong to the cluster, and those of these names, by name; what does not exist is left out. */
  Map<String, Secret> read(KvorumCluster cluster, Set<String> named);

  /**
   * Writes an object when it is another one than before.
   *
   * @throws RefusedException when it is not taken; the user is told of it elsewhere
   */
  void apply(HasMetadata wanted);

  /** The IP addresses and host names of the load balancers in front of the cluster, which its certificates have to cover. */
  default List<String> loadBalancerAddresses(KvorumCluster cluster) {
    return List.of();
  }

  /** Returns the CAs in the ConfigMap for clients, as it is stored now; empty if there is none. */
  String publishedCas(KvorumCluster cluster);

  /** How long a changed Secret or ConfigMap takes to reach the files of a client. */
  default Duration propagationTime() {
    return Duration.ZERO;
  }

  /** Returns the Secrets of the cluster's agents and KvorumUsers. */
  default List<Secret> clientSecrets(KvorumCluster cluster) {
    return List.of();
  }

  /** Returns a pod whose agent was injected while the cluster demanded no client certificates. */
  default Optional<String> agentWithoutCertificate(KvorumCluster cluster) {
    return Optional.empty();
  }

  /** Returns the certificate that a cert-manager issuer signs with; empty if it cannot be read. */
  default String issuerCertificate(KvorumCluster cluster, TlsSpec.IssuerRef issuer) {
    return "";
  }

  /** Deletes what has this name, if it is the operator's. Nothing is left behind where nobody else issues certificates. */
  default void remove(HasMetadata former) {}

  /**
   * Applies an order for a certificate, whose issuer overwrites the secret {@link Names#issued}.
   *
   * @throws RefusedException also when that secret is somebody else's
   */
  default void order(HasMetadata certificate) {
    apply(certificate);
  }
}
