package io.kvorum.operator.cluster.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.store.StoreState;
import java.security.SecureRandom;
import java.security.cert.CertificateParsingException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Extra names and load balancer addresses in the members' certificates. */
class CertificateKeeperTest {
  private final Map<String, Secret> secrets = new HashMap<>();
  private final Map<String, GenericKubernetesResource> orders = new HashMap<>();
  private final KvorumMember member = Examples.member("Voter");
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private List<String> addresses = List.of();

  private final CertificateKeeper keeper =
      new CertificateKeeper(
          new SecretStore() {
            @Override
            public Map<String, Secret> read(KvorumCluster cluster, Set<String> named) {
              return Map.copyOf(secrets);
            }

            @Override
            public void apply(HasMetadata wanted) {
              if (wanted instanceof Secret secret) {
                secrets.put(secret.getMetadata().getName(), secret);
              } else if (wanted instanceof GenericKubernetesResource order) {
                orders.put(order.getMetadata().getName(), order);
              }
            }

            @Override
            public String publishedCas(KvorumCluster cluster) {
              return "";
            }

            @Override
            public List<String> loadBalancerAddresses(KvorumCluster cluster) {
              return addresses;
            }
          },
          new Issuer(new SecureRandom()),
          Examples.DEFAULTS,
          () -> now);

  private KvorumCluster apply(String client) {
    KvorumCluster cluster = Examples.cluster("  tls: {client: " + client + "}");
    keeper.read(cluster);
    keeper.apply(cluster, List.of(member), List.of(), StoreState.UNKNOWN);
    return cluster;
  }

  private String certificate(Plane plane) {
    return Names.certificate(member.getSpec().memberName(), plane);
  }

  /** Returns each name after its type, which is 2 for a DNS name and 7 for an IP address. */
  private List<String> names() throws CertificateParsingException {
    return Secrets.pair(secrets.get(certificate(Plane.CLIENT)))
        .parsed()
        .getSubjectAlternativeNames()
        .stream()
        .map(name -> name.get(0) + " " + name.get(1))
        .toList();
  }

  @Test
  void managedCertificatesFollowTheNamesWithoutARestart() throws Exception {
    String hash = TemplateHash.of(apply("{mode: Managed}"), Examples.DEFAULTS);
    Secret peer = secrets.get(certificate(Plane.PEER));
    String extra = "{extraNames: ['*.example.com', '2001:DB8::7', '1:2:3:4:5::1:2:3:4:5']}";

    assertThat(TemplateHash.of(apply(extra), Examples.DEFAULTS)).isEqualTo(hash);
    assertThat(names()).contains("2 *.example.com", "7 2001:db8:0:0:0:0:0:7");

    addresses = List.of("203.0.113.7");
    apply(extra);
    assertThat(names()).contains("7 203.0.113.7");

    Map<String, Secret> before = Map.copyOf(secrets);
    apply(extra);
    assertThat(secrets).as("nothing is issued while the names stay").isEqualTo(before);

    apply("{mode: Managed}");
    assertThat(names()).doesNotContain("2 *.example.com").contains("7 203.0.113.7");
    assertThat(secrets.get(certificate(Plane.PEER))).isEqualTo(peer);
  }

  @Test
  void expiredCertificatesAreReplacedWithoutWaitingForMembersThatCannotRespond() {
    apply("{mode: Managed}");
    now = now.plus(Authority.VALIDITY).plusSeconds(1);
    KvorumCluster cluster = apply("{mode: Managed}");
    assertThat(Secrets.pair(secrets.get(certificate(Plane.PEER))).notAfter()).isAfter(now);
    assertThat(keeper.facts(cluster, List.of(member)).phase())
        .isEqualTo(Authority.Phase.REISSUE_LEAVES);
  }

  @Test
  void certManagerIsAskedForTheNames() {
    addresses = List.of("203.0.113.7", "lb.example.net");
    apply("{mode: CertManager, issuerRef: {name: own}, extraNames: [etcd.example.com]}");

    GenericKubernetesResource order = orders.get(certificate(Plane.CLIENT));
    assertThat(order.<List<String>>get("spec", "dnsNames"))
        .contains("etcd.example.com", "lb.example.net");
    assertThat(order.<List<String>>get("spec", "ipAddresses")).contains("203.0.113.7");
  }

  @Test
  void theAcceptedRootPasswordOutlivesItsSecretAndIsTriedAfterTheWantedOne() {
    KvorumCluster cluster = Examples.cluster("  auth: {enabled: true}");
    RootCredentials root = keeper.rootPassword();
    assertThat(keeper.missing(cluster)).isEmpty();
    root.createIfManaged(cluster, "old");
    root.saveProven(cluster, "old");
    assertThat(root.unproven(cluster)).isEmpty();

    secrets.clear();
    keeper.read(cluster);
    keeper.apply(cluster, List.of(member), List.of(), StoreState.UNKNOWN);
    root.createIfManaged(cluster, "new");
    assertThat(secrets).containsKey(Names.operatorLogin("kv"));
    assertThat(root.unproven(cluster)).contains("new");
    assertThat(root.logins(cluster).map(it -> it.password())).containsExactly("new", "old");
  }

  @Test
  void aStandbyNamesARootPasswordAndACaThatAreNotTheSources() {
    KvorumCluster cluster =
        Examples.cluster(
            "  auth: {enabled: true}\n"
                + "  standby: {endpoints: ['https://etcd:2379'], caSecretRef: ca,"
                + " passwordSecretRef: source}");
    keeper.apply(cluster, List.of(member), List.of(), StoreState.UNKNOWN);
    assertThat(keeper.missing(cluster)).containsExactlyInAnyOrder("ca", "source");
    secrets.put("source", Secrets.credentials(cluster, "theirs"));
    secrets.put("ca", secrets.get(certificate(Plane.PEER)));
    keeper.read(cluster);
    keeper.rootPassword().createIfManaged(cluster, "ours");
    assertThat(keeper.standby().differencesFromSource(cluster, true))
        .satisfiesExactly(
            root -> assertThat(root).contains("kv-root"),
            ca -> assertThat(ca).contains("the source's CA"));

    secrets.put("ca", secrets.get(certificate(Plane.CLIENT)));
    keeper.read(cluster);
    keeper
        .rootPassword()
        .createIfManaged(cluster, keeper.standby().rootPassword(cluster).orElseThrow());
    assertThat(keeper.standby().differencesFromSource(cluster, true)).isEmpty();
  }
}
