package io.kvorum.operator.cluster.kubernetes.revision;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.Revision.Effective;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Images;
import io.kvorum.operator.shared.runtime.Owners;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Builds pods and files from the record of the revision that served. */
class ServedRevisionTest {
  private static final Defaults DEFAULTS = new Defaults("registry:5000/kvorum", "cluster.local");
  private static final MemberConfig.Beginning BEGINNING =
      new MemberConfig.Beginning(StartMode.EXISTING, "token", List.of("kv-4=https://kv-4:2380"));
  private static final String GOOD =
      """
      version: 0.9.0, quotaBytes: 100000000, autoCompaction: {mode: Periodic, retention: 1h},
      heartbeatInterval: 200ms, electionTimeout: 2s, jvmOptions: [-Xss1m],
      config: {log-level: warn, max-request-bytes: "2097152", cors: "it's"},
      resources: {requests: {cpu: 0.5, memory: 1Gi}},
      podTemplate: {labels: {team: a}, nodeSelector: {pool: old}, priorityClassName: high,
        tolerations: [{key: db, operator: Exists, tolerationSeconds: 5}],
        extraEnv: [{name: TZ, value: UTC}]}\
      """;
  private static final String BAD =
      """
      version: 0.9.99, image: {repository: typo}, jvmOptions: [-Xwrong], config: {log-level: loud},
      resources: {requests: {cpu: 900}}, podTemplate: {labels: {team: b}, nodeSelector: {a: b}}\
      """;

  private final KvorumMember member = Examples.member("Voter");
  private final KvorumCluster good = cluster(GOOD);
  private final RevisionRecord record = RevisionRecord.first(good, Revision.of(good, DEFAULTS));

  private static KvorumCluster cluster(String spec) {
    return Serialization.unmarshal(
        "---\n"
            + "{apiVersion: kvorum.io/v1alpha1, kind: KvorumCluster, metadata: {name: kv,"
            + " namespace: shop, uid: u, generation: 1}, status: {clusterID: ab}, spec: {storage:"
            + " {size: 1Gi}, "
            + spec.replace('\n', ' ')
            + "}}",
        KvorumCluster.class);
  }

  private KvorumCluster recorded(String spec) {
    KvorumCluster cluster = cluster(spec);
    cluster.getMetadata().setAnnotations(Map.of(ClusterKeys.SERVED_REVISION.name(), record.text()));
    return cluster;
  }

  private Pod pod(Effective from) {
    var start = new MemberPod.Start(BEGINNING, true, false);
    return MemberPod.pod(
        from.cluster(), member, Owners.controlledBy(member), from.defaults(), start);
  }

  private String file(KvorumCluster cluster) {
    return PodConfig.options(cluster, member.getSpec(), BEGINNING).file();
  }

  @Test
  void aStoredRevisionYieldsThePodAndTheFileThatServed() {
    KvorumCluster bad = recorded(BAD);
    RevisionRecord read = RevisionRecord.of(bad).orElseThrow();
    assertThat(read.text()).isEqualTo(record.text());
    Effective served = read.effective("kv-4", bad, new Defaults("other", "cluster.local"));
    assertThat(pod(served)).isEqualTo(pod(new Effective(good, DEFAULTS)));
    assertThat(file(served.cluster())).isEqualTo(file(good));
    assertThat(read.withTrial("kv-4").effective("kv-4", bad, DEFAULTS).cluster()).isSameAs(bad);
  }

  @Test
  void agentsAndJobsKeepTheImageAndGetBothPullSecrets() {
    Defaults defaults = new Defaults("typo", "cluster.local", Map.of(), List.of("old"), false, "");
    Effective served =
        RevisionRecord.forClients(
            recorded("version: 0.9.99, image: {pullSecrets: [new]}"), defaults);
    assertThat(Images.ofAgents(served.cluster(), served.defaults()))
        .isEqualTo("registry:5000/kvorum:0.9.0");
    assertThat(Images.pullSecrets(served.cluster().getSpec().image(), served.defaults()))
        .extracting(LocalObjectReference::getName)
        .containsExactly("old", "new");
  }

