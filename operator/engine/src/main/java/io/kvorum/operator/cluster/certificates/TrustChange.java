package io.kvorum.operator.cluster.certificates;

import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.observe.TrustProgress;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides how far one plane moves towards its source's certificates in one reconcile.
 *
 * <ol>
 *   <li>{@code TRUST_BOTH}: the source's CAs are added to the trusted ones. They count as
 *       distributed when all members and Secrets have them and the overlap has passed.
 *   <li>{@code REISSUE_LEAVES}: each holder gets the source's certificate, because a distributed CA
 *       now verifies it.
 *   <li>{@code DROP_OLD}: when everybody presents the source's certificate and the overlap has
 *       passed again, all other CAs are removed.
 * </ol>
 *
 * <p>The step follows from comparing the source with the {@link TrustState}, which records no
 * target. A revert or a further change is therefore handled like any other. The caller stores the
 * state before it writes anything else, so a crash at any point is harmless.
 */
final class TrustChange {
  /** An immutable Secret, or that of a rejected KvorumUser, must not block a change forever. */
  private static final Duration STALE_SECRET_WAIT = Duration.ofHours(1);

  /**
   * What the spec asks for.
   *
   * @param authority the operator's CA, if it issues any certificate of this plane
   */
  record Source(Map<CertificateHolder, CertificateOffer> offers, Optional<Authority> authority) {
    Bundle cas() {
      return Stream.concat(
              all(CertificateOffer.Ready.class).map(CertificateOffer.Ready::cas),
              authority.map(Authority::wanted).stream())
          .reduce(Bundle.EMPTY, Bundle::plus);
    }

    Optional<KeyPairPem> pair(CertificateHolder holder) {
      return offers.get(holder) instanceof CertificateOffer.Ready ready
          ? Optional.of(ready.pair())
          : Optional.empty();
    }

    private <T> Stream<T> all(Class<T> type) {
      return offers.values().stream().filter(type::isInstance).map(type::cast);
    }
  }

  /** Everybody who presents or verifies a certificate of the plane. */
  record Parties(MountedCertificates mounted, LoadedCertificates members, ServedClients clients) {}

  record Result(TrustState state, TrustProgress progress) {}

  private final KvorumCluster cluster;
  private final SecretStore store;
  private final Source source;
  private final MountedCertificates mounted;
  private final LoadedCertificates members;
  private final ServedClients clients;
  private final Instant now;
  private final TlsSpec.Plane tls;
  private final boolean clientPlane;
  private final boolean required;
  private final boolean wasHeld;

  private Phase phase;
  private Bundle trusted;
  private Bundle distributed;
  private TrustState.Timer overlap;
  private TrustState.Timer clientAuth;
  private String waitingFor = "";

  TrustChange(
      KvorumCluster cluster,
      SecretStore store,
      TrustState before,
      Source source,
      Parties parties,
      Instant now) {
    this.cluster = cluster;
    this.store = store;
    this.source = source;
    this.mounted = parties.mounted();
    this.members = parties.members();
    this.clients = parties.clients();
    this.now = now;
    this.tls = MemberPod.of(cluster.getSpec().tls(), members.plane());
    this.clientPlane = members.plane() == Plane.CLIENT;
    this.required = clientPlane && tls.clientAuth() == TlsSpec.ClientAuth.REQUIRED;
    this.wasHeld = before.heldClientAuth().equals(tls.clientAuth().name());
    this.phase = before.phase();
    this.trusted = before.trusted();
    this.distributed = before.distributed();
    this.overlap = before.overlap();
    this.clientAuth = before.clientAuth();
  }

