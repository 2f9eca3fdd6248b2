package io.kvorum.operator.injection.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.injection.pod.Pods;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.Workload;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the repair against controllers that replace evicted pods through the real injection. */
@SuppressWarnings("deprecation")
public class AgentRepairTest implements AgentRepair.Api {
  private static final String RUNNING =
      "{phase: Running, conditions: [{type: Ready, status: 'True'}]}";
  private static final String SERVING =
      "{phase: Running, conditions: [{type: Ready, status: 'True'}], initContainerStatuses: [{name:"
          + " kvorum-agent, started: true}]}";
  private static final String NOT_READY =
      "{phase: Running, initContainerStatuses: [{name: kvorum-agent, started: true}]}";
  private static final String NO_IMAGE = waiting("ImagePullBackOff", 0);

  private final Map<String, HasMetadata> controllers = new HashMap<>();
  private final List<Pod> pods = new ArrayList<>();
  private final List<Pod> members = new ArrayList<>();
  private final List<Instant> evictions = new ArrayList<>();
  private final Set<String> withoutBudget = new HashSet<>();
  private final List<Pod> dryRuns = new ArrayList<>();
  private KvorumCluster cluster = cluster("", "True");
  private AgentRepair repair = new AgentRepair(this, true);
  private Instant now = Instant.parse("2026-03-01T12:00:00Z");
  private boolean webhookResponds = true;
  private boolean quotaIsFull;
  private boolean secretsExist = true;
  private Consumer<String> replace = name -> add(name, true, SERVING);
  private List<String> problems = List.of();
  private int created;

  @Test
  void podsThatMissedTheirAgentAreReportedAndReplacedAtABoundedRate() {
    for (int i = 0; i < 12; i++) {
      controller("ReplicaSet", "web" + i % 6, "");
      add("web" + i % 6, false, RUNNING);
    }
    run(Duration.ofSeconds(1));
    assertThat(problems)
        .hasSize(6)
        .contains(
            "shop/web1: the pod web1-1, one of 2 without a working agent, has no agent: the"
                + " operator will evict it");

    run(Duration.ofMinutes(5));

    assertThat(pods).hasSize(12).allMatch(AgentContainer::isIn);
    assertThat(problems).isEmpty();
    assertThat(evictions).hasSize(12);
    assertEvictionsAreApart(AgentRepair.INTERVAL);
  }

  @Test
  void aWorkloadWhoseNewPodsAreNotReadyLosesItsOldOnesSlowlyAndKeepsTheLast() {
    controller("DaemonSet", "web", "");
    for (int i = 0; i < 5; i++) {
      add("web", false, RUNNING);
    }
    replace = name -> add(name, true, NOT_READY);

    run(Duration.ofMinutes(15));

    assertThat(evictions).hasSize(4);
    assertThat(problems).singleElement().asString().contains("it is the last ready pod");
    assertEvictionsAreApart(AgentRepair.SETTLE);
  }

  @Test
  void anEvictionThatHasHelpedDoesNotDelayTheNextOne() {
    controller("ReplicaSet", "web", "");
    add("web", false, RUNNING);
    run(Duration.ofSeconds(20));
    pods.clear();
    add("web", false, RUNNING);

    run(Duration.ofSeconds(20));

    assertThat(evictions).hasSize(2);
  }

  @Test
  void evictionsThatDoNotHelpStopUntilAPodGetsItsAgent() {
    missed();
    add("web", false, RUNNING);
    replace = name -> add(name, false, RUNNING);

    run(Duration.ofHours(3));
    assertThat(evictions).hasSize(AgentRepair.ATTEMPTS_MAX);
    assertThat(problems).singleElement().asString().contains("has stopped after 3 evictions");

    replace = name -> add(name, true, SERVING);
    pods.removeFirst();
    replace.accept("web");
    run(Duration.ofMinutes(1));
    assertThat(pods).allMatch(AgentContainer::isIn);
  }

