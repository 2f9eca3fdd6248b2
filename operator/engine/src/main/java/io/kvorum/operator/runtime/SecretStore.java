package io.kvorum.operator.runtime;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.api.KvorumCluster;
import java.util.List;
import java.util.Map;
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

  /** Deletes what has this name, if it is the operator's. Nothing is left behind where nobody else issues certificates. */
  default void remove(HasMetadata former) {}

  /**
   * Applies an order for a certificate, whose issuer overwrites the secret of the same name.
   *
   * @throws RefusedException also when that secret is somebody else's
   */
  default void order(HasMetadata certificate) {
    apply(certificate);
  }
}
