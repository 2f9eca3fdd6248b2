package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.kvorum.client.x509.CertificateChains.Purpose;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.observe.TrustProgress;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.runtime.RefusedException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Reads the source of one plane's certificates, and writes what {@link TrustChange} decides. Not
 * thread-safe.
 */
final class PlaneCertificates {
  private final Plane plane;
  private final ClusterSecrets secrets;
  private final Issuer issuer;
  private final Defaults defaults;
  private final CertManagerOrders orders;

  PlaneCertificates(Plane plane, ClusterSecrets secrets, Issuer issuer, Defaults defaults) {
    this.plane = plane;
    this.secrets = secrets;
    this.issuer = issuer;
    this.defaults = defaults;
    this.orders = new CertManagerOrders(secrets);
  }

  /** Runs one reconcile. */
  TrustProgress apply(
      KvorumCluster cluster, List<KvorumMember> members, LoadedCertificates loaded, Instant now) {
    TlsSpec.Plane tls = tls(cluster);
    List<CertificateHolder> holders = holders(cluster, members);
    Optional<TrustState> stored = state(cluster);
    MountedCertificates mounted = new MountedCertificates(secrets, cluster, holders, now);
    TrustState before = stored.orElseGet(mounted::initialState);
    var parties =
        new TrustChange.Parties(mounted, loaded, new ServedClients(secrets.store(), cluster));
    if (tls.mode() == TlsSpec.Mode.CERT_MANAGER) {
      RefusedException.tolerate(() -> orders.followCa(cluster, tls, holders, now));
    } else if (before.ordered()) {
      orders.cancel(cluster, holders);
    }
    Optional<Authority> authority =
        tls.mode() == TlsSpec.Mode.MANAGED || clientsNeedAuthority(cluster, before, parties)
            ? Optional.of(maintainAuthority(cluster, before, now))
            : Optional.empty();
    Map<CertificateHolder, CertificateOffer> offers = new LinkedHashMap<>();
    holders.forEach(
        holder -> offers.put(holder, offer(cluster, holder, mounted.pair(holder), authority, now)));
    if (tls.mode() == TlsSpec.Mode.SECRET) {
      // All holders share this certificate, so nobody gets it unless it suits everybody.
      offers.values().stream()
          .filter(CertificateOffer.Unusable.class::isInstance)
          .findFirst()
          .ifPresent(unusable -> offers.replaceAll((_, _) -> unusable));
    }
    var source = new TrustChange.Source(offers, authority);

    TrustChange.Result result =
        new TrustChange(cluster, secrets.store(), before, source, parties, now).decide();

    TrustState state = result.state();
    state.write(secrets, cluster, plane);
    if (tls.mode() == TlsSpec.Mode.CERT_MANAGER) {
      orders.order(cluster, tls, holders);
    }
    holders.forEach(holder ->
        RefusedException.tolerate(() ->
            mounted.write(
                holder,
                source.pair(holder).filter(pair -> !locksOut(holder, pair, parties, state, now)),
                state)));
    if (plane == Plane.CLIENT && !state.trusted().isEmpty()) {
      ConfigMap published = Secrets.trust(cluster, state.trusted().pem());
      published.getMetadata().setOwnerReferences(List.of(Owners.controlledBy(cluster)));
      RefusedException.tolerate(() -> secrets.store().apply(published));
    }
    return result.progress();
  }

  /**
   * Without mTLS, the source may have a certificate for servers only. A member demands a client
   * certificate until it restarts, so the operator and its Jobs keep theirs that long.
   */
  private static boolean locksOut(
      CertificateHolder holder,
      KeyPairPem offered,
      TrustChange.Parties parties,
      TrustState state,
      Instant now) {
    Predicate<KeyPairPem> accepted =
        pair ->
            CertificateHolder.rejection(pair.certificate(), state.trusted(), Purpose.CLIENT, now)
                .isEmpty();
    KeyPairPem present = parties.mounted().pair(holder);
    return !holder.isMember()
        && !offered.equals(present)
        && parties.members().anyMayVerify()
        && !accepted.test(offered)
        && accepted.test(present);
  }

  private CertificateOffer offer(
      KvorumCluster cluster,
      CertificateHolder holder,
      KeyPairPem present,
      Optional<Authority> authority,
      Instant now) {
    return switch (tls(cluster).mode()) {
      case MANAGED ->
          new CertificateOffer.Ready(
              renewed(authority.orElseThrow(), present, holder.leaf(), now),
              authority.orElseThrow().wanted());
      case CERT_MANAGER -> orders.offer(tls(cluster), holder, present, now);
      case SECRET -> given(cluster, holder, present, now);
      case DISABLED -> throw new IllegalStateException("a plane without TLS has no certificates");
    };
  }

  private CertificateOffer given(
      KvorumCluster cluster, CertificateHolder holder, KeyPairPem present, Instant now) {
    String name = tls(cluster).secretRef();
    CertificateOffer offer =
        secrets
            .find(name)
            .map(secret -> CertificateOffer.of(secret, holder, present, now))
            .orElseGet(() -> CertificateOffer.unusable(name, "it does not exist"));
    String service =
        Names.clientService(cluster.getMetadata().getName())
            + "."
            + cluster.getMetadata().getNamespace()
            + ".svc";
    boolean losesService =
        plane == Plane.CLIENT
            && offer instanceof CertificateOffer.Ready ready
            && CertificateHolder.covers(present.certificate(), service)
            && !CertificateHolder.covers(ready.pair().certificate(), service);
    return losesService
        ? CertificateOffer.unusable(name, "its SANs do not cover " + service)
        : offer;
  }

