package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.member.AuthAtStart;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.observe.Inventory.State;
import io.kvorum.operator.cluster.observe.Inventory.Volume;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.Applier;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.Owners;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What the runtime records and takes over, with a real API server and garbage collector. */
class AdoptionIT extends ApiServerFixture {
  private static final String FINAL_BACKUP =
      "auth: {enabled: true}, backup: {destination: {pvc: {claimName: safe}}}, deletion:"
          + " {finalBackup: true}";

  private KvorumCluster stored() {
    return client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get();
  }

  private void status(String yaml) {
    KvorumCluster changed = Serialization.clone(runtime.surroundings().cluster());
    changed.setStatus(Serialization.unmarshal(yaml, KvorumClusterStatus.class));
    runtime.writeStatus(changed);
  }

  private void formed() {
    pass();
    start();
    role(MEMBER, "Leader");
    status("clusterID: c1\nmemory: {rootSecret: kv-root}\n");
    client
        .resource(stored())
        .edit(cluster -> {
          cluster.addFinalizer(Api.FINALIZER);
          return cluster;
        });
    pass();
  }

  /** Returns when the garbage collector has done its part, which the operator may not have seen. */
  private void delete(DeletionPropagation propagation) {
    client.resource(stored()).withPropagationPolicy(propagation).delete();
    await(() -> stored().getMetadata().getFinalizers().equals(List.of(Api.FINALIZER)));
  }

  private void deleteAndRetain() {
    delete(DeletionPropagation.BACKGROUND);
    assertThat(runtime.surroundings().inventory().orphaned()).isFalse();
    runtime.finishDeletion();
    await(() ->
        stored() == null
            && member() == null
            && pod() == null
            && client.secrets().inNamespace(namespace).list().getItems().isEmpty());
  }

  private void applyAgain(String spec) {
    apply(spec);
    runtime = runtime();
  }

  private ConfigMap ownedConfigMap() {
    return new ConfigMapBuilder()
        .withNewMetadata()
        .withName("owned")
        .withLabels(Names.labels("kv"))
        .withNamespace(namespace)
        .withOwnerReferences(Owners.controlledBy(stored()))
        .endMetadata()
        .build();
  }

  private Map<String, String> config() {
    return client.configMaps().inNamespace(namespace).withName("kv-0-config").get().getData();
  }

  @Test
  void anOrphanDeletionKeepsEverythingAlsoWhenAFinalBackupWasWanted() {
    apply(FINAL_BACKUP);
    formed();
    String pod = pod().getMetadata().getUid();
    String password = text("kv-root", Secrets.PASSWORD);
    String authority = fingerprint("kv-peer-ca");

    delete(DeletionPropagation.ORPHAN);
    assertThat(runtime.surroundings().inventory().orphaned()).isTrue();
    runtime.orphanMembers();

    await(() -> stored() == null);
    assertThat(member().getMetadata().getFinalizers()).as("the namespace can be deleted").isEmpty();
    assertThat(member().getMetadata().getOwnerReferences())
        .as("the garbage collector has no reason to delete it")
        .isEmpty();
    applyAgain("auth: {enabled: true}");
    pass();
    assertThat(runtime.refusals()).isEmpty();
    assertThat(Owners.isOwner(stored(), member())).isTrue();
    assertThat(member().getMetadata().getFinalizers()).containsExactly(Api.FINALIZER);
    assertThat(
            Owners.isOwner(
                stored(), client.secrets().inNamespace(namespace).withName("kv-root").get()))
        .isTrue();
    assertThat(
            List.of(
                pod().getMetadata().getUid(),
                text("kv-root", Secrets.PASSWORD),
                fingerprint("kv-peer-ca")))
        .containsExactly(pod, password, authority);
  }