  @Test
  void everyPodKeepsThePullSecretsThatServedUntilAnotherImageIsProven() {
    KvorumCluster first = cluster("version: 0.9.0, image: {pullSecrets: [good]}");
    KvorumCluster typo = cluster("version: 0.9.0, image: {pullSecrets: [typo]}");
    KvorumCluster next = cluster("version: 0.9.1, image: {pullSecrets: [new]}");
    RevisionRecord proven =
        RevisionRecord.first(first, Revision.of(first, DEFAULTS))
            .notingPullSecrets(DEFAULTS)
            .withServed(Revision.of(typo, DEFAULTS))
            .notingPullSecrets(DEFAULTS);
    typo.getMetadata().setAnnotations(Map.of(ClusterKeys.SERVED_REVISION.name(), proven.text()));
    assertThat(pullSecrets(RevisionRecord.forClients(typo, DEFAULTS)))
        .containsExactly("good", "typo");
    assertThat(pullSecrets(proven.effective("kv-4", next, DEFAULTS)))
        .containsExactly("good", "typo", "new");
    assertThat(pullSecrets(proven.withTrial("kv-4").effective("kv-4", next, DEFAULTS)))
        .containsExactly("new");
    RevisionRecord later =
        proven.withServed(Revision.of(next, DEFAULTS)).notingPullSecrets(DEFAULTS);
    assertThat(pullSecrets(later.effective("kv-4", next, DEFAULTS))).containsExactly("new");
  }

  @Test
  void aTypoInTheOperatorsPullSecretsRemovesNoneThatServed() {
    RevisionRecord proven = record.notingPullSecrets(withPullSecret("good"));
    assertThat(pullSecrets(proven.effective("kv-4", good, withPullSecret("typo"))))
        .containsExactly("good", "typo");
  }

  @Test
  void aStricterPullPolicyIsProvenOnlyByAPodThatWasCreatedWithIt() {
    for (String policy : List.of("Always", "Never")) {
      KvorumCluster strict = recorded(GOOD + ", image: {pullPolicy: " + policy + "}");
      assertThat(showsWanted(strict, good)).isFalse();
      assertThat(showsWanted(strict, strict)).isTrue();

      KvorumCluster lenient = cluster(GOOD);
      String served = RevisionRecord.first(strict, Revision.of(strict, DEFAULTS)).text();
      lenient.getMetadata().setAnnotations(Map.of(ClusterKeys.SERVED_REVISION.name(), served));
      assertThat(showsWanted(lenient, strict)).isTrue();
    }
  }

  private boolean showsWanted(KvorumCluster wanted, KvorumCluster builtFrom) {
    Pod pod = pod(new Effective(builtFrom, DEFAULTS));
    PullSettings.record(pod, builtFrom, DEFAULTS);
    return new KubernetesRevisions(null, null, wanted, List.of(member), List.of(pod), DEFAULTS)
        .hasUnhashedSettings(pod.getMetadata().getName());
  }

  private static Defaults withPullSecret(String name) {
    return new Defaults(
        DEFAULTS.imageRepository(), "cluster.local", Map.of(), List.of(name), false, "");
  }

  private List<String> pullSecrets(Effective from) {
    return pod(from).getSpec().getImagePullSecrets().stream()
        .map(LocalObjectReference::getName)
        .toList();
  }

  @Test
  void theRecordSurvivesOnAMemberButNotInACopiedManifest() {
    KvorumCluster copy = recorded(BAD);
    copy.getMetadata().setUid("another");
    assertThat(KubernetesRevisions.stored(copy, List.of(member))).isEmpty();
    assertThat(KubernetesRevisions.stored(recorded(BAD), List.of(member))).isPresent();
    member.getMetadata().setAnnotations(Map.of(ClusterKeys.SERVED_REVISION.name(), record.text()));
    assertThat(KubernetesRevisions.stored(copy, List.of(member)).orElseThrow().clusterUid())
        .isEqualTo("another");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "[",
        "{}",
        "{\"served\":{}}",
        "{\"served\":{\"spec\":{\"version\":\"0.9.0\"}}}",
        "{\"served\":{\"image\":\"a:1\",\"spec\":{\"version\":\"0.9.0\",\"resources\":7}}}"
      })
  void aDamagedRecordCountsAsAbsent(String text) {
    good.getMetadata().setAnnotations(Map.of(ClusterKeys.SERVED_REVISION.name(), text));
    assertThat(RevisionRecord.read(good)).isEmpty();
  }

  @Test
  void noMemberStartsWithARevisionWhoseVersionIsTooOld() {
    KvorumCluster old = cluster("version: 0.5.0");
    String stored = RevisionRecord.first(old, Revision.of(old, DEFAULTS)).text();
    KvorumCluster raised = cluster("version: 0.9.0");
    raised.getMetadata().setAnnotations(Map.of(ClusterKeys.SERVED_REVISION.name(), stored));
    member.getMetadata().setAnnotations(Map.of(ClusterKeys.SERVED_REVISION.name(), stored));
    assertThat(KubernetesRevisions.stored(raised, List.of(member))).isEmpty();
    assertThat(RevisionRecord.forClients(raised, DEFAULTS).cluster().acceptedVersion())
        .isEqualTo("0.9.0");
  }
}