  /** With mTLS, agents and KvorumUsers have no other issuer after the mode has left Managed. */
  private boolean clientsNeedAuthority(
      KvorumCluster cluster, TrustState before, TrustChange.Parties parties) {
    return plane == Plane.CLIENT
        && before.issuesForClients()
        && storedAuthority(cluster)
            .filter(ca -> before.trusted().containsAll(Bundle.parse(ca.signer().certificate())))
            .isPresent()
        && (tls(cluster).clientAuth() == TlsSpec.ClientAuth.REQUIRED
            || parties.members().anyMayVerify())
        && parties.clients().exist();
  }

  /** Creates the CA if necessary, and lets its successor sign once everybody trusts that. */
  private Authority maintainAuthority(KvorumCluster cluster, TrustState state, Instant now) {
    String name = authorityName(cluster, now);
    Authority authority =
        storedAuthority(cluster)
            .filter(ca -> ca.signer().notAfter().isAfter(now))
            .orElseGet(() -> Authority.create(issuer, name, now));
    Phase next =
        switch (authority.phase()) {
          case TRUST_BOTH ->
              state.distributed().containsAll(authority.wanted())
                  ? Phase.REISSUE_LEAVES
                  : Phase.TRUST_BOTH;
          // The trust state tracks the rest of the rotation.
          case REISSUE_LEAVES ->
              state.phase() == Phase.STABLE ? Phase.REISSUE_LEAVES : Phase.STABLE;
          case DROP_OLD, STABLE -> hasLostRootsSecret(cluster) ? Phase.TRUST_BOTH : Phase.STABLE;
        };
    return write(cluster, authority.to(next, issuer, name, now));
  }

  /**
   * Whether somebody has deleted the operator's certificate, which logs in as root. Only a new CA
   * ends its access.
   */
  private boolean hasLostRootsSecret(KvorumCluster cluster) {
    return plane == Plane.CLIENT
        && tls(cluster).mode() == TlsSpec.Mode.MANAGED
        && tls(cluster).clientAuth() == TlsSpec.ClientAuth.REQUIRED
        && cluster.getSpec().wantsAuth()
        && !cluster.known().clusterID().isEmpty()
        && !cluster.isMarkedForDeletion()
        && state(cluster).isPresent()
        && secrets.find(Names.operatorCertificate(cluster.getMetadata().getName())).isEmpty();
  }

  private Authority write(KvorumCluster cluster, Authority authority) {
    secrets.write(Secrets.authority(cluster, plane, authority), Owners.controlledBy(cluster));
    return authority;
  }

  /**
   * Starts to replace the operator's CA (TRUST_BOTH), or only the certificates (REISSUE_LEAVES).
   */
  void rotate(KvorumCluster cluster, List<KvorumMember> members, Phase first, Instant now) {
    authority(cluster)
        .filter(ca -> ca.phase() == Phase.STABLE)
        .ifPresent(ca -> write(cluster, ca.to(first, issuer, authorityName(cluster, now), now)));
    if (tls(cluster).mode() == TlsSpec.Mode.CERT_MANAGER) {
      state(cluster)
          .ifPresent(state -> state.in(Phase.REISSUE_LEAVES).write(secrets, cluster, plane));
      orders.reissue(holders(cluster, members));
    }
  }

  /** Returns a client's certificate. It changes its CA only when all members trust the new one. */
  KeyPairPem clientCertificate(
      KvorumCluster cluster, KeyPairPem present, Leaf wanted, Instant now) {
    Authority authority = authority(cluster).orElseThrow();
    Bundle distributed = state(cluster).map(TrustState::distributed).orElse(Bundle.EMPTY);
    boolean tooEarly =
        !distributed.containsAll(Bundle.parse(authority.signer().certificate()))
            && CertificateHolder.rejection(present.certificate(), distributed, Purpose.CLIENT, now)
                .isEmpty()
            && present.parsed().getSubjectX500Principal().getName().equals(wanted.subject());
    return tooEarly ? present : renewed(authority, present, wanted, now);
  }

  private KeyPairPem renewed(Authority authority, KeyPairPem present, Leaf wanted, Instant now) {
    return authority.keeps(present, wanted, now)
        ? present
        : issuer.leaf(authority.signer(), wanted, now, Authority.LEAF_VALIDITY);
  }

  Optional<TrustState> state(KvorumCluster cluster) {
    return TrustState.read(secrets, cluster, plane);
  }

  /** Returns the operator's CA, if it is in use. */
  Optional<Authority> authority(KvorumCluster cluster) {
    return storedAuthority(cluster)
        .filter(_ ->
            tls(cluster).mode() == TlsSpec.Mode.MANAGED
                || state(cluster).filter(TrustState::issuesForClients).isPresent());
  }

  private Optional<Authority> storedAuthority(KvorumCluster cluster) {
    return secrets
        .find(Names.authority(cluster.getMetadata().getName(), plane))
        .map(Secrets::authority);
  }

  /**
   * Each CA gets its own name, because some clients distinguish CAs only by that. At most 63
   * characters.
   */
  private String authorityName(KvorumCluster cluster, Instant now) {
    return "kvorum "
        + plane.text()
        + " "
        + cluster.getMetadata().getName()
        + " "
        + Long.toHexString(now.getEpochSecond());
  }

  private List<CertificateHolder> holders(KvorumCluster cluster, List<KvorumMember> members) {
    List<String> extraNames = new ArrayList<>();
    if (plane == Plane.CLIENT) {
      extraNames.addAll(tls(cluster).extraNames());
      extraNames.addAll(secrets.store().loadBalancerAddresses(cluster));
    }
    return CertificateHolder.all(cluster, members, plane, extraNames, defaults);
  }

  private TlsSpec.Plane tls(KvorumCluster cluster) {
    return MemberPod.of(cluster.getSpec().tls(), plane);
  }
}
