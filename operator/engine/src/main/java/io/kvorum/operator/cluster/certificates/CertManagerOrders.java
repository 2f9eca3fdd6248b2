package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.RefusedException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Requests one plane's certificates from cert-manager, into Secrets that no pod mounts.
 *
 * <p>cert-manager does not reissue certificates when their CA is renewed, but it does when their
 * Secret is missing. This class therefore deletes the Secrets of a former CA. Not thread-safe.
 */
final class CertManagerOrders {
  private static final Duration BACKOFF_MIN = Duration.ofSeconds(10);
  private static final Duration BACKOFF_MAX = Duration.ofHours(24);
  private static final Duration PROBE_INTERVAL_MIN = Duration.ofMinutes(1);

  private final ClusterSecrets secrets;
  private Duration backoff = BACKOFF_MIN;
  private Instant nextReissue = Instant.EPOCH;

  CertManagerOrders(ClusterSecrets secrets) {
    this.secrets = secrets;
  }

  CertificateOffer offer(
      TlsSpec.Plane tls, CertificateHolder holder, KeyPairPem mounted, Instant now) {
    return issued(tls, holder)
        .map(secret -> CertificateOffer.of(secret, holder, mounted, now))
        .orElseGet(() ->
            new CertificateOffer.Pending(
                "cert-manager to issue the Certificate " + holder.secret()));
  }

  /**
   * After a change of issuerRef, the Secret still has the former issuer's certificate for a while.
   */
  private Optional<Secret> issued(TlsSpec.Plane tls, CertificateHolder holder) {
    Map<String, String> issuer =
        Map.of(
            "cert-manager.io/issuer-name",
            tls.issuerRef().name(),
            "cert-manager.io/issuer-kind",
            tls.issuerRef().kind(),
            "cert-manager.io/issuer-group",
            tls.issuerRef().group());
    return issued(holder)
        .filter(secret ->
            secret.getMetadata().getAnnotations().entrySet().containsAll(issuer.entrySet()));
  }

  private Optional<Secret> issued(CertificateHolder holder) {
    return secrets.find(Names.issued(holder.secret())).filter(Secrets::ordered);
  }

  void order(KvorumCluster cluster, TlsSpec.Plane tls, List<CertificateHolder> holders) {
    for (CertificateHolder holder : holders) {
      GenericKubernetesResource order =
          Secrets.order(cluster, tls, holder.secret(), holder.labels(), holder.leaf());
      order.getMetadata().setOwnerReferences(List.of(holder.owner()));
      RefusedException.tolerate(() -> secrets.store().order(order));
    }
  }

  /** Deletes each Certificate before its Secret, which would otherwise be issued again. */
  void cancel(KvorumCluster cluster, List<CertificateHolder> holders) {
    for (CertificateHolder holder : holders) {
      secrets.store().remove(Secrets.order(cluster, holder.secret(), holder.labels()));
    }
    reissue(holders);
  }

  void reissue(List<CertificateHolder> holders) {
    holders.forEach(holder -> issued(holder).ifPresent(secrets::delete));
  }

  /** Reissues the certificates that are not from the issuer's current CA. */
  void followCa(
      KvorumCluster cluster, TlsSpec.Plane tls, List<CertificateHolder> holders, Instant now) {
    List<Secret> issued =
        holders.stream()
            .flatMap(holder -> issued(tls, holder).stream())
            .filter(secret -> !chain(secret).isEmpty())
            .sorted(Comparator.comparing(CertManagerOrders::issuedAt))
            .toList();
    if (issued.isEmpty()) {
      return;
    }
    Secret newest = issued.getLast();
    Bundle signer = Bundle.parse(secrets.store().issuerCertificate(cluster, tls.issuerRef()));
    Bundle current =
        signer.isEmpty() ? cas(newest) : new Bundle(List.of(signer.certificates().getFirst()));
    List<Secret> stale =
        issued.stream().filter(secret -> !cas(secret).containsAll(current)).toList();
    if (stale.isEmpty() && issued.size() == holders.size()) {
      backoff = BACKOFF_MIN;
      nextReissue = Instant.EPOCH;
      if (signer.isEmpty() && isProbeDue(newest, now)) {
        secrets.delete(newest);
      }
    } else if (!stale.isEmpty() && !now.isBefore(nextReissue)) {
      // An issuer that alternates between several CAs never converges.
      nextReissue = now.plus(backoff);
      backoff = Collections.min(List.of(backoff.multipliedBy(2), BACKOFF_MAX));
      stale.forEach(secrets::delete);
    }
  }

  /**
   * Only a new certificate reveals the renewal of a CA that the operator cannot read. If the
   * certificates outlive their CA, one is requested whenever half of the CA's remaining time is
   * over.
   */
  private static boolean isProbeDue(Secret newest, Instant now) {
    Duration age = Duration.between(issuedAt(newest), now);
    return age.compareTo(PROBE_INTERVAL_MIN) >= 0
        && cas(newest).certificates().stream()
            .map(ca -> ca.getNotAfter().toInstant())
            .filter(leaf(newest).getNotAfter().toInstant()::isAfter)
            .anyMatch(end -> age.compareTo(Duration.between(now, end).abs()) > 0);
  }

  /** Some issuers backdate their certificates. */
  private static Instant issuedAt(Secret secret) {
    return Collections.max(
        List.of(
            leaf(secret).getNotBefore().toInstant(),
            Instant.parse(secret.getMetadata().getCreationTimestamp())));
  }

  /** Returns the intermediate and root CAs. */
  private static Bundle cas(Secret secret) {
    return chain(secret)
        .plus(Bundle.parse(Secrets.value(secret, Secrets.AUTHORITY)))
        .filter(Predicate.not(leaf(secret)::equals));
  }

  private static X509Certificate leaf(Secret secret) {
    return chain(secret).certificates().getFirst();
  }

  private static Bundle chain(Secret secret) {
    return Bundle.parse(Secrets.value(secret, Secrets.CERTIFICATE));
  }
}
