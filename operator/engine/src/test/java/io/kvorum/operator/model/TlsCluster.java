package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.certificates.CertificateKeeper;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * A simulated cluster with {@link ModelTrust}, whose operator crashes after one in ten writes of a
 * Secret.
 */
final class TlsCluster {
  private static final int PASS_SECONDS = 30;
  private static final int PASSES_MAX = 200;

  final History history;
  final ModelWorld world;
  final ModelTrust trust;
  final ModelSecrets api;

  /** Starts three members. {@code tls} is the YAML of spec.tls. */
  TlsCluster(long seed, String tls) {
    history = new History(seed, 3);
    world = history.world;
    world.cluster.getMetadata().setNamespace("ns");
    trust = new ModelTrust(world);
    api = trust.api;
    world.trust = Optional.of(trust);
    world.templateIsTls = true;
    history.spec("healing", Map.of());
    history.spec("update", Map.of());
    List.of("a", "b", "client-a", "client-b", "peer-a", "peer-b")
        .forEach(name -> api.give(name, name));
    change(tls);
    settle();
    trust.connectClient(Names.trust("c"));
    trust.connectClient(Names.operatorCertificate("c"));
    api.afterWrite =
        () -> {
          if (world.random.nextInt(10) == 0) {
            trust.restartOperator();
            throw new History.Crash("a write of a Secret");
          }
        };
  }

  /** Returns a spec.tls with the same source on both planes. */
  static String both(String source, String clientAuth) {
    return "{client: {%s, clientAuth: %s}, peer: {%s}}".formatted(source, clientAuth, source);
  }

  /** Adds a KvorumUser, unless it would need a certificate that the operator does not issue. */
  TlsCluster withUser() {
    if (!trust.required() || trust.keeper.issuesForClients(world.cluster)) {
      trust.servesUser = true;
      trust.writeUser();
      trust.connectClient(ModelSecrets.USER);
    }
    return this;
  }

  TlsCluster withOverlap(String duration) {
    world.cluster.getMetadata().setAnnotations(Map.of(ClusterKeys.CA_OVERLAP.name(), duration));
    return this;
  }

  void change(String tls) {
    history.note("tls " + tls);
    history.spec("tls", Serialization.unmarshal("---\n" + tls, TlsSpec.class));
    world.template = TemplateHash.of(world.cluster, ModelTrust.DEFAULTS);
  }

  void passes(int count) {
    for (int i = 0; i < count; i++) {
      history.pass(PASS_SECONDS);
    }
  }

  /** Runs until a reconcile has written its status and the condition holds. */
  void until(BooleanSupplier reached) {
    for (int i = 0; i < PASSES_MAX; i++) {
      CertificateKeeper before = trust.keeper;
      passes(1);
      if (before.equals(trust.keeper) && reached.getAsBoolean()) {
        return;
      }
    }
    throw new AssertionError(
        "no progress: " + condition("CertificatesValid") + "\n" + history.tail(20));
  }

  /**
   * Runs until the members use the source in the spec, and then checks that its CA is the only one.
   */
  void settle() {
    until(() ->
        history.settled()
            && condition("CertificatesValid").reason().equals("Valid")
            && Stream.of(Plane.values()).allMatch(plane -> trust.present(plane, sourceCa(plane))));
    for (String member : world.members.keySet()) {
      assertThat(
              Secrets.value(
                  api.secrets.get(Names.certificate(member, Plane.PEER)), Secrets.AUTHORITY))
          .isEqualTo(sourceCa(Plane.PEER));
    }
    if (!trust.required() || !condition("CertificatesValid").message().contains("stays trusted")) {
      assertThat(api.published).isEqualTo(sourceCa(Plane.CLIENT));
    }
  }

  String sourceCa(Plane plane) {
    TlsSpec.Plane tls = MemberPod.of(world.cluster.getSpec().tls(), plane);
    return switch (tls.mode()) {
      case MANAGED ->
          Secrets.value(api.secrets.get(Names.authority("c", plane)), Secrets.CERTIFICATE);
      case SECRET -> Secrets.value(api.secrets.get(tls.secretRef()), Secrets.AUTHORITY);
      case CERT_MANAGER -> api.ca(ModelSecrets.caOf(tls.issuerRef())).certificate();
      case DISABLED -> throw new AssertionError("TLS cannot be disabled");
    };
  }

  Phase phase() {
    return world.certificates().phase();
  }

  Condition condition(String type) {
    return world.cluster.getStatus().condition(type).orElseThrow();
  }

  List<String> pods() {
    return world.pods.values().stream().map(pod -> pod.uid).toList();
  }
}