  @Test
  void budgetsThatAllowNothingDelayNoOtherWorkload() {
    for (int i = 0; i < 3 * AgentRepair.CHECKS_MAX; i++) {
      controller("ReplicaSet", "a" + i, "");
      add("a" + i, false, RUNNING);
      withoutBudget.add("a" + i);
    }
    missed();
    run(Duration.ofSeconds(1));
    assertThat(dryRuns).hasSize(AgentRepair.CHECKS_MAX);

    run(Duration.ofMinutes(10));
    assertThat(evictions).hasSize(1);
    assertThat(problems)
        .hasSize(withoutBudget.size())
        .allMatch(one -> one.contains("PodDisruptionBudget"));

    withoutBudget.clear();
    run(Duration.ofMinutes(5));
    assertThat(problems).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"ImagePullBackOff, 0", "InvalidImageName, 0", "CrashLoopBackOff, 1", "'', 3"})
  void anAgentThatCannotStartIsReplacedOnlyAfterTheMistakeIsReverted(String reason, int restarts) {
    controller("ReplicaSet", "web", "");
    cluster = cluster("  image: {repository: mistyped}\n", "True");
    add("web", true, waiting(reason, restarts));
    assertStays("a new pod would get an agent that cannot start either");

    cluster = cluster("", "True");
    run(Duration.ofMinutes(1));
    assertThat(evictions).hasSize(1);
    assertThat(problems).isEmpty();
  }

  @Test
  void anAgentThatHasExitedCountsOnlyIfItIsNotRestarted() {
    controller("ReplicaSet", "web", "");
    String exited =
        "{phase: Running, initContainerStatuses: [{name: kvorum-agent, state: {terminated:"
            + " {finishedAt: '%s'}}}]}";
    add("web", true, exited.formatted(now))
        .getSpec()
        .getInitContainers()
        .getFirst()
        .setImage("gone");

    run(Duration.ofSeconds(20));
    assertThat(problems).isEmpty();
    assertThat(evictions).isEmpty();
    run(Duration.ofSeconds(20));
    assertThat(evictions).hasSize(1);
  }

  @Test
  void aRunningPodIsNotTradedForAnImageThatCannotBePulled() {
    controller("ReplicaSet", "other", "");
    members.add(add("other", true, NO_IMAGE));
    pods.clear();
    missed();
    assertStays("which other pods cannot pull");

    add("other", true, SERVING);
    run(Duration.ofMinutes(1));
    assertThat(evictions).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "webhook, would get no agent either",
    "quota, exceeded quota",
    "secret, without its Secret",
    "quorum, until the cluster has a quorum",
    "paused, the cluster is paused",
    "off, injection.repair",
    "bare, would replace it",
    "orphan, would replace it",
    "namesake, would replace it",
    "deleting, would replace it"
  })
  void aPodStaysUnlessANewOneWouldHaveAWorkingAgent(String obstacle, String message) {
    Pod pod = missed();
    switch (obstacle) {
      case "webhook" -> webhookResponds = false;
      case "quota" -> quotaIsFull = true;
      case "secret" -> secretsExist = false;
      case "quorum" -> cluster = cluster("", "Unknown");
      case "paused" -> cluster = cluster("  paused: true\n", "True");
      case "off" -> repair = new AgentRepair(this, false);
      case "bare" -> pod.getMetadata().setOwnerReferences(List.of());
      case "orphan" -> controllers.clear();
      case "namesake" -> controllers.get("web").getMetadata().setUid("another");
      case "deleting" -> controllers.get("web").getMetadata().setDeletionTimestamp(now.toString());
      default -> throw new IllegalArgumentException(obstacle);
    }
    assertStays(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Pending | backoffLimit: 1,                   | 1
          Running | backoffLimit: 1,                   | 0
          Pending | backoffLimit: 0,                   | 0
          Pending | backoffLimitPerIndex: 1,           | 0
          Pending | podFailurePolicy: {rules: [{action: FailJob, onPodConditions: [{type: DisruptionTarget, status: 'True'}]}]}, | 0
          Pending | backoffLimit: 0, podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: 'True'}]}]}, | 1
          """)
  void aJobLosesNoWorkAndDoesNotFail(String phase, String spec, int expected) {
    controller("Job", "batch", spec);
    add("batch", false, "{phase: " + phase + "}");

    run(Duration.ofMinutes(5));

    assertThat(evictions).hasSize(expected);
    assertThat(problems).hasSize(1 - expected);
  }

  @Test
  void theDryRunOfAStatefulSetHasItsClaims() {
    controller("StatefulSet", "db", "volumeClaimTemplates: [{metadata: {name: data}}],");
    add("db", false, RUNNING);

    run(Duration.ofSeconds(1));

    assertThat(dryRuns.getFirst().getSpec().getVolumes())
        .singleElement()
        .satisfies(volume ->
            assertThat(volume.getPersistentVolumeClaim().getClaimName()).isEqualTo("data-db-0"));
    assertThat(evictions).hasSize(1);
  }

  @Test
  void podsThatStartOrEndOrAskAnotherClusterAreNoProblem() {
    missed().getMetadata().setDeletionTimestamp(now.toString());
    missed().getMetadata().setLabels(Map.of("kvorum.io/inject", "other"));
    missed().getMetadata().setNamespace("stranger");
    pods.getLast().getMetadata().setAnnotations(Map.of("kvorum.io/inject-namespace", "shop"));
    add("web", false, "{phase: Succeeded}");
    add("web", true, waiting("PodInitializing", 0));
    add("web", true, waiting("", 1));

    run(Duration.ofMinutes(5));

    assertThat(problems).isEmpty();
    assertThat(dryRuns).isEmpty();
  }

  private void assertStays(String message) {
    run(Duration.ofMinutes(10));
    assertThat(evictions).isEmpty();
    assertThat(problems).singleElement().asString().contains(message);
  }

  private void assertEvictionsAreApart(Duration least) {
    for (int i = 1; i < evictions.size(); i++) {
      assertThat(Duration.between(evictions.get(i - 1), evictions.get(i)))
          .isGreaterThanOrEqualTo(least);
    }
  }

  private List<Pod> cached() {
    return pods.stream().map(this::cached).toList();
  }

  Pod cached(Pod whole) {
    return whole;
  }

  private void run(Duration time) {
    for (Instant end = now.plus(time); now.isBefore(end); now = now.plusSeconds(1)) {
      Set<Workload> secrets =
          secretsExist ? pods.stream().map(Workload::of).collect(Collectors.toSet()) : Set.of();
      problems = repair.pass(new AgentRepair.Observed(cluster, cached(), members, secrets, now));
    }
  }

  private static KvorumCluster cluster(String spec, String quorum) {
    KvorumCluster cluster = Examples.cluster(spec);
    cluster.setStatus(
        Serialization.unmarshal(
            "conditions: [{type: QuorumAvailable, status: '" + quorum + "'}]\n",
            KvorumClusterStatus.class));
    return cluster;
  }

  private static String waiting(String reason, int restarts) {
    return "{phase: Pending, initContainerStatuses: [{name: kvorum-agent, restartCount: %d, state: {waiting: {reason: '%s'}}}]}"
        .formatted(restarts, reason);
  }

  private void controller(String kind, String name, String spec) {
    controllers.put(
        name,
        Serialization.unmarshal(
            """
            apiVersion: %s/v1
            kind: %s
            metadata: {name: %s, namespace: shop, uid: controller}
            spec: {%s template: {metadata: {labels: {kvorum.io/inject: kv}}, spec: {containers: [{name: app, image: app}]}}}
            """
                .formatted(kind.equals("Job") ? "batch" : "apps", kind, name, spec)));
  }

  private Pod missed() {
    controller("ReplicaSet", "web", "");
    return add("web", false, RUNNING);
  }

  private Pod add(String owner, boolean injected, String status) {
    Pod plain =
        Serialization.unmarshal(
            """
            metadata:
              name: %1$s-%2$d
              namespace: shop
              uid: uid-%2$d
              labels: {kvorum.io/inject: kv}
              ownerReferences: [{kind: %3$s, name: %1$s, uid: controller, controller: true}]
            spec: {containers: [{name: app, image: app}]}
            """
                .formatted(owner, created++, controllers.get(owner).getKind()),
            Pod.class);
    Pod pod = injected ? Pods.patched(plain, Pods.decide(plain, cluster)) : plain;
    pod.setStatus(Serialization.unmarshal("status: " + status, Pod.class).getStatus());
    pods.add(pod);
    return pod;
  }

  @Override
  public Optional<HasMetadata> owner(String namespace, OwnerReference reference) {
    return Optional.ofNullable(controllers.get(reference.getName()));
  }

  @Override
  public Pod dryRun(Pod pod) throws AgentRepair.RequestException {
    dryRuns.add(pod);
    if (quotaIsFull) {
      throw new AgentRepair.RequestException("exceeded quota", new IllegalStateException());
    }
    return webhookResponds ? Pods.patched(pod, Pods.decide(pod, cluster)) : pod;
  }

  @Override
  public boolean evict(Pod pod, String fault) {
    String owner = Workload.of(pod).name();
    if (withoutBudget.contains(owner)) {
      return false;
    }
    evictions.add(now);
    pods.removeIf(one -> one.getMetadata().getUid().equals(pod.getMetadata().getUid()));
    replace.accept(owner);
    return true;
  }
}
