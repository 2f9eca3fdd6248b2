package io.kvorum.operator.model;

import static io.kvorum.operator.model.TlsCluster.both;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.fields.FieldChanges;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes spec.tls and its sources. {@link ModelTrust} fails a test when anybody is locked out. */
@Tag("exhaustive")
class TrustHistoriesTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final String MANAGED = "mode: Managed";
  private static final String SECRET = "mode: Secret, secretRef: a";
  private static final String OTHER_SECRET = "mode: Secret, secretRef: b";
  private static final String ISSUER = "mode: CertManager, issuerRef: {name: a}";
  private static final String CLUSTER_ISSUER =
      "mode: CertManager, issuerRef: {name: a, kind: ClusterIssuer}";
  private static final String ISSUER_CA = "cert-manager.io Issuer a";
  private static final String OPTIONAL = "Optional";
  private static final String REQUIRED = "Required";

  static Stream<Arguments> sourceChanges() {
    return Stream.of(
        Arguments.of(MANAGED, SECRET, OPTIONAL),
        Arguments.of(MANAGED, ISSUER, REQUIRED),
        Arguments.of(SECRET, MANAGED, REQUIRED),
        Arguments.of(SECRET, OTHER_SECRET, REQUIRED),
        Arguments.of(SECRET, ISSUER, OPTIONAL),
        Arguments.of(ISSUER, MANAGED, OPTIONAL),
        Arguments.of(ISSUER, SECRET, REQUIRED),
        Arguments.of(ISSUER, CLUSTER_ISSUER, REQUIRED));
  }

  @ParameterizedTest
  @MethodSource("sourceChanges")
  void aChangeCanBeRevertedInEachStepAndRestartsNoMember(
      String from, String to, String clientAuth) {
    TlsCluster cluster = new TlsCluster(SEED, both(from, clientAuth)).withUser().withOverlap("2m");
    List<String> pods = cluster.pods();
    for (Phase step : List.of(Phase.TRUST_BOTH, Phase.REISSUE_LEAVES, Phase.DROP_OLD)) {
      cluster.change(both(to, clientAuth));
      cluster.until(() -> cluster.phase() == Phase.TRUST_BOTH);
      cluster.until(() -> cluster.phase().compareTo(step) >= 0 || cluster.phase() == Phase.STABLE);
      cluster.change(both(from, clientAuth));
      cluster.settle();
    }
    assertThat(cluster.pods()).isEqualTo(pods);
    assertThat(cluster.api.orders).hasSize(from.equals(ISSUER) ? 7 : 0);
  }

  /** Returns the edits below spec.tls that the schema has and the API server accepts. */
  static Stream<Arguments> fieldChanges() throws IOException {
    return FieldChanges.accepted("KvorumCluster").stream()
        .map(change -> List.of(tls(change.before()), tls(change.after())))
        .filter(edit -> !edit.getFirst().equals(edit.getLast()))
        .distinct()
        .map(edit -> Arguments.of(edit.toArray()));
  }

  private static String tls(JsonNode spec) {
    return Serialization.asJson(
        Serialization.unmarshal(spec.toString(), KvorumClusterSpec.class).tls());
  }

  @ParameterizedTest
  @MethodSource("fieldChanges")
  void everyFieldCanBeEditedAndRevertedHalfway(String before, String after) {
    TlsCluster cluster = new TlsCluster(SEED, before).withUser();
    List<String> pods = cluster.pods();
    cluster.change(after);
    cluster.until(() ->
        cluster.phase() == Phase.REISSUE_LEAVES
            || !cluster.pods().equals(pods)
            || (cluster.history.settled()
                && cluster.condition("CertificatesValid").reason().equals("Valid")));
    cluster.change(before);
    cluster.passes(3);
    cluster.change(after);
    cluster.settle();
  }

  @Test
  void randomChangesAndFaultsLockNobodyOut() {
    for (long seed = SEED; seed < SEED + Integer.getInteger("kvorum.histories", 2); seed++) {
      try {
        String clientAuth = seed % 2 == 0 ? OPTIONAL : REQUIRED;
        TlsCluster cluster =
            new TlsCluster(seed, both(MANAGED, clientAuth)).withUser().withOverlap("2m");
        for (int i = 0; i < 25; i++) {
          disturb(cluster, clientAuth);
          cluster.passes(cluster.world.random.nextInt(10));
        }
        cluster.settle();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  private static void disturb(TlsCluster cluster, String clientAuth) {
    Random random = cluster.world.random;
    List<String> sources = List.of(MANAGED, SECRET, OTHER_SECRET, ISSUER, CLUSTER_ISSUER);
    String member = List.copyOf(cluster.world.members.keySet()).get(random.nextInt(2));
    switch (random.nextInt(10)) {
      case 0 -> cluster.api.renewCa(ISSUER_CA, Authority.VALIDITY);
      case 1 -> cluster.api.give("a", "ca " + random.nextInt(3));
      case 2 -> cluster.world.pods.remove(member);
      case 3 -> cluster.history.operation(Map.of("replaceMember", Map.of("member", member)));
      case 4 ->
          cluster.history.operation(
              Map.of(
                  "rotateCertificates",
                  Map.of("kind", random.nextBoolean() ? "Leaf" : "CertificateAuthority")));
      case 5 -> {
        cluster.history.note("the operator is down for five minutes");
        cluster.world.tick(300);
        cluster.trust.restartOperator();
      }
      default ->
          cluster.change(
              "{client: {%s, clientAuth: %s}, peer: {%s}}"
                  .formatted(
                      sources.get(random.nextInt(sources.size())),
                      clientAuth,
                      sources.get(random.nextInt(sources.size()))));
    }
  }

  @Test
  void aRotationSucceedsOnlyWhenTheOldCaIsGone() {
    TlsCluster cluster = new TlsCluster(SEED, both(MANAGED, REQUIRED)).withUser();
    String old = cluster.api.published;
    cluster.api.afterWrite = () -> {};
    KvorumOperation rotation =
        cluster.history.operation(
            Map.of("rotateCertificates", Map.of("kind", "CertificateAuthority")));
    cluster.until(() -> rotation.getStatus().phase() == KvorumOperationStatus.Phase.SUCCEEDED);
    assertThat(cluster.api.published).doesNotContain(old);
    assertThat(cluster.world.events)
        .extracting(PlannedEvent::reason)
        .containsOnlyOnce(EventReason.CERTIFICATES_ROTATED);
  }

  @Test
  void oneCertificateFromARenewedCaMovesAllOthers() {
    TlsCluster cluster = new TlsCluster(SEED, "{peer: {" + CLUSTER_ISSUER + "}}");
    cluster.api.renewCa("cert-manager.io ClusterIssuer a", Authority.VALIDITY);
    cluster.history.spec("replicas", 5);
    cluster.settle();
  }

  @Test
  void aRenewalThatCannotBeReadIsFoundBeforeTheCaExpires() {
    TlsCluster cluster = new TlsCluster(SEED, "{peer: {" + CLUSTER_ISSUER + "}}");
    String name = "cert-manager.io ClusterIssuer a";
    cluster.api.renewCa(name, Duration.ofDays(90));
    cluster.history.operation(Map.of("rotateCertificates", Map.of("kind", "Leaf")));
    cluster.settle();
    cluster.world.tick(60 * 86_400);
    cluster.passes(10);
    cluster.api.renewCa(name, Duration.ofDays(90));
    cluster.world.tick(16 * 86_400);
    cluster.settle();
  }

  @Test
  void withMtlsARenewedCaStaysTrustedUntilTheUserSetsAnOverlap() {
    TlsCluster cluster = new TlsCluster(SEED, both(ISSUER, REQUIRED));
    String old = cluster.api.published;
    cluster.api.renewCa(ISSUER_CA, Authority.VALIDITY);
    cluster.settle();
    cluster.withOverlap("soon").passes(10);
    assertThat(cluster.api.published).contains(old);
    cluster.withOverlap("2m").settle();
    assertThat(cluster.api.published).doesNotContain(old);
  }

  /** Its certificate logs in as root, but only with both mTLS and authentication. */
  @ParameterizedTest
  @CsvSource({"Required,true,false", "Required,false,true", "Optional,true,true"})
  void deletingTheOperatorsSecretReplacesTheCaIfItsCertificateLogsIn(
      String clientAuth, boolean auth, boolean staysTrusted) {
    TlsCluster cluster = new TlsCluster(SEED, both(MANAGED, clientAuth)).withUser();
    cluster.history.spec("auth", Map.of("enabled", auth));
    cluster.settle();
    String old = cluster.api.published;
    List<String> pods = cluster.pods();

    cluster.api.secrets.remove(Names.operatorCertificate("c"));
    cluster.passes(3);
    cluster.settle();

    for (String member : cluster.world.members.keySet()) {
      Secret mounted = cluster.api.secrets.get(Names.certificate(member, Plane.CLIENT));
      assertThat(Secrets.value(mounted, Secrets.AUTHORITY).contains(old)).isEqualTo(staysTrusted);
    }
    assertThat(cluster.pods()).isEqualTo(pods);
  }

  @Test
  void theOperatorsCaIsDroppedWithTheLastUserThatNeedsIt() {
    TlsCluster cluster = new TlsCluster(SEED, both(MANAGED, REQUIRED)).withUser();
    cluster.change(both(SECRET, REQUIRED));
    cluster.settle();
    assertThat(cluster.world.cluster.getStatus().certificates())
        .anyMatch(one -> one.name().equals("c-client-ca"));
    cluster.trust.servesUser = false;
    cluster.trust.disconnectClient(ModelSecrets.USER);
    cluster.api.secrets.remove(ModelSecrets.USER);
    cluster.settle();
    assertThat(cluster.api.published).isEqualTo(cluster.sourceCa(Plane.CLIENT));
  }

  @Test
  void aSecretThatIsNoLongerUpdatedDelaysAChangeByAnHour() {
    TlsCluster cluster = new TlsCluster(SEED, "{}");
    cluster.trust.writeUser();
    cluster.change(both(SECRET, OPTIONAL));
    cluster.passes(20);
    assertThat(cluster.condition("CertificatesValid").message()).contains("step 1 of 3", "ns/user");
    cluster.world.tick(3600);
    cluster.settle();
  }

  @Test
  void anUnusableSourceIsReportedAndNeverMounted() {
    TlsCluster cluster = new TlsCluster(SEED, both(SECRET, REQUIRED));
    ModelSecrets api = cluster.api;
    String old = api.published;
    KeyPairPem other = Secrets.pair(api.secrets.get("b"));
    String otherCa = api.ca("b").certificate();
    Map<String, Runnable> mistakes =
        Map.of(
            "unknown authority", () -> api.put("a", other, old, Map.of()),
            "ca.crt has no certificate", () -> api.put("a", other, "", Map.of()),
            "tls.crt has no certificate",
                () -> api.put("a", new KeyPairPem("text", other.key()), otherCa, Map.of()),
            "tls.key: tls: private key does not match",
                () ->
                    api.put(
                        "a",
                        new KeyPairPem(other.certificate(), api.ca("a").key()),
                        otherCa,
                        Map.of()),
            "do not cover c-0.c-peer.ns.svc",
                () ->
                    api.sign(
                        "a", "b", new Leaf("x", List.of("c-client.ns.svc"), List.of()), Map.of()),
            "does not exist", () -> api.secrets.remove("a"));
    new TreeMap<>(mistakes)
        .forEach((message, mistake) -> {
          mistake.run();
          cluster.until(() -> cluster.condition("CertificatesValid").message().contains(message));
          assertThat(cluster.condition("CertificatesValid").reason()).isEqualTo("SourceUnusable");
          assertThat(api.published).isEqualTo(old);
        });
    api.sign("a", "a", new Leaf("x", List.of("*.c-peer.ns.svc"), List.of()), Map.of());
    cluster.until(() ->
        cluster.condition("CertificatesValid").message().contains("do not cover c-client.ns.svc"));
    api.give("a", "b");
    cluster.settle();
  }

  @ParameterizedTest
  @ValueSource(strings = {MANAGED, SECRET})
  void theOperatorKeepsItsClientCertificateWhileAMemberDemandsOne(String from) {
    TlsCluster cluster = new TlsCluster(SEED, "{client: {" + from + ", clientAuth: Required}}");
    cluster.history.spec("update", Map.of("strategy", "Manual"));
    cluster.api.giveForServersOnly("b", "a");
    cluster.change("{client: {" + OTHER_SECRET + "}}");
    cluster.passes(30);
    if (from.equals(MANAGED)) {
      assertThat(cluster.condition("CertificatesValid").message())
          .contains("to restart with the new clientAuth");
    }
    cluster.history.spec("update", Map.of());
    cluster.settle();
  }

  @Test
  void membersJoinWhileTheIssuerIsMissing() {
    TlsCluster cluster = new TlsCluster(SEED, "{}");
    cluster.change(both("mode: CertManager, issuerRef: {name: missing}", OPTIONAL));
    cluster.history.spec("replicas", 5);
    cluster.until(cluster.history::settled);
    assertThat(cluster.condition("CertificatesValid").reason()).isEqualTo("WaitingForIssuer");
    cluster.change("{}");
    cluster.settle();
    assertThat(cluster.api.orders).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void podsThatAreCreatedWhileClientAuthWaitsKeepTheOldSetting(int deletedPods) {
    TlsCluster cluster = new TlsCluster(SEED, "{}").withUser();
    cluster.trust.servesUser = false;
    cluster.change(both(MANAGED, REQUIRED));
    BooleanSupplier waits = () -> cluster.condition("Progressing").message().contains("ns/user");
    cluster.until(waits);

    List.copyOf(cluster.world.pods.keySet())
        .subList(0, deletedPods)
        .forEach(cluster.world.pods::remove);
    cluster.trust.restartOperator();
    cluster.until(() -> cluster.pods().size() == 3);
    List<String> recreated = cluster.pods();
    cluster.history.spec("replicas", 5);
    cluster.until(() -> cluster.pods().size() == 5 && waits.getAsBoolean());
    cluster.passes(10);
    assertThat(cluster.pods()).containsAll(recreated);

    cluster.trust.servesUser = true;
    cluster.settle();
    assertThat(cluster.world.pods.values()).allMatch(pod -> pod.demandsCertificates);
  }

  @Test
  void membersDemandCertificatesOnlyWhenAllClientsHaveOne() {
    TlsCluster cluster = new TlsCluster(SEED, "{}").withUser();
    List<String> pods = cluster.pods();
    cluster.api.plainAgent = Optional.of("ns/web");
    cluster.trust.servesUser = false;
    cluster.change(both(MANAGED, REQUIRED));
    cluster.passes(10);
    assertThat(cluster.condition("Progressing").message()).contains("ns/user");
    cluster.trust.servesUser = true;
    cluster.until(() -> cluster.condition("Progressing").message().contains("ns/web"));
    assertThat(cluster.pods()).isEqualTo(pods);
    cluster.api.plainAgent = Optional.empty();
    cluster.settle();

    List<String> demanding = cluster.pods();
    cluster.trust.servesUser = false;
    cluster.api.secrets.get(ModelSecrets.USER).getData().put(Secrets.USERNAME, "dXNlcg==");
    cluster.change(both(SECRET, OPTIONAL));
    cluster.until(() ->
        cluster.condition("Progressing").message().contains("authenticates with its certificate"));
    assertThat(cluster.pods()).isEqualTo(demanding);
    cluster.trust.servesUser = true;
    cluster.settle();
  }

  @ParameterizedTest
  @ValueSource(strings = {MANAGED, ISSUER})
  void aChangeCanCoincideWithTheUpgradeOfTheOperator(String from) {
    TlsCluster cluster = new TlsCluster(SEED, both(from, REQUIRED));
    Map<String, Secret> secrets = cluster.api.secrets;
    cluster.api.orders.forEach((name, order) -> {
      order.<Map<String, Object>>get("spec").put("secretName", name);
      secrets.put(
          name,
          new SecretBuilder(secrets.remove(Names.issued(name)))
              .editMetadata()
              .withName(name)
              .endMetadata()
              .build());
    });
    secrets.keySet().removeIf(name -> name.endsWith("-trust"));
    cluster.trust.restartOperator();
    cluster.change(both(OTHER_SECRET, REQUIRED));
    cluster.settle();
    assertThat(cluster.api.orders).isEmpty();
  }
}