  Result decide() {
    Bundle offered = source.cas();
    Bundle wanted = offered.plus(casOfUnknownClients());
    trusted = trusted.plus(wanted);
    // Waiting protects nobody if no certificate works.
    if (!distributed.containsAll(wanted) && !mounted.workWith(distributed)) {
      distributed = distributed.plus(wanted);
    }
    boolean rotating = source.authority().filter(ca -> ca.phase() != Phase.STABLE).isPresent();
    if (!distributed.containsAll(wanted)) {
      distribute(wanted);
    } else if (offered.isEmpty()
        || source.all(CertificateOffer.Ready.class).count() < source.offers().size()) {
      overlap = TrustState.Timer.STOPPED;
      waitingFor =
          source
              .all(CertificateOffer.Pending.class)
              .map(CertificateOffer.Pending::waitingFor)
              .findFirst()
              .orElse("");
    } else if (!wanted.containsAll(trusted)) {
      retire(wanted);
    } else if (phase != Phase.STABLE || rotating) {
      finish(rotating);
    }
    String hold = clientPlane ? restartHold() : "";
    return new Result(
        new TrustState(
            phase,
            trusted,
            distributed,
            overlap,
            clientAuth,
            hold.isEmpty() ? "" : tls.clientAuth().name(),
            tls.mode() == TlsSpec.Mode.CERT_MANAGER,
            clientPlane && source.authority().isPresent()),
        new TrustProgress(
            waitingFor.isEmpty()
                ? ""
                : "tls." + members.plane().text() + " waits for " + waitingFor,
            problem(),
            hold,
            retained(offered, wanted)));
  }

  private void distribute(Bundle wanted) {
    phase = Phase.TRUST_BOTH;
    Optional<String> missing =
        mounted
            .firstWithoutCas(wanted)
            .or(() -> members.firstWithout(member -> members.trusts(member, wanted)))
            .or(() ->
                clientPlane && !Bundle.parse(store.publishedCas(cluster)).containsAll(wanted)
                    ? Optional.of("the ConfigMap " + Names.trust(cluster.getMetadata().getName()))
                    : Optional.empty());
    if (isOver(
        wanted,
        missing.map(who -> who + " to get the new CA"),
        clientPlane ? clients.firstWithoutCas(wanted) : Optional.empty())) {
      distributed = distributed.plus(wanted);
      phase = Phase.REISSUE_LEAVES;
    }
  }

  private void retire(Bundle wanted) {
    phase = Phase.REISSUE_LEAVES;
    Optional<String> missing = withOldCertificate().map(who -> who + " to get its new certificate");
    if (clientPlane && !required && members.answers().stream().anyMatch(members::verifies)) {
      missing =
          members
              .firstWithout(member -> !members.verifies(member))
              .map(who -> who + " to restart with the new clientAuth");
    }
    boolean issued = required && source.authority().isPresent();
    if (isOver(
        wanted,
        missing,
        issued ? clients.firstWithoutCertificate(wanted, true, now) : Optional.empty())) {
      trusted = wanted;
      distributed = wanted;
      phase = Phase.DROP_OLD;
    }
  }

  private void finish(boolean rotating) {
    overlap = TrustState.Timer.STOPPED;
    waitingFor =
        withOldCertificate()
            .map(who -> who + " to get its new certificate")
            .or(() ->
                members
                    .firstWithout(member -> members.trustsOnly(member, trusted))
                    .map(who -> who + " to drop the old CA"))
            .orElse("");
    if (rotating) {
      phase = Phase.REISSUE_LEAVES;
    } else if (waitingFor.isEmpty()) {
      phase = Phase.STABLE;
    }
  }

  private Optional<String> withOldCertificate() {
    Map<String, String> certificates = new HashMap<>();
    for (CertificateHolder holder : mounted.holders()) {
      if (!source.pair(holder).orElseThrow().equals(mounted.pair(holder))) {
        return Optional.of("the Secret " + holder.secret());
      }
      certificates.put(holder.member(), mounted.pair(holder).certificate());
    }
    return members.firstWithout(
        member -> members.presents(member, certificates.getOrDefault(member.member(), "")));
  }

  /**
   * The overlap starts when the files were seen in place, so an operator's downtime cannot use it
   * up.
   */
  private boolean isOver(Bundle wanted, Optional<String> missing, Optional<String> staleSecret) {
    String subject = phase + " " + Digest.sha256(wanted.fingerprints().toString());
    overlap =
        overlap.follow(
            staleSecret.isPresent() ? subject + " stale" : subject, missing.isEmpty(), now);
    Instant limit = overlap.since().plus(STALE_SECRET_WAIT);
    Optional<String> update =
        staleSecret
            .filter(_ -> now.isBefore(limit))
            .map(who -> who + " to be updated, at most until " + Api.time(limit));
    waitingFor =
        cluster.getSpec().paused()
            ? "the cluster to be resumed"
            : missing.or(() -> update).or(() -> remaining(overlap)).orElse("");
    if (waitingFor.isEmpty()) {
      overlap = TrustState.Timer.STOPPED;
    }
    return waitingFor.isEmpty();
  }

