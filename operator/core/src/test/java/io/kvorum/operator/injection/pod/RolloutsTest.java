package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.DeploymentStatus;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.users.identity.AgentContainer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which pods and which changes of a workload are refused if new pods can get no agent. */
@SuppressWarnings("deprecation")
class RolloutsTest implements InjectionContext {
  private static final String GOOD = "labels: {kvorum.io/inject: kv}";
  private static final String MISTAKE = GOOD + ", annotations: {kvorum.io/agent-port: none}";
  private static final String ROLLING =
      "replicas: %s, strategy: {rollingUpdate: {maxUnavailable: %s, maxSurge: %s}},";

  private final List<Pod> pods = new ArrayList<>();
  private Optional<HasMetadata> controller = Optional.empty();
  private boolean clusterExists = true;
  private String clusterSpec = "";

  @ParameterizedTest(name = "beside {0}: {1}")
  @CsvSource({
    "'', true",
    "web-old agent, false",
    "web-old unlabelled, false",
    "web-old none, true",
    "web-old agent stopping, true",
    "web-old agent failed, true",
    "web-old agent unready, true",
    "web-new agent, true",
    "web-old agent; web-new agent stopping, true",
    "web-canary-old agent, true",
    "web-old agent; web-new none, false",
    "web-old agent; web-old none stopping, false",
    "web-old agent; web-new none stopping, true"
  })
  void aPodWithoutItsAgentStartsOnlyIfItCanReplaceNoWorkingPod(String others, boolean admitted) {
    for (String other : others.isEmpty() ? new String[0] : others.split("; ", -1)) {
      pods.add(pod(other));
    }
    controller =
        Optional.of(
            Serialization.unmarshal(
                "apiVersion: apps/v1\nkind: ReplicaSet\n"
                    + "spec: {selector: {matchLabels: {app: web, pod-template-hash: new}}}\n"));

    assertThat(admits(pod("web-new none"))).isEqualTo(admitted);
  }

  @Test
  void theRevisionsOfOtherControllersAreOneWorkloadToo() {
    pods.addAll(List.of(pod("web-old agent"), pod("web-new none")));
    for (Pod pod : pods) {
      var labels = pod.getMetadata().getLabels();
      labels.put("rollouts-pod-template-hash", labels.remove("pod-template-hash"));
    }

    assertThat(admits(pods.removeLast())).isFalse();
  }

