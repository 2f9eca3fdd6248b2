package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceQuotaBuilder;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.events.v1.Event;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.desired.Storage;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.cluster.kubernetes.volume.ClaimCopies;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Names;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Rejections by a real API server, its quotas and its scheduler, and name conflicts, appear in the
 * status and in one Event. Other owners' objects stay unchanged.
 */
class RefusalsIT extends ApiServerFixture {

  /** Runs complete reconciles in which no member responds. */
  private KvorumClusterStatus passes(int count) {
    try (GrpcStoreAdmin store = new GrpcStoreAdmin(runtime::access, Clock.systemUTC())) {
      ClusterEngine engine =
          new ClusterEngine(
              runtime,
              store,
              new Planner()::plan,
              StatusWriter::status,
              ClusterEngine.Progress.NONE);
      for (int i = 0; i < count; i++) {
        engine.pass();
      }
    }
    return client
        .resources(KvorumCluster.class)
        .inNamespace(namespace)
        .withName("kv")
        .get()
        .getStatus();
  }

  private static Condition condition(KvorumClusterStatus status, String type) {
    return status.condition(type).orElseThrow();
  }

  private List<Event> events(String reason) {
    return client.events().v1().events().inNamespace(namespace).list().getItems().stream()
        .filter(event -> event.getReason().equals(reason))
        .toList();
  }

  private ObjectMetaBuilder named(String name) {
    return new ObjectMetaBuilder()
        .withName(name)
        .withNamespace(namespace)
        .addToLabels("app", "storefront");
  }

  @Test
  void objectsOfOthersAreNeitherTakenOverNorDeleted() {
    List<HasMetadata> theirs =
        List.of(
            new ServiceBuilder()
                .withMetadata(named("kv-client").build())
                .withNewSpec()
                .addToSelector("app", "storefront")
                .addNewPort()
                .withPort(80)
                .endPort()
                .endSpec()
                .build(),
            new ServiceBuilder()
                .withMetadata(named("kv-external").build())
                .withNewSpec()
                .addNewPort()
                .withPort(80)
                .endPort()
                .endSpec()
                .build(),
            new ConfigMapBuilder()
                .withMetadata(named("kv-ca").build())
                .addToData("ca.crt", "theirs")
                .build(),
            new PodDisruptionBudgetBuilder()
                .withMetadata(named("kv").build())
                .withNewSpec()
                .withNewMaxUnavailable(1)
                .endSpec()
                .build());
    List<HasMetadata> before =
        theirs.stream()
            .map(object -> client.resource(object).create())
            .map(HasMetadata.class::cast)
            .toList();

    KvorumClusterStatus status = passes(4);

    for (HasMetadata object : before) {
      ObjectMeta now = client.resource(object).get().getMetadata();
      assertThat(now.getUid()).as(object.getKind()).isEqualTo(object.getMetadata().getUid());
      assertThat(now.getOwnerReferences()).as(object.getKind()).isEmpty();
      assertThat(now.getManagedFields())
          .as(object.getKind())
          .extracting(ManagedFieldsEntry::getManager)
          .doesNotContain(Names.FIELD_MANAGER);
    }
    assertThat(condition(status, "Ready").status()).isEqualTo(Status.FALSE);
    assertThat(condition(status, "Ready").message())
        .contains(
            "Service kv-client: it exists already and does not belong to this cluster",
            "ConfigMap kv-ca: it exists already");
    assertThat(events("NameTaken"))
        .as("one for each object, however many passes")
        .extracting(Event::getNote)
        .hasSize(2);
    assertThat(client.services().inNamespace(namespace).withName("kv-peer").get())
        .as("the rest goes on")
        .isNotNull();
    assertThat(pod()).isNotNull();

    client.services().inNamespace(namespace).withName("kv-client").delete();
    assertThat(condition(passes(1), "Ready").message()).doesNotContain("kv-client");
    assertThat(
            client
                .services()
                .inNamespace(namespace)
                .withName("kv-client")
                .get()
                .getMetadata()
                .getOwnerReferences())
        .hasSize(1);
  }

  private void enforceQuota(String resource, String limit) {
    client
        .resource(
            new ResourceQuotaBuilder()
                .withMetadata(named("q").build())
                .withNewSpec()
                .addToHard(resource, new Quantity(limit))
                .endSpec()
                .build())
        .create();
    await(() -> {
      var quota = client.resourceQuotas().inNamespace(namespace).withName("q").get();
      return quota.getStatus() != null
          && quota.getStatus().getHard() != null
          && !quota.getStatus().getHard().isEmpty();
    });
  }

  @Test
  void aQuotaThatRefusesThePodIsToldInItsOwnWords() {
    enforceQuota("limits.memory", "10Gi");

    KvorumClusterStatus status = passes(6);

    for (String type : List.of("Ready", "Progressing")) {
      assertThat(condition(status, type).message())
          .as(type)
          .contains("Pod kv-0", "failed quota: q: must specify limits.memory");
    }
    assertThat(events("ObjectRefused"))
        .singleElement()
        .satisfies(event -> {
          assertThat(event.getType()).isEqualTo("Warning");
          assertThat(event.getNote()).contains("must specify limits.memory");
        });
    assertThat(events("MemberCreated")).hasSize(1);

    client.resourceQuotas().inNamespace(namespace).withName("q").delete();
    await(() -> !condition(passes(1), "Ready").message().contains("quota") && pod() != null);
  }