  private Optional<String> remaining(TrustState.Timer timer) {
    if (!clientPlane) {
      return Optional.empty();
    }
    if (overlapText().isPresent() && configuredOverlap().isEmpty()) {
      return Optional.of(
          ClusterKeys.CA_OVERLAP.codec().type() + " in the annotation " + ClusterKeys.CA_OVERLAP);
    }
    Instant end = timer.since().plus(configuredOverlap().orElse(store.propagationTime()));
    return now.isBefore(end)
        ? Optional.of("clients to load their files, until " + Api.time(end))
        : Optional.empty();
  }

  private Optional<String> overlapText() {
    return Optional.ofNullable(cluster.getSpec().tls().caOverlap())
        .or(() -> ClusterKeys.CA_OVERLAP.find(cluster));
  }

  private Optional<Duration> configuredOverlap() {
    return overlapText().flatMap(ClusterKeys.CA_OVERLAP::decode);
  }

  /**
   * cert-manager renews a CA unattended, and applications keep their certificates from the old one.
   */
  private Bundle casOfUnknownClients() {
    return required && tls.mode() == TlsSpec.Mode.CERT_MANAGER && configuredOverlap().isEmpty()
        ? distributed.filter(ca -> ca.getNotAfter().toInstant().isAfter(now))
        : Bundle.EMPTY;
  }

  private String retained(Bundle offered, Bundle wanted) {
    if (!offered.containsAll(wanted)) {
      return "a former CA stays trusted until it expires, because clients may have certificates"
          + " from it; to drop it earlier, set spec.tls.caOverlap";
    }
    return source.authority().isPresent() && tls.mode() != TlsSpec.Mode.MANAGED
        ? "the operator's CA stays trusted, because it issues the client certificates of agents and"
            + " KvorumUsers"
        : "";
  }

  private String problem() {
    return source
        .all(CertificateOffer.Unusable.class)
        .map(CertificateOffer.Unusable::problem)
        .findFirst()
        .orElse("");
  }

  /** Returns why the members must not yet restart with another clientAuth; empty if they may. */
  private String restartHold() {
    // While all pods are being re-created, only the stored state knows of the change.
    boolean changing =
        members.answers().isEmpty()
            ? wasHeld
            : members.answers().stream().anyMatch(member -> members.verifies(member) != required);
    if (!changing) {
      clientAuth = members.silent().isEmpty() ? TrustState.Timer.STOPPED : clientAuth;
      return "";
    }
    if (!required) {
      clientAuth = TrustState.Timer.STOPPED;
      return clients
          .firstWithoutPassword()
          .map(who ->
              "the KvorumUser of "
                  + who
                  + " authenticates with its certificate; delete it, or set clientAuth back to"
                  + " Required")
          .orElse("");
    }
    CertificateHolder operator = mounted.holders().getLast();
    Optional<String> missing =
        operator
            .rejection(mounted.pair(operator).certificate(), distributed, now)
            .map(why -> "the members would reject the operator's certificate: " + why)
            .or(() ->
                clients
                    .firstWithoutCertificate(distributed, source.authority().isPresent(), now)
                    .map(who ->
                        who
                            + " has no client certificate yet, which the operator issues"
                            + " with tls.client.mode Managed"));
    clientAuth = clientAuth.follow("Required", missing.isEmpty(), now);
    return missing
        .or(() ->
            store
                .agentWithoutCertificate(cluster)
                .map(pod ->
                    "the agent in the pod "
                        + pod
                        + " presents no client certificate; restart its workload"))
        .or(() ->
            remaining(clientAuth).filter(_ -> clients.exist()).map(what -> "waiting for " + what))
        .orElse("");
  }
}