  @Test
  void anOrphanDeletionIsSeenAlthoughARunningReconcileHasGivenTheServiceItsOwnerBack() {
    formed();
    var service = client.services().inNamespace(namespace).withName(Names.metricsService("kv"));
    var owners = service.get().getMetadata().getOwnerReferences();

    delete(DeletionPropagation.ORPHAN);
    service.edit(it -> it.edit().editMetadata().withOwnerReferences(owners).endMetadata().build());

    assertThat(runtime.surroundings().inventory().orphaned()).isTrue();
  }

  @Test
  void aRemovedOwnerIsRepairedUnlessTheClusterIsBeingDeleted() {
    Clock clock = Clock.systemUTC();
    var applier =
        new Applier(client, new RefusalTracker(clock), clock, _ -> Optional.of("changed"), _ -> {});
    ConfigMap wanted = ownedConfigMap();
    var object = client.configMaps().inNamespace(namespace).withName("owned");
    applier.apply(wanted);
    object.edit(it -> it.edit().editMetadata().withOwnerReferences().endMetadata().build());
    applier.apply(wanted);
    assertThat(object.get().getMetadata().getOwnerReferences()).hasSize(1);
    formed();

    delete(DeletionPropagation.ORPHAN);
    applier.apply(wanted);

    assertThat(object.get().getMetadata().getOwnerReferences()).isEmpty();
  }

  @Test
  void theFirstReconcileOfAnOperatorDoesNotUndoAnOrphanDeletion() {
    apply(FINAL_BACKUP);
    formed();
    runtime = runtime();
    var beforeDeletion = runtime.surroundings();

    delete(DeletionPropagation.ORPHAN);
    runtime.applyBase(beforeDeletion);

    assertThat(runtime.surroundings().inventory().orphaned()).isTrue();
  }

  @Test
  void newContentIsWrittenWithoutUndoingAnOrphanDeletion() {
    apply(FINAL_BACKUP);
    formed();
    apply(FINAL_BACKUP + ", services: {client: {labels: {team: blue}}}");
    var beforeDeletion = runtime.surroundings();

    delete(DeletionPropagation.ORPHAN);
    runtime.applyBase(beforeDeletion);

    KvorumCluster deleted = stored();
    assertThat(client.services().inNamespace(namespace).list().getItems())
        .anyMatch(service -> service.getMetadata().getLabels().containsKey("team"))
        .noneMatch(service -> Owners.isOwner(deleted, service));
    assertThat(client.secrets().inNamespace(namespace).list().getItems())
        .isNotEmpty()
        .noneMatch(secret -> Owners.isOwner(deleted, secret));
  }

  @Test
  void aClusterThatWasReadBeforeItsOrphanDeletionDoesNotAdoptItsMembersAgain() {
    formed();
    var seen = runtime.surroundings();
    delete(DeletionPropagation.ORPHAN);
    seen.members().getFirst().setMetadata(member().getMetadata());

    runtime.applyBase(seen);

    assertThat(member().getMetadata().getOwnerReferences()).isEmpty();
  }

  @Test
  void anOrphanDeletionBetweenAReadAndItsWriteIsNotUndone() {
    formed();
    ConfigMap wanted = ownedConfigMap();
    client.resource(wanted).create();
    var deleteBeforeWrite =
        new Interceptor() {
          @Override
          public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
            if (request.method().equals("PATCH") && !stored().isMarkedForDeletion()) {
              delete(DeletionPropagation.ORPHAN);
            }
          }
        };

    try (var delayed =
        new KubernetesClientBuilder()
            .withHttpClientBuilderConsumer(
                http -> http.addOrReplaceInterceptor("delete", deleteBeforeWrite))
            .build()) {
      new Applier(delayed, new RefusalTracker(Clock.systemUTC()), Clock.systemUTC()).apply(wanted);
    }

