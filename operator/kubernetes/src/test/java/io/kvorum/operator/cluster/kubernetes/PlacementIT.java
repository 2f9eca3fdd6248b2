package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.PodResource;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.runtime.Owners;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Lets the real scheduler place pods on Node objects. A node's first letter is its zone. */
class PlacementIT extends ApiServerFixture {
  private static final String PENDING = "pending";
  private static final PatchContext MERGE = PatchContext.of(PatchType.JSON_MERGE);

  private final List<HasMetadata> created = new ArrayList<>();

  @BeforeEach
  void storageClass() {
    add(
        """
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: NS}
        provisioner: kubernetes.io/no-provisioner
        volumeBindingMode: WaitForFirstConsumer
        """);
  }

  @AfterEach
  void deleteObjects() {
    client.pods().inNamespace(namespace).withGracePeriod(0).delete();
    created.forEach(object -> client.resource(object).delete());
  }

  @Test
  void aMemberThatAnAutoscalerEvictsWaitsForANodeOfItsOwn() {
    spec("replicas: 3", "");
    nodes("a1", "a2", "a3");
    List<String> first = join(3);
    node("a4", 0);

    taint(first.get(0), "ToBeDeletedByClusterAutoscaler");
    assertThat(restart(0)).as("the only free node is full").isEqualTo(PENDING);

    taint(first.get(1), "karpenter.sh/disrupted");
    assertThat(restart(1)).as("the quorum needs this member").isEqualTo(first.get(2));

    nodes("a5");
    await(() -> placed("kv-0").equals("a5"));
  }

  @Test
  void aSingleMemberLetsKarpenterFinishDeletingItsNode() {
    spec("replicas: 1", "");
    nodes("a1");
    join(1);
    var node = client.nodes().withName(namespace + "-a1");
    node.patch(MERGE, json("metadata: {finalizers: [karpenter.sh/termination]}"));
    pass();
    assertThat(pod().getMetadata().getAnnotations())
        .containsEntry(AutoscalerAnnotations.DO_NOT_DISRUPT, "true");

    node.delete();
    taint("a1", "karpenter.sh/disrupted");
    pass();
    node.patch(MERGE, json("metadata: {finalizers: []}"));
    assertThat(pod().getMetadata().getAnnotations())
        .doesNotContainKey(AutoscalerAnnotations.DO_NOT_DISRUPT);
  }

  @Test
  void aDrainedMemberSharesANodeUnlessTheSpreadIsMandatory() {
    spec("replicas: 3", "");
    nodes("a1", "a2", "a3");
    List<String> first = join(3);
    taint(first.get(0), "maintenance");
    assertThat(restart(0)).isIn(first.subList(1, 3));

    spec("spread: {require: Node}", "");
    assertThat(restart(0)).isEqualTo(PENDING);
  }

  @Test
  void fiveMembersWaitForAThirdZoneAndRestartWithoutIt() {
    spec("replicas: 5, spread: {require: Zone}", "");
    nodes("a1", "b1");
    assertThat(join(5)).containsExactlyInAnyOrder("a1", "a1", "b1", "b1", PENDING);

    String before = placed("kv-0");
    client.pods().inNamespace(namespace).withName("kv-4").withGracePeriod(0).delete();
    assertThat(restart(0)).isEqualTo(before);

    nodes("c1");
    assertThat(restart(4)).isEqualTo("c1");
  }

  @Test
  void volumesThatShareAZoneStillStartUnderAMandatorySpread() {
    spec("replicas: 3", "");
    nodes("a1", "a2");
    join(2);
    spec("spread: {require: Zone}", "");

    assertThat(restart(0)).startsWith("a");
    assertThat(joinOne(2)).isEqualTo(PENDING);
  }

  @Test
  void aReplacementJoinsInTheZoneOfTheMemberThatLeaves() {
    spec("spread: {require: Zone}", "");
    nodes("a1", "b1", "c1");
    List<String> first = join(3);
    client.resource(claim()).delete();

    assertThat(joinOne(3)).isEqualTo(first.get(0));
  }

  @Test
  void aMovedMemberStartsAlthoughAPolicyForbidsSteering() {
    spec("replicas: 3", "");
    nodes("a1");
    join(1);
    forbid("has(object.spec.affinity) && has(object.spec.affinity.nodeAffinity)");
    status(
        client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv"),
        "{currentAction: {type: RestartMember, member: kv-0, step: Start, done: [x]}}");

    assertThat(restart(0)).isEqualTo("a1");
    assertThat(runtime.refusals()).isEmpty();
  }

