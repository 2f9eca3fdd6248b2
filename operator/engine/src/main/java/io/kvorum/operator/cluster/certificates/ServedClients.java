package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.client.x509.CertificateChains.Purpose;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.objects.Secrets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The agents and KvorumUsers of a cluster, read at most once in a reconcile and only on demand. */
final class ServedClients {
  private final SecretStore store;
  private final KvorumCluster cluster;
  private List<Secret> read;

  ServedClients(SecretStore store, KvorumCluster cluster) {
    this.store = store;
    this.cluster = cluster;
  }

  boolean exist() {
    return first(_ -> true).isPresent();
  }

  Optional<String> firstWithoutCas(Bundle cas) {
    return first(
        secret -> !Bundle.parse(Secrets.value(secret, Secrets.AUTHORITY)).containsAll(cas));
  }

  /**
   * Returns a Secret whose client certificate these CAs would not verify.
   *
   * @param issued whether the operator issues certificates; otherwise KvorumUsers bring their own
   */
  Optional<String> firstWithoutCertificate(Bundle cas, boolean issued, Instant now) {
    return first(secret ->
        (issued || UserKeys.AGENT_OF.isOn(secret))
            && CertificateHolder.rejection(
                    Secrets.value(secret, Secrets.CERTIFICATE), cas, Purpose.CLIENT, now)
                .isPresent());
  }

  /** Returns the Secret of a user that authenticates with nothing but its certificate. */
  Optional<String> firstWithoutPassword() {
    return first(secret ->
        !Secrets.value(secret, Secrets.USERNAME).isEmpty()
            && Secrets.value(secret, Secrets.PASSWORD).isEmpty());
  }

  private Optional<String> first(Predicate<Secret> condition) {
    if (read == null) {
      read = store.clientSecrets(cluster);
    }
    return read.stream()
        .filter(condition)
        .findFirst()
        .map(secret ->
            "the Secret "
                + secret.getMetadata().getNamespace()
                + "/"
                + secret.getMetadata().getName());
  }
}
