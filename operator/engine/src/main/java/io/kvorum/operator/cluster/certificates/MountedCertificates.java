package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.objects.Secrets;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The Secrets that the holders of one plane mount. */
final class MountedCertificates {
  private final ClusterSecrets secrets;
  private final KvorumCluster cluster;
  private final List<CertificateHolder> holders;
  private final Map<CertificateHolder, Secret> mounted = new LinkedHashMap<>();
  private final Instant now;

  MountedCertificates(
      ClusterSecrets secrets, KvorumCluster cluster, List<CertificateHolder> holders, Instant now) {
    this.secrets = secrets;
    this.cluster = cluster;
    this.holders = holders;
    this.now = now;
    for (CertificateHolder holder : holders) {
      secrets.find(holder.secret()).ifPresent(secret -> mounted.put(holder, secret));
    }
  }

  List<CertificateHolder> holders() {
    return holders;
  }

  /** Returns empty texts if the holder has no Secret. */
  KeyPairPem pair(CertificateHolder holder) {
    return mounted.containsKey(holder) ? Secrets.pair(mounted.get(holder)) : new KeyPairPem("", "");
  }

  /** Derives the state from the files. Only a CA that is in use counts as distributed. */
  TrustState initialState() {
    Bundle trusted =
        mounted.values().stream().map(MountedCertificates::cas).reduce(Bundle.EMPTY, Bundle::plus);
    return new TrustState(
        Phase.STABLE,
        trusted,
        trusted.filter(ca -> workWith(new Bundle(List.of(ca)))),
        TrustState.Timer.STOPPED,
        TrustState.Timer.STOPPED,
        "",
        mounted.values().stream().anyMatch(Secrets::ordered),
        true);
  }

  /** Whether these CAs verify any member, or the operator while no member has a certificate. */
  boolean workWith(Bundle cas) {
    boolean members = mounted.keySet().stream().anyMatch(CertificateHolder::isMember);
    return holders.stream()
        .anyMatch(holder -> holder.isMember() == members && works(holder, pair(holder), cas));
  }

  Optional<String> firstWithoutCas(Bundle cas) {
    return mounted.entrySet().stream()
        .filter(entry -> !cas(entry.getValue()).containsAll(cas))
        .findFirst()
        .map(entry -> "the Secret " + entry.getKey().secret());
  }

  /** Writes the trusted CAs, with the best certificate that everybody accepts. */
  void write(CertificateHolder holder, Optional<KeyPairPem> offered, TrustState state) {
    KeyPairPem pair =
        offered
            .filter(pair(holder)::equals)
            .or(() ->
                candidates(holder, offered)
                    .filter(one -> works(holder, one, state.distributed()))
                    .findFirst())
            .or(() -> offered)
            .orElse(pair(holder));
    if (pair.certificate().isEmpty()) {
      return;
    }
    // cert-manager can be the controller of a Secret that it wrote for an operator before 0.4.0.
    boolean controlled =
        secrets.find(holder.secret()).stream()
            .flatMap(secret -> secret.getMetadata().getOwnerReferences().stream())
            .anyMatch(owner -> owner.getKind().equals("Certificate"));
    secrets.write(
        Secrets.leaf(cluster, holder.secret(), holder.labels(), pair, state.trusted().pem()),
        controlled
            ? new OwnerReferenceBuilder(holder.owner()).withController(false).build()
            : holder.owner());
  }

  /**
   * A member that joins while the source has nothing that is trusted yet starts with another
   * member's certificate, whose wildcard covers it. Healing therefore never waits for a change.
   */
  private Stream<KeyPairPem> candidates(CertificateHolder holder, Optional<KeyPairPem> offered) {
    Stream<CertificateHolder> others =
        holders.stream().filter(other -> holder.isMember() && other.isMember());
    return Stream.concat(
        offered.stream(), Stream.concat(Stream.of(holder), others).map(this::pair));
  }

  private boolean works(CertificateHolder holder, KeyPairPem pair, Bundle cas) {
    return holder.rejection(pair.certificate(), cas, now).isEmpty();
  }

  private static Bundle cas(Secret secret) {
    return Bundle.parse(Secrets.value(secret, Secrets.AUTHORITY));
  }
}
