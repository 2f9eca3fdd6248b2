package io.kvorum.operator.runtime.kubernetes;

import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.certificates.Issuer;
import io.kvorum.operator.runtime.CertificateKeeper;
import io.kvorum.operator.store.StoreAccess;

/**
 * What members want to be shown, read anew each time, for those who only look at a cluster. Writes
 * nothing. Any thread.
 */
public final class StoreAccessReader {
  private final KubernetesRuntime.Installation installation;

  /** Reads with this installation's rights. */
  public StoreAccessReader(KubernetesRuntime.Installation installation) {
    this.installation = installation;
  }

  /** The authorities, the operator's own certificate, and its login. */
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