  @Test
  void aClaimThatIsRefusedLeavesNoMemberWithoutData() {
    enforceQuota("persistentvolumeclaims", "0");

    KvorumClusterStatus status = passes(4);

    assertThat(member()).isNull();
    assertThat(events("MemberCreated")).as("told once, not with each attempt").hasSizeLessThan(2);
    assertThat(condition(status, "Progressing").message())
        .contains("PersistentVolumeClaim data-kv-0", "exceeded quota: q");
  }

  @Test
  void whatKeepsTheFirstMemberFromRunningIsToldWhileTheClusterBegins() {
    passes(4);
    await(() ->
        pod().getStatus().getConditions().stream()
            .anyMatch(one -> "Unschedulable".equals(one.getReason())));

    KvorumClusterStatus status = passes(1);

    assertThat(condition(status, "Ready").message()).contains("kv-0: Unschedulable: ");
    assertThat(condition(status, "Progressing").message())
        .contains("the first member is kv-0", "Unschedulable");
  }

  @Test
  void namesAndLabelsThatCannotWorkAreRefusedWhenTheyAreApplied() {
    for (String name : List.of("my.db", "2024-orders", "kv-")) {
      assertThatThrownBy(() -> create(name, ""))
          .as(name)
          .isInstanceOf(KubernetesClientException.class);
    }
    assertThatThrownBy(() -> create("labelled", "services: {client: {labels: {team: 'my team'}}}"))
        .hasMessageContaining("should match");
    assertThatThrownBy(() ->
            create(
                "placed",
                "backup: {destination: {s3: {bucket: safe, prefix: 'x"
                    + " $(AWS_SECRET_ACCESS_KEY)'}}}"))
        .hasMessageContaining("should match");
    create(
        "fine",
        "services: {client: {labels: {team: my.team_1}}}, backup: {destination: {s3: {bucket: safe,"
            + " prefix: /shop/kv/, endpoint: 'https://s3.shop:9000'}}}");
  }

  private void create(String name, String spec) {
    KvorumCluster cluster =
        Serialization.unmarshal(
            "apiVersion: "
                + Api.GROUP
                + "/"
                + Api.VERSION
                + "\nkind: KvorumCluster\nmetadata: {name: "
                + name
                + ", namespace: "
                + namespace
                + "}\nspec: {version: 0.8.0, storage: {size: 1Gi}, "
                + spec
                + "}\n",
            KvorumCluster.class);
    client.resource(cluster).create();
  }

  @Test
  void aPodThatCopiesAMembersLabelsIsNoMember() {
    pass();
    start();
    var copy = pod();
    copy.setMetadata(
        new ObjectMetaBuilder()
            .withName("kv-0-debug")
            .withNamespace(namespace)
            .withLabels(copy.getMetadata().getLabels())
            .build());
    copy.setStatus(null);
    client.resource(copy).create();

    assertThat(runtime.surroundings().pods())
        .singleElement()
        .satisfies(pod -> assertThat(pod.uid()).isEqualTo(pod().getMetadata().getUid()));
    assertThat(Map.copyOf(copy.getMetadata().getLabels())).isNotEmpty();
  }

  @Test
  void aRegionMayHaveAnyName() {
    create("placed", "backup: {destination: {s3: {bucket: safe, region: dc_1.rack2}}}");
  }

  @Test
  void aCopyOfAMemberObjectIsNoMember() {
    create(MEMBER, 0);
    var copy = member();
    copy.setMetadata(named("kv-0-saved").addToLabels(copy.getMetadata().getLabels()).build());
    client.resource(copy).create();

    assertThat(runtime.surroundings().members()).hasSize(1);
  }

  @Test
  void aClaimOfSomebodyElseWithTheNameOfACopyIsNotDeleted() {
    KvorumCluster cluster = runtime.surroundings().cluster();
    var original =
        client.resource(Storage.claim(cluster, MEMBER, "data", new Quantity("1Gi"))).create();
    var theirs = Storage.claim(cluster, MEMBER, "any", new Quantity("1Gi"));
    theirs.setMetadata(named(Names.copyOf("data")).build());
    client.resource(theirs).create();
    Clock later = Clock.offset(Clock.systemUTC(), ClaimCopies.PATIENCE.multipliedBy(2));

    new ClaimCopies(client, new Writes(client, new RefusalTracker(later)), later)
        .copy(cluster, MEMBER, original, "");

    assertThat(client.resource(theirs).get().isMarkedForDeletion()).isFalse();
    assertThat(client.resource(original).get().getMetadata().getAnnotations())
        .hasEntrySatisfying(
            ClusterKeys.NO_COPY.name(), why -> assertThat(why).contains("exists already"));
  }

  @Test
  void whatHoldsTheFinalBackupHasNoLabelThatArgoCdPrunesBy() {
    apply("deletion: {finalBackup: true}, backup: {destination: {s3: {bucket: safe}}}");
    pass();

    var hold = client.secrets().inNamespace(namespace).withName(Names.finalBackup("kv")).get();
    assertThat(hold.getMetadata().getLabels()).doesNotContainKey(Names.INSTANCE);
  }
}