  @Test
  void theDryRunSeesEachMembersFinalPod() {
    spec("replicas: 3", "");
    nodes("a1");
    join(2);
    // Only PodPlacement sets minDomains.
    forbid(
        "object.metadata.name == 'kv-1'"
            + " && object.spec.topologySpreadConstraints.exists(one, has(one.minDomains))");
    spec("spread: {require: Node}", "");

    assertThat(runtime.surroundings().facts().podRejection()).get().asString().contains("kv-1");
  }

  @Test
  void aVolumeAttributesClassReachesOldAndNewPvcsWithoutARestart() {
    spec("replicas: 3", "");
    nodes("a1");
    join(1);
    await(() -> "Bound".equals(claim().getStatus().getPhase()));
    String template = runtime.surroundings().facts().templateHash();
    add(
        """
        apiVersion: storage.k8s.io/v1
        kind: VolumeAttributesClass
        metadata: {name: fast}
        driverName: disk.example
        parameters: {iops: "6000"}
        """);
    spec("replicas: 3", ", volumeAttributesClassName: fast");
    pass();
    create("kv-1", 1);

    assertThat(client.persistentVolumeClaims().inNamespace(namespace).list().getItems())
        .extracting(claim -> claim.getSpec().getVolumeAttributesClassName())
        .containsExactly("fast", "fast");
    assertThat(runtime.surroundings().facts().templateHash()).isEqualTo(template);

    status(
        client.resource(claim()),
        "{modifyVolumeStatus: {status: Infeasible, targetVolumeAttributesClassName: fast}}");
    pass();
    assertThat(runtime.refusals()).singleElement().asString().contains("fast", "Infeasible");
  }

  @Test
  void aMistypedVolumeAttributesClassReachesNoPvc() {
    spec("replicas: 3", ", volumeAttributesClassName: slwo");
    nodes("a1");
    join(1);
    await(() -> "Bound".equals(claim().getStatus().getPhase()));
    pass();

    assertThat(claim().getSpec().getVolumeAttributesClassName()).isNull();
    assertThat(runtime.refusals()).singleElement().asString().contains("slwo does not exist");
  }

  @Test
  void theJobsOfOneBackupPvcShareANode() {
    spec("backup: {destination: {pvc: {claimName: backups}}}", "");
    nodes("a1", "a2");
    add(
        """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: backups, namespace: NS}
        spec:
          accessModes: [ReadWriteOnce]
          storageClassName: NS
          resources: {requests: {storage: 1Gi}}
        """);
    KvorumCluster cluster = runtime.surroundings().cluster();
    BackupStorage storage = BackupStorage.of(cluster.getSpec().backup()).orElseThrow();
    var run =
        new BackupJob.Run(
            "job", "b", "b", storage, Duration.ofHours(1), Owners.controlledBy(cluster));
    Job job = BackupJob.besideOtherUsers(BackupJob.list(cluster, Examples.DEFAULTS, run), storage);
    var template = job.getSpec().getTemplate();
    for (String name : List.of("first", "second", "third")) {
      var metadata = template.getMetadata().edit().withName(name).withNamespace(namespace).build();
      client.resource(new Pod("v1", "Pod", metadata, template.getSpec(), null)).create();
      assertThat(placed(name)).isEqualTo(placed("first"));
    }
  }

  private void spec(String fields, String storage) {
    apply(
        (fields
                + ", storage: {size: 1Gi, storageClassName: NS%s}".formatted(storage)
                + ", podTemplate: {nodeSelector: {pool: NS}, tolerations: [{key: NS},"
                + " {key: node.kubernetes.io/not-ready}, {key: node.kubernetes.io/unreachable}]}")
            .replace("NS", namespace));
  }

  private void add(String yaml) {
    created.add(client.resource(yaml.replace("NS", namespace)).create());
  }

  private void nodes(String... names) {
    List.of(names).forEach(name -> node(name, 8));
  }

