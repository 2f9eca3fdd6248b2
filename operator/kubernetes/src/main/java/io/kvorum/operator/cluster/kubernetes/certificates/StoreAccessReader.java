package io.kvorum.operator.cluster.kubernetes.certificates;

import io.kvorum.operator.cluster.certificates.CertificateKeeper;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.kubernetes.Applier;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;

/**
 * Reads a cluster's client credentials from its Secrets, without caching or writing. Thread-safe.
 */
public final class StoreAccessReader {
  private final Installation installation;

  public StoreAccessReader(Installation installation) {
    this.installation = installation;
  }

  /** Returns the CAs, the operator's client certificate and its login. */
  public StoreAccess of(KvorumCluster cluster) {
    Applier unused =
        new Applier(
            installation.client(), new RefusalTracker(installation.clock()), installation.clock());
    CertificateKeeper certificates =
        new CertificateKeeper(
            new KubernetesSecrets(installation.client(), unused),
            new Issuer(installation.random()),
            installation.defaults(),
            installation.clock());
    certificates.read(cluster);
    return certificates.access(cluster);
  }
}