    assertThat(client.resource(wanted).get().getMetadata().getOwnerReferences()).isEmpty();
  }

  @Test
  void aForegroundDeletionIsNoOrphanDeletionAlsoWhenAFinalBackupIsWanted() {
    apply(FINAL_BACKUP);
    formed();

    delete(DeletionPropagation.FOREGROUND);

    assertThat(runtime.surroundings().inventory().orphaned()).isFalse();
  }

  @Test
  void aClusterThatIsDeletedBeforeItHasConfirmedAnAdoptedVolumeDoesNotDeleteIt() {
    formed();
    deleteAndRetain();
    applyAgain("storage: {size: 1Gi, retention: {whenDeleted: Delete}}");
    Volume retained = runtime.surroundings().inventory().volumes().getFirst();
    assertThat(retained.state()).isEqualTo(State.RETAINED);
    assertThat(retained.clusterId()).isEqualTo(0xc1);

    runtime.adoptMember(new Action.AdoptMember(MEMBER, "token", Optional.of(retained.name())));
    assertThat(new Situation(runtime.surroundings()).member(MEMBER).orElseThrow().volumeLost())
        .isFalse();
    runtime.finishDeletion();

    assertThat(runtime.surroundings().inventory().volumes())
        .extracting(Volume::name, Volume::state)
        .containsExactly(tuple(retained.name(), State.LIVE));
  }

  @Test
  void aVolumeThatTheUserPassedOverIsNotAdoptedLater() {
    formed();
    deleteAndRetain();
    applyAgain("bootstrap: {empty: true}");
    status("clusterID: c2\n");

    pass();

    assertThat(runtime.surroundings().inventory().volumes())
        .extracting(Volume::state)
        .containsExactly(State.FORMER);
  }

  @Test
  void theFirstMemberFormsAClusterAndSetsRootsPasswordOnlyDuringTheBootstrap() {
    status("currentAction: {type: Bootstrap, member: kv-0}\n");
    pass();
    start();
    pass();
    assertThat(config()).containsKey(AuthAtStart.VARIABLE);
    assertThat(config().get(PodConfig.FILE)).contains("initial-cluster-state: 'new'");
    assertThat(pod().getMetadata().getLabels()).containsEntry(ClusterKeys.SERVING.name(), "false");
    String running = pod().getMetadata().getAnnotations().get(ClusterKeys.CONFIG_HASH.name());

    status("clusterID: c1\nmemory: {rootSecret: kv-root}\n");
    pass();

    assertThat(config()).containsOnlyKeys(PodConfig.FILE);
    assertThat(config().get(PodConfig.FILE)).contains("initial-cluster-state: 'existing'");
    assertThat(recognised(running, Set.of()).configHash())
        .as("the member needs no reload")
        .isEqualTo(runtime.surroundings().facts().configHash());
    assertThat(stored().getMetadata().getAnnotations())
        .containsEntry(ClusterKeys.CLUSTER_ID.name(), "c1");
  }

  @Test
  void aLocalVolumeIsLostWhileItsNodeDoesNotExist() {
    pass();
    start();
    PersistentVolume volume =
        client
            .resource(
                Serialization.unmarshal(
                    """
                    apiVersion: v1
                    kind: PersistentVolume
                    metadata: {name: %1$s}
                    spec:
                      capacity: {storage: 1Gi}
                      accessModes: [ReadWriteOnce]
                      claimRef: {namespace: %1$s, name: %2$s}
                      local: {path: /data}
                      nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%1$s]}]}]}}
                    """
                        .formatted(namespace, member().getSpec().volumeClaimName()),
                    PersistentVolume.class))
            .create();
    Node own = cordonedNode(namespace);
    Node other = cordonedNode(namespace + "-other");
    try {
      await(() -> runtime.surroundings().claims().getFirst().bound());

      client.resource(own).delete();

      await(() -> runtime.surroundings().claims().getFirst().lost());
    } finally {
      Stream.of(own, other, volume).forEach(object -> client.resource(object).delete());
    }
  }

  private static Node cordonedNode(String name) {
    return client
        .resource(
            new NodeBuilder()
                .withNewMetadata()
                .withName(name)
                .endMetadata()
                .withNewSpec()
                .withUnschedulable()
                .endSpec()
                .build())
        .create();
  }
}