  /** Adds a node, and three volumes in its zone. Its taint keeps the pods of other tests away. */
  private void node(String name, int cores) {
    for (int i = 0; i < 3; i++) {
      add(
          """
          apiVersion: v1
          kind: PersistentVolume
          metadata: {name: NS-%1$s-%2$d}
          spec:
            capacity: {storage: 1Gi}
            accessModes: [ReadWriteOnce]
            storageClassName: NS
            local: {path: /unused}
            nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
              {key: topology.kubernetes.io/zone, operator: In, values: [%1$.1s]}]}]}}
          """
              .formatted(name, i));
    }
    await(() ->
        client.persistentVolumes().list().getItems().stream()
            .filter(volume -> namespace.equals(volume.getSpec().getStorageClassName()))
            .noneMatch(volume -> "Pending".equals(volume.getStatus().getPhase())));
    add(
        """
        apiVersion: v1
        kind: Node
        metadata:
          name: NS-%1$s
          labels: {pool: NS, kubernetes.io/hostname: NS-%1$s, topology.kubernetes.io/zone: %1$.1s}
        spec: {taints: [{key: NS, effect: NoSchedule}]}
        status:
          allocatable: {cpu: %2$d, memory: 16Gi, pods: 20}
          conditions: [{type: Ready, status: "True"}]
        """
            .formatted(name, cores));
  }

  private void taint(String node, String key) {
    String patch = json("spec: {taints: [{key: " + key + ", effect: NoSchedule}]}");
    client.nodes().withName(namespace + "-" + node).patch(MERGE, patch);
  }

  private void forbid(String expression) {
    add(
        """
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingAdmissionPolicy
        metadata: {name: NS}
        spec:
          matchConstraints:
            namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: NS}}
            resourceRules:
            - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
          validations: [{expression: "object.metadata.name != 'probe' && !(%s)"}]
        """
            .formatted(expression));
    add(
        """
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingAdmissionPolicyBinding
        metadata: {name: NS}
        spec: {policyName: NS, validationActions: [Deny]}
        """);
    Pod probe = pod().edit().withNewMetadata().withName("probe").endMetadata().build();
    await(() -> {
      try {
        client.resource(probe).inNamespace(namespace).dryRun().create();
        return false;
      } catch (KubernetesClientException e) {
        return e.getMessage().contains("ValidatingAdmissionPolicy");
      }
    });
  }

  private List<String> join(int members) {
    return IntStream.range(0, members).mapToObj(this::joinOne).toList();
  }

  private String joinOne(int ordinal) {
    create("kv-" + ordinal, ordinal);
    return restart(ordinal);
  }

  /** Gives a member a new pod, and returns its node. A member with a node becomes a ready voter. */
  private String restart(int ordinal) {
    String name = "kv-" + ordinal;
    PodResource pod = client.pods().inNamespace(namespace).withName(name);
    pod.withGracePeriod(0).delete();
    runtime.surroundings();
    runtime.startPod(new Action.StartPod(name, List.of(name + "=u"), "token", StartMode.EXISTING));
    String node = placed(name);
    if (!node.equals(PENDING)) {
      status(
          client.resources(KvorumMember.class).inNamespace(namespace).withName(name),
          "{role: Voter, nodeName: " + namespace + "-" + node + "}");
      status(pod, "{conditions: [{type: Ready, status: 'True'}]}");
      pod.patch(MERGE, json("metadata: {labels: {kvorum.io/role: voter}}"));
    }
    return node;
  }

  /** Waits until the scheduler has bound the pod, or refuses it because of the spread. */
  private String placed(String name) {
    PodResource pod = client.pods().inNamespace(namespace).withName(name);
    await(() -> {
      Pod now = pod.get();
      return now.getSpec().getNodeName() != null
          || now.getStatus().getConditions().toString().contains("topology spread");
    });
    String node = pod.get().getSpec().getNodeName();
    return node == null ? PENDING : node.substring(namespace.length() + 1);
  }

  private PersistentVolumeClaim claim() {
    String name = member().getSpec().volumeClaimName();
    return client.persistentVolumeClaims().inNamespace(namespace).withName(name).get();
  }

  private static void status(Resource<?> object, String yaml) {
    object.subresource("status").patch(MERGE, json("status: " + yaml));
  }

  private static String json(String yaml) {
    var serialization = client.getKubernetesSerialization();
    return serialization.asJson(serialization.unmarshal(yaml, Map.class));
  }
}