  @Test
  void aPodWithoutAControllerIsRefusedUnlessItIsStatic() {
    assertThat(admits(InjectedPod.request("", ""))).isFalse();
    assertThat(admits(InjectedPod.request("kubernetes.io/config.mirror: a", ""))).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {name: web}                          | {}          | false
          {name: web}                          | {failed: 1} | true
          {ownerReferences: [{kind: CronJob}]} | {}          | true
          """)
  void onlyANewJobWaitsForItsAgent(String metadata, String status, boolean admitted) {
    controller =
        Optional.of(
            Serialization.unmarshal(
                "apiVersion: batch/v1\nkind: Job\nmetadata: %s\nspec: {}\nstatus: %s\n"
                    .formatted(metadata, status)));

    assertThat(admits(pod("web-new none"))).isEqualTo(admitted);
  }

  @Test
  void aJobThatCannotBeReadCountsAsNew() {
    Pod pod = pod("web-new none");
    pod.getMetadata().getOwnerReferences().getFirst().setApiVersion("batch/v1");
    pod.getMetadata().getOwnerReferences().getFirst().setKind("Job");

    assertThat(admits(pod)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "inject-namespace: nowhere",
        "prefixes: \"a\\tb\"",
        "mirror: other/",
        "stale-reads: perhaps",
        "continuous-readiness: perhaps",
        "agent-port: '80'",
        "agent-metrics-port: '2379'",
        "agent-resources: memory=lots",
        "agent-resources: memory=512",
        "agent-resources: memory=16Mi",
        "agent-resources: memory=96Mi",
        "agent-resources: cpu=100",
        "dns: perhaps",
        "dns-fallback: 'true'",
        "dns-port: '2379'",
        "dns-keep-expired: 2d",
        "register: Web",
        "register-port: '1'",
        "register-metadata: heavy",
        "register-readiness: exec",
        "register: web, kvorum.io/drain-seconds: soon"
      })
  void aMistakeInAnyAnnotationStopsNoPod(String annotation) {
    pods.add(pod("web-old agent"));
    String changed = GOOD + ", annotations: {kvorum.io/" + annotation + "}";

    for (String kind : List.of("StatefulSet", "DaemonSet", "CronJob")) {
      assertThat(check(kind, "", GOOD, changed).allowed()).as(kind).isFalse();
    }
  }

  @ParameterizedTest(name = "{0} replicas, {1} unavailable, {2} more: {3}")
  @CsvSource({
    "3, 25%, 25%, true",
    "4, 25%, 25%, false",
    "100, 0, 1, true",
    "1, 1, 1, false",
    "3, 10%, 0, false"
  })
  void aDeploymentThatStartsNewPodsFirstGetsOnlyAWarning(
      int replicas, String unavailable, String surge, boolean allowed) {
    pods.add(pod("web-old agent"));
    TemplateCheck check =
        check("Deployment", ROLLING.formatted(replicas, unavailable, surge), GOOD, MISTAKE);

    assertThat(check.allowed()).isEqualTo(allowed);
    assertThat(check.messages()).singleElement().asString().contains("kvorum.io/agent-port must");
  }

  @Test
  void aRestartIsRefusedWhileTheClusterIsMissingUnlessThePodsHaveNoAgent() {
    clusterExists = false;
    String restarted = GOOD + ", annotations: {restartedAt: now}";
    pods.add(pod("web-old none"));
    assertThat(check("DaemonSet", "", GOOD, restarted).allowed()).isTrue();
    assertThat(check("CronJob", "", GOOD, restarted).allowed()).isTrue();

    pods.add(pod("web-old agent"));
    assertThat(check("DaemonSet", "", GOOD, restarted).allowed()).isFalse();
    assertThat(check("DaemonSet", "", GOOD, GOOD)).isEqualTo(new TemplateCheck(true, List.of()));
    assertThat(check("DaemonSet", "", GOOD, "labels: {a: b}").allowed()).isTrue();
  }

  @Test
  void aTemplateThatAnotherWebhookCorrectsCanStillChange() {
    pods.add(pod("web-old agent"));

    assertThat(check("StatefulSet", "", MISTAKE, MISTAKE.replace("kv}", "kv, a: b}")).allowed())
        .isTrue();
  }

  @Test
  void aRolloutThatWaitsCannotBeForcedWithAnotherStrategy() {
    pods.add(pod("web-old agent"));
    Deployment waiting = (Deployment) workload("Deployment", ROLLING.formatted(3, 0, 1), MISTAKE);
    waiting.setStatus(
        Serialization.unmarshal(
            "conditions: [{type: ReplicaFailure, status: 'True'}]", DeploymentStatus.class));
    BiPredicate<String, String> allowed =
        (spec, metadata) ->
            TemplateCheck.of(
                    workload("Deployment", spec, metadata),
                    Optional.of(waiting),
                    this,
                    Examples.DEFAULTS)
                .allowed();

    assertThat(allowed.test("strategy: {type: Recreate},", MISTAKE)).isFalse();
    assertThat(allowed.test(ROLLING.formatted(3, 3, 1), MISTAKE)).isFalse();
    assertThat(allowed.test(ROLLING.formatted(2, 0, 2), MISTAKE)).isTrue();
    assertThat(allowed.test("strategy: {type: Recreate},", GOOD)).isTrue();
  }

  @Test
  void aRollingUpdateThatAddsTheLabelMayPrecedeItsCluster() {
    clusterExists = false;
    pods.add(pod("web-old unlabelled"));
    String rolling = ROLLING.formatted(10, "25%", "25%");

    assertThat(check("Deployment", rolling, "labels: {a: b}", GOOD).allowed()).isTrue();
    assertThat(check("Deployment", rolling, "labels: {a: b}", MISTAKE).allowed()).isFalse();
    assertThat(check("Deployment", "strategy: {type: Recreate},", "labels: {a: b}", GOOD).allowed())
        .isFalse();
  }

  @Test
  void aLimitInWhichAJvmStartsIsAcceptedWithAWarning() {
    pods.add(pod("web-old agent"));
    String small = GOOD + ", annotations: {kvorum.io/agent-resources: memory=100Mi}";
    TemplateCheck check = check("StatefulSet", "", GOOD, small);
    assertThat(check.allowed()).isTrue();
    assertThat(check.messages()).singleElement().asString().contains("OOMKilled", "192Mi");
  }

  @Test
  void aNativeAgentMayHaveLessMemoryThanAJvm() {
    clusterSpec = "  image: {repository: kvorum/kvorum-native}\n";
    pods.add(pod("web-old agent"));
    String small = GOOD + ", annotations: {kvorum.io/agent-resources: memory=64Mi}";
    assertThat(check("StatefulSet", "", GOOD, small)).isEqualTo(new TemplateCheck(true, List.of()));
  }

  @Test
  void whoeverAppliesAWorkloadSeesTheWarningsOfItsPods() {
    HasMetadata workload =
        workload("DaemonSet", "", GOOD + ", annotations: {kvorum.io/regster: a}");

    assertThat(TemplateCheck.of(workload, Optional.empty(), this, Examples.DEFAULTS).messages())
        .singleElement()
        .asString()
        .endsWith("did you mean kvorum.io/register?");
  }

  private boolean admits(Pod pod) {
    return RunningPods.admitWithoutAgent(pod, "shop", this);
  }

  private TemplateCheck check(String kind, String spec, String before, String after) {
    return TemplateCheck.of(
        workload(kind, spec, after),
        Optional.of(workload(kind, spec, before)),
        this,
        Examples.DEFAULTS);
  }

  private static HasMetadata workload(String kind, String spec, String metadata) {
    String template =
        "template: {metadata: {%s}, spec: {containers: [{name: web}]}}".formatted(metadata);
    boolean cron = kind.equals("CronJob");
    return Serialization.unmarshal(
        """
        apiVersion: %s/v1
        kind: %s
        metadata: {name: web, namespace: shop}
        spec: {%s %s}
        """
            .formatted(
                cron ? "batch" : "apps",
                kind,
                spec,
                cron ? "jobTemplate: {spec: {" + template + "}}" : template));
  }

  /** Takes the name of the pod's ReplicaSet, and words that describe the pod. */
  private static Pod pod(String description) {
    String owner = description.substring(0, description.indexOf(' '));
    return Serialization.unmarshal(
        """
        metadata:
          labels: {app: web, pod-template-hash: %2$s %3$s}
          ownerReferences: [{kind: ReplicaSet, name: %1$s, uid: %1$s, controller: true}]
          deletionTimestamp: %4$s
        spec: {initContainers: [{name: %5$s}]}
        status: {phase: %6$s, conditions: [{type: Ready, status: '%7$s'}]}
        """
            .formatted(
                owner,
                owner.substring(owner.lastIndexOf('-') + 1),
                description.contains("unlabelled") ? "" : ", kvorum.io/inject: kv",
                description.contains("stopping") ? "'2026-03-01T12:00:00Z'" : "null",
                description.contains("agent") ? AgentContainer.NAME : "other",
                description.contains("failed") ? "Failed" : "Running",
                description.contains("unready") ? "False" : "True"),
        Pod.class);
  }

  @Override
  public Optional<KvorumCluster> cluster(ClusterRef asked) {
    return Optional.of(Pods.cluster(clusterSpec))
        .filter(_ -> clusterExists && asked.equals(new ClusterRef("shop", "kv")));
  }

  @Override
  public Optional<HasMetadata> controller(String namespace, OwnerReference reference) {
    return controller;
  }

  @Override
  public List<Pod> pods(String namespace, LabelSelector selector) {
    var wanted = selector.getMatchLabels().entrySet();
    return pods.stream()
        .filter(pod -> pod.getMetadata().getLabels().entrySet().containsAll(wanted))
        .toList();
  }
}
