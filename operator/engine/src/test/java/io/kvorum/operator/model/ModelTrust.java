package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.cluster.certificates.CertificateKeeper;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.certificates.Pem;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Models who presents and who trusts which certificate, around the real {@link CertificateKeeper}.
 * Each kubelet delivers a changed Secret after its own delay. The test fails as soon as a new
 * connection to a member would fail for another member, the operator, a Job, a KvorumUser or a
 * client that mounts the ConfigMap.
 */
final class ModelTrust {
  static final Defaults DEFAULTS = new Defaults("kvorum/kvorum", "cluster.local");
  private static final int KUBELET_DELAY_SECONDS_MAX = 90;

  private record TlsFiles(String certificate, String cas) {}

  private record Member(String uid, boolean demandsCertificates, Mount client, Mount peer) {}

  private final class Mount {
    final String secret;
    TlsFiles files;
    Instant due = Instant.EPOCH;

    Mount(String secret) {
      this.secret = secret;
      this.files = stored();
    }

    private TlsFiles stored() {
      if (secret.equals(Names.trust("c"))) {
        return new TlsFiles("", api.published);
      }
      Secret found = api.secrets.get(secret);
      return found == null
          ? files
          : new TlsFiles(
              Secrets.value(found, Secrets.CERTIFICATE), Secrets.value(found, Secrets.AUTHORITY));
    }

    void sync() {
      if (!world.now.isBefore(due)) {
        files = stored();
        due = world.now.plusSeconds(world.random.nextInt(KUBELET_DELAY_SECONDS_MAX + 1));
      }
    }
  }

  final ModelSecrets api;
  CertificateKeeper keeper;

  /** Whether the operator maintains the Secret of a KvorumUser. */
  boolean servesUser;

  private final ModelWorld world;
  private final Map<String, Member> members = new TreeMap<>();
  private final Map<String, Mount> clients = new TreeMap<>();
  private final Map<TlsFiles, Boolean> verified = new HashMap<>();
  private final Map<String, Boolean> forClients = new HashMap<>();

  ModelTrust(ModelWorld world) {
    this.world = world;
    this.api = new ModelSecrets(world);
    restartOperator();
  }

  void restartOperator() {
    keeper = new CertificateKeeper(api, api.issuer, DEFAULTS, world::now);
  }

  /** The kubelets' timers do not follow a jump of the operator's clock. */
  void syncMounts() {
    members.values().forEach(member -> member.client.due = member.peer.due = Instant.EPOCH);
    clients.values().forEach(client -> client.due = Instant.EPOCH);
  }

  void connectClient(String secret) {
    clients.put(secret, new Mount(secret));
  }

  void disconnectClient(String secret) {
    clients.remove(secret);
  }

  boolean hasFiles(String member) {
    return members.containsKey(member)
        && members.get(member).uid.equals(world.pods.get(member).uid);
  }

  void apply(Observation seen) {
    keeper.read(world.cluster);
    // If its own Secret was deleted, the operator has no certificate until it has written a new
    // one.
    if (api.secrets.containsKey(Names.operatorCertificate("c"))) {
      checkOperator();
    }
    keeper.apply(world.cluster, seen.members(), seen.pods(), seen.store());
    checkOperator();
    // Users have their own reconciler, which can fall behind.
    if (servesUser && world.random.nextInt(3) == 0) {
      writeUser();
    }
  }

  void writeUser() {
    KeyPairPem pair =
        Optional.ofNullable(api.secrets.get(ModelSecrets.USER))
            .map(Secrets::pair)
            .orElse(new KeyPairPem("", ""));
    if (keeper.issuesForClients(world.cluster) && (required() || !pair.certificate().isEmpty())) {
      pair = keeper.clientCertificate(world.cluster, pair, new Leaf("user", List.of(), List.of()));
    }
    api.put(
        ModelSecrets.USER,
        pair,
        keeper.access(world.cluster).tls().orElseThrow().trusted(),
        Map.of());
  }

  boolean required() {
    return world.cluster.getSpec().tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED;
  }

  void tick() {
    api.tick();
    members.keySet().removeIf(name -> !world.pods.containsKey(name) || !hasFiles(name));
    world.pods.forEach((name, pod) -> {
      Mount client = new Mount(Names.certificate(name, Plane.CLIENT));
      Mount peer = new Mount(Names.certificate(name, Plane.PEER));
      if (client.files != null && peer.files != null) {
        members.putIfAbsent(name, new Member(pod.uid, pod.demandsCertificates, client, peer));
      }
    });
    members.values().forEach(member -> List.of(member.client, member.peer).forEach(Mount::sync));
    clients.values().forEach(Mount::sync);
    clients.forEach((name, client) -> checkClient(name, client.files));
    members.forEach((name, member) ->
        members.forEach((other, peer) ->
            accepts(name, member.peer.files, "its peer " + other, peer.peer.files)));
  }

  private void checkOperator() {
    StoreAccess.Tls tls = keeper.access(world.cluster).tls().orElseThrow();
    if (!clients.isEmpty()) {
      checkClient("the operator", new TlsFiles(tls.certificate(), tls.trusted()));
    }
  }

  private void checkClient(String client, TlsFiles files) {
    members.forEach((name, member) -> {
      accepts(client, files, name, member.client.files);
      if (member.demandsCertificates && !client.equals(Names.trust("c"))) {
        accepts(name, member.client.files, client, files);
        assertThat(forClients.computeIfAbsent(files.certificate, ServerCertificates::allowsClients))
            .as("%s accepts the key usage of %s at %s", name, client, world.now)
            .isTrue();
      }
    });
  }

  private void accepts(String verifier, TlsFiles own, String presenter, TlsFiles presented) {
    assertThat(signedBy(presented.certificate, own.cas))
        .as("%s trusts the certificate of %s at %s", verifier, presenter, world.now)
        .isTrue();
  }

  private boolean signedBy(String certificate, String cas) {
    return !certificate.isEmpty()
        && verified.computeIfAbsent(
            new TlsFiles(certificate, cas),
            _ -> Pem.certificates(cas).stream().anyMatch(ca -> signs(ca, certificate)));
  }

  private static boolean signs(X509Certificate ca, String certificate) {
    try {
      Pem.certificates(certificate).getFirst().verify(ca.getPublicKey());
      return true;
    } catch (GeneralSecurityException otherKey) {
      return false;
    }
  }

  /** Whether all members present a certificate of this CA. */
  boolean present(Plane plane, String ca) {
    return members.values().stream()
        .allMatch(member ->
            signedBy((plane == Plane.CLIENT ? member.client : member.peer).files.certificate, ca));
  }

  /** Returns what the member reports in Describe. */
  Set<String> fingerprints(String name) {
    Member member = members.get(name);
    Set<String> reported = new HashSet<>();
    Map.of(
            "CLIENT:",
            member.client.files.certificate,
            "CLIENT_CA:",
            member.demandsCertificates ? member.client.files.cas : "",
            "PEER:",
            member.peer.files.certificate,
            "PEER_CA:",
            member.peer.files.cas)
        .forEach((role, pem) ->
            Bundle.parse(pem).fingerprints().forEach(one -> reported.add(role + one)));
    return reported;
  }
}
