package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.storage.CSIDriverBuilder;
import io.fabric8.kubernetes.api.model.storage.StorageClassBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Storage;
import io.kvorum.operator.cluster.kubernetes.volume.ClaimCopies;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberSpec.JoinMode;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.Pem;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.StoreState;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The runtime on a real API server without nodes: what it writes is admitted, is written once, and is found again. */
class KubernetesRuntimeIT extends ApiServerFixture {

  @Test
  void whatIsWantedIsWrittenOnceAndNotAgain() {
    pass();
    start();
    await(() -> !pod().getStatus().getConditions().isEmpty()); // The scheduler has written the pod.
    pass();
    Map<String, String> versions = versions();
    assertThat(versions.keySet())
        .contains(
            "Service/kv-client", "Service/kv-peer", "Service/kv-metrics", "ConfigMap/kv-0-config", "ConfigMap/kv-ca", "Secret/kv-root", "Secret/kv-client-ca",
            "Secret/kv-peer-ca", "Secret/kv-0-client-tls", "Secret/kv-0-peer-tls", "Secret/kv-operator-tls", "Pod/kv-0");

    runtime = runtime();
    pass();
    pass();

    assertThat(versions()).isEqualTo(versions);
  }

  @Test
  void aServiceThatSomebodyChangedIsPutRight() {
    pass();
    client.services().inNamespace(namespace).withName("kv-client").edit(service -> {
      service.getSpec().setSelector(Map.of("app", "other"));
      return service;
    });
    runtime = runtime();
    pass();

    assertThat(client.services().inNamespace(namespace).withName("kv-client").get().getSpec().getSelector())
        .containsEntry(ClusterKeys.CLUSTER.name(), "kv")
        .containsEntry(ClusterKeys.SERVING.name(), "true");
  }

  @Test
  void aMemberItsClaimAndItsPodAreMadeOnceHoweverOftenAsked() {
    pass();
    start();
    Pod pod = pod();
    start();

    assertThat(pod().getMetadata().getUid()).isEqualTo(pod.getMetadata().getUid());
    KvorumMember member = member();
    assertThat(member.getMetadata().getFinalizers()).containsExactly(Api.FINALIZER);
    assertThat(member.getSpec().initialPeers()).containsExactly("kv-0=" + runtime.peerUrl(MEMBER));
    assertThat(pod.getMetadata().getOwnerReferences())
        .singleElement()
        .satisfies(owner -> assertThat(owner.getUid()).isEqualTo(member.getMetadata().getUid()));
    Observation seen = runtime.surroundings();
    assertThat(seen.claims()).singleElement().satisfies(claim -> {
      assertThat(claim.member()).isEqualTo(MEMBER);
      assertThat(claim.requestedBytes()).isEqualTo(1L << 30);
    });
    assertThat(seen.pods()).singleElement().satisfies(state -> {
      assertThat(state.templateHash()).isEqualTo(seen.facts().templateHash());
      assertThat(state.version()).isEqualTo("0.8.0");
      assertThat(state.ready()).isFalse();
    });
    assertThat(runtime.endpoints()).as("a pod without an address cannot be asked").isEmpty();
  }

  @Test
  void aGrowthThatTheApiServerRefusesIsTheClaimsProblem() {
    pass();
    start();
    assertThat(runtime.surroundings().claims().getFirst().resizeProblem()).isEmpty();
    apply("auth: {enabled: true}, storage: {size: 2Gi}");
    pass();
    runtime.growClaim(MEMBER, 2L << 30); // no volume is bound to it yet: its request cannot be changed

    assertThat(runtime.surroundings().claims()).singleElement().satisfies(claim -> {
      assertThat(claim.requestedBytes()).isEqualTo(1L << 30);
      assertThat(claim.resizeProblem().orElseThrow().message()).contains("immutable");
    });
  }

  @Test
  void whoRotatesCertificatesTellsThePodSoThatItsFilesAreRefreshed() {
    pass();
    start();
    pass();
    String before = pod().getMetadata().getAnnotations().get(ClusterKeys.CERTIFICATES_HASH.name());
    runtime.rotateCertificates(Phase.TRUST_BOTH);
    pass();

    assertThat(before).isNotEmpty();
    assertThat(pod().getMetadata().getAnnotations().get(ClusterKeys.CERTIFICATES_HASH.name())).isNotEqualTo(before);
  }

  @Test
  void aPodIsDeletedByItsUidAlone() {
    pass();
    start();
    String uid = pod().getMetadata().getUid();

    runtime.deletePod(MEMBER, UUID.randomUUID().toString());
    assertThat(pod().getMetadata().getUid()).isEqualTo(uid);

    runtime.deletePod(MEMBER, uid);
    await(() -> pod() == null);
    runtime.deletePod(MEMBER, uid);
  }

  @Test
  void aStatusThatSomebodyElseWroteMeanwhileIsNotOverwritten() {
    pass();
    KvorumCluster read = runtime.surroundings().cluster();
    client.resource(read).edit(cluster -> {
      cluster.getMetadata().setAnnotations(Map.of("touched", "yes"));
      return cluster;
    });
    KvorumCluster stale = new KvorumCluster();
    stale.setMetadata(read.getMetadata());
    stale.setSpec(read.getSpec());
    stale.setStatus(KvorumClusterStatus.EMPTY);

    assertThatThrownBy(() -> runtime.writeStatus(stale))
        .isInstanceOfSatisfying(KubernetesClientException.class, e -> assertThat(e.getCode()).isEqualTo(HttpURLConnection.HTTP_CONFLICT));
  }

  @Test
  void theBudgetFollowsTheVoters() {
    pass();
    create("kv-0", 0);
    create("kv-1", 1);
    role("kv-0", "Leader");
    pass();
    assertThat(client.policy().v1().podDisruptionBudget().inNamespace(namespace).withName("kv").get()).as("one voter has none").isNull();

    role("kv-1", "Voter");
    pass();
    assertThat(client.policy().v1().podDisruptionBudget().inNamespace(namespace).withName("kv").get().getSpec().getMinAvailable().getIntVal())
        .isEqualTo(2);

    role("kv-1", "Learner");
    pass();
    assertThat(client.policy().v1().podDisruptionBudget().inNamespace(namespace).withName("kv").get()).isNull();
  }

  @Test
  void theRoleOfAMemberReachesItsPodWithoutARestart() {
    apply("auth: {enabled: false}");
    pass();
    start();
    assertThat(pod().getMetadata().getLabels()).containsEntry(ClusterKeys.ROLE.name(), Names.LEARNER);
    role(MEMBER, "Voter");
    pass();
    assertThat(pod().getMetadata().getLabels()).containsEntry(ClusterKeys.ROLE.name(), Names.VOTER).containsEntry(ClusterKeys.SERVING.name(), "true");

    runtime.surroundings();
    runtime.serveClients(MEMBER, false);
    assertThat(pod().getMetadata().getLabels()).containsEntry(ClusterKeys.SERVING.name(), "false");
    pass();
    assertThat(pod().getMetadata().getLabels()).as("a pass leaves it so").containsEntry(ClusterKeys.SERVING.name(), "false");
  }

  @Test
  void aReloadableOptionReachesTheFileAndNotTheTemplate() {
    pass();
    start();
    pass();
    String template = runtime.surroundings().facts().templateHash();
    String before = pod().getMetadata().getAnnotations().get(ClusterKeys.CONFIG_HASH.name());

    apply("auth: {enabled: true}, config: {log-level: debug}");
    pass();

    assertThat(client.configMaps().inNamespace(namespace).withName("kv-0-config").get().getData().get("kvorum.yaml")).contains("log-level: 'debug'");
    Observation.Facts facts = runtime.surroundings().facts();
    assertThat(facts.templateHash()).isEqualTo(template);
    String after = pod().getMetadata().getAnnotations().get(ClusterKeys.CONFIG_HASH.name());
    assertThat(after).isNotEqualTo(before);
    assertThat(recognised(after, Set.of()).configHash()).isEqualTo(facts.configHash());
    assertThat(recognised(before, Set.of()).configHash()).isNotEqualTo(facts.configHash());
  }

  @Test
  void anAuthorityIsReplacedInThreePhasesEachConfirmedByWhatAMemberReports() {
    pass();
    start();
    pass();
    String oldAuthority = fingerprint("kv-peer-ca");
    String oldLeaf = fingerprint("kv-0-peer-tls");

    runtime.rotateCertificates(Phase.TRUST_BOTH);
    pass();
    pass();
    assertThat(runtime.certificates().phase()).isEqualTo(Phase.TRUST_BOTH);
    assertThat(fingerprint("kv-0-peer-tls")).as("while the member is silent").isEqualTo(oldLeaf);
    assertThat(Pem.certificates(text("kv-0-peer-tls", Secrets.AUTHORITY))).hasSize(2);

    overlap("0s");
    passesWithLeaf(oldLeaf);
    assertThat(runtime.certificates().phase()).isEqualTo(Phase.REISSUE_LEAVES);
    assertThat(fingerprint("kv-0-peer-tls")).isNotEqualTo(oldLeaf);
    assertThat(Pem.certificates(text("kv-0-peer-tls", Secrets.AUTHORITY))).as("while the member has its former leaf").hasSize(2);

    passesWithLeaf(fingerprint("kv-0-peer-tls"));
    assertThat(Pem.certificates(text("kv-0-peer-tls", Secrets.AUTHORITY))).hasSize(1);
    assertThat(runtime.certificates().phase()).isEqualTo(Phase.STABLE);
    assertThat(fingerprint("kv-peer-ca")).isNotEqualTo(oldAuthority);
  }

  /** Reconciles three times, each with a new operator. The member reports its current files, but this peer certificate. */
  private void passesWithLeaf(String peerLeaf) {
    for (int i = 0; i < 3; i++) {
      Set<String> reported = new HashSet<>(Set.of("PEER:" + peerLeaf, "CLIENT:" + fingerprint("kv-0-client-tls")));
      Pem.certificates(text("kv-0-peer-tls", Secrets.AUTHORITY)).forEach(ca -> reported.add("PEER_CA:" + Pem.fingerprint(ca)));
      runtime = runtime();
      Observation seen = runtime.surroundings();
      runtime.applyBase(new Observation(
          seen.at(), seen.cluster(), seen.members(), seen.pods(), seen.claims(), seen.nodes(), seen.operations(), seen.data(), seen.backups(),
          StoreState.UNKNOWN.withAnswers(List.of(recognised("", reported))), seen.facts(), seen.inventory()));
    }
  }

  @Test
  void givenSecretsAreUsedAndMissedWhenTheyDoNotExist() {
    apply("tls: {client: {mode: Secret, secretRef: mine}, peer: {mode: Managed}}, auth: {enabled: true, rootCredentialsSecretRef: root}");
    pass();

    assertThat(runtime.surroundings().facts().missingSecrets()).containsExactly("mine", "root");
    assertThat(client.secrets().inNamespace(namespace).withName("kv-client-ca").get()).isNull();
  }

  @Test
  void aRemovedMembersClaimIsKeptUnderTheOldIdOrDeleted() {
    pass();
    start();
    role(MEMBER, "Voter");
    create("kv-1", 1);

    runtime.deletePod(MEMBER, pod().getMetadata().getUid());
    runtime.releaseMember(MEMBER, true);
    runtime.releaseMember("kv-1", false);

    await(() -> client.resources(KvorumMember.class).inNamespace(namespace).list().getItems().isEmpty());
    assertThat(client.persistentVolumeClaims().inNamespace(namespace).list().getItems())
        .filteredOn(claim -> claim.getMetadata().getDeletionTimestamp() == null)
        .singleElement()
        .satisfies(claim -> assertThat(claim.getMetadata().getLabels()).containsEntry(ClusterKeys.FORMER_MEMBER_ID.name(), "ab12"));
    assertThat(runtime.surroundings().claims())
        .filteredOn(claim -> !claim.terminating())
        .singleElement()
        .satisfies(claim -> assertThat(claim.member()).isEmpty());
  }

  @Test
  void aDeletedClusterLeavesNothingButWhatItsPolicyKeeps() {
    pass();
    create(MEMBER, 0);
    role(MEMBER, "Leader");
    create("kv-1", 1);
    delete();

    await(() -> client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get() == null);
    await(() -> client.services().inNamespace(namespace).list().getItems().isEmpty());
    await(() -> client.secrets().inNamespace(namespace).list().getItems().isEmpty());
    assertThat(client.persistentVolumeClaims().inNamespace(namespace).list().getItems()).as("whenDeleted: Retain, but for one that never joined")
        .filteredOn(claim -> claim.getMetadata().getDeletionTimestamp() == null).singleElement()
        .satisfies(claim -> assertThat(claim.getMetadata().getAnnotations()).containsEntry(ClusterKeys.STOPPED_LAST.name(), "true"));
    assertThatThrownBy(() -> runtime.surroundings()).isInstanceOf(KubernetesRuntime.GoneException.class);
  }

  private void delete() {
    client.resource(runtime.surroundings().cluster()).edit(one -> {
      one.getMetadata().setFinalizers(List.of(Api.FINALIZER));
      return one;
    });
    client.resource(runtime.surroundings().cluster()).delete();
    pass();
    runtime.finishDeletion();
    await(() -> client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get() == null);
    await(() -> client.resources(KvorumMember.class).inNamespace(namespace).list().getItems().isEmpty());
  }

  @Test
  void aClusterOfTheSameNameGoesOnWithTheClaimThatWasLeft() {
    pass();
    create("kv-2", 2);
    role("kv-2", "Leader");
    String claim = client.resources(KvorumMember.class).inNamespace(namespace).withName("kv-2").get().getSpec().volumeClaimName();
    String uid = client.persistentVolumeClaims().inNamespace(namespace).withName(claim).get().getMetadata().getUid();
    delete();

    apply("auth: {enabled: true}, bootstrap: {volumeClaim: " + claim + "}");
    runtime = runtime();
    pass();
    assertThat(runtime.surroundings().claims()).singleElement().satisfies(left -> assertThat(left.member()).isEmpty());
    create("kv-2", 2);

    assertThat(runtime.surroundings().claims()).singleElement().satisfies(left -> {
      assertThat(left.member()).isEqualTo("kv-2");
      assertThat(left.uid()).isEqualTo(uid);
    });
    delete();
    assertThat(client.persistentVolumeClaims().inNamespace(namespace).withName(claim).get().getMetadata().getDeletionTimestamp()).as("it is left again").isNull();
  }

  @Test
  void whatTheFinalBackupNeedsOutlivesADeletionInTheForeground() {
    apply("auth: {enabled: true}, backup: {destination: {pvc: {claimName: safe}}}, deletion: {finalBackup: true}");
    pass();
    start();
    client.resource(runtime.surroundings().cluster()).edit(one -> {
      one.getMetadata().setFinalizers(List.of(Api.FINALIZER));
      return one;
    });
    pass();
    Set<String> needed = Set.of("Pod/kv-0", "KvorumMember/kv-0", "Secret/kv-root", "Secret/kv-operator-tls", "Secret/kv-0-peer-tls", "Service/kv-peer", "ConfigMap/kv-ca");

    client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").withPropagationPolicy(DeletionPropagation.FOREGROUND).delete();
    // The garbage collector is through when it has taken its own finalizer off.
    await(() -> client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get().getMetadata().getFinalizers().equals(List.of(Api.FINALIZER)));

    assertThat(versions()).containsKeys(needed.toArray(String[]::new));
    assertThat(member().getMetadata().getDeletionTimestamp()).isNull();
    assertThat(pod().getMetadata().getDeletionTimestamp()).isNull();
    pass();
    assertThat(runtime.rootPassword()).isEqualTo(text("kv-root", Secrets.PASSWORD)).isNotEmpty();

    runtime.deletePod(MEMBER, pod().getMetadata().getUid());
    runtime.finishDeletion();
    await(() -> client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get() == null);
    await(() -> client.services().inNamespace(namespace).list().getItems().isEmpty());
    await(() -> client.secrets().inNamespace(namespace).list().getItems().isEmpty());
  }

  @Test
  void aProtectedClusterOutlivesADeletionInTheForegroundAndGetsItsServicesBack() {
    apply("deletion: {protect: true}, services: {external: {type: NodePort}}");
    pass();
    start();
    client.resource(runtime.surroundings().cluster()).edit(one -> {
      one.getMetadata().setFinalizers(List.of(Api.FINALIZER));
      return one;
    });
    pass();

    client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").withPropagationPolicy(DeletionPropagation.FOREGROUND).delete();
    await(() -> client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get().getMetadata().getFinalizers().equals(List.of(Api.FINALIZER)));

    assertThat(versions()).containsKeys("Pod/kv-0", "Secret/kv-client-ca", "Service/kv-external").doesNotContainKey("Service/kv-metrics");
    assertThat(pod().getMetadata().getDeletionTimestamp()).isNull();
    runtime = runtime();
    pass();
    assertThat(versions()).containsKey("Service/kv-metrics");
    assertThat(runtime.surroundings().inventory().orphaned()).isFalse();
  }

  @Test
  void whoseTurnHasNotComeStaysWithTheImageThatItServedFrom() {
    pass();
    start();
    Pod serving = pod();
    report(serving, new PodStatusBuilder().withPhase("Running").addNewCondition().withType("Ready").withStatus("True").endCondition().build());
    pass();
    KvorumCluster served = runtime.surroundings().cluster();
    runtime.revisions().ifPresent(revisions -> revisions.write(RevisionRecord.first(served, revisions.wanted())));

    client.resource(
            Serialization.unmarshal(
                "apiVersion: kvorum.io/v1alpha1\nkind: KvorumCluster\nmetadata: {name: first, namespace: " + namespace
                    + "}\nspec: {version: 0.8.0, storage: {size: 1Gi}}\n",
                KvorumCluster.class))
        .create();
    KubernetesRuntime first = runtime("first", "other/kvorum");
    first.applyBase(first.surroundings());
    first.createMember(new Action.CreateMember("first-0", 0, JoinMode.SEED, "token"));
    first.surroundings();
    first.startPod(new Action.StartPod("first-0", List.of("first-0=" + first.peerUrl("first-0")), "token", StartMode.NEW));

    runtime = runtime("kv", "other/kvorum");
    Observation.Facts facts = runtime.surroundings().facts();
    assertThat(facts.turn()).contains(namespace + "/first is the first to run other/kvorum:0.8.0");
    assertThat(facts.templateHash()).as("nothing to restart").isEqualTo(serving.getMetadata().getAnnotations().get(ClusterKeys.TEMPLATE_HASH.name()));

    runtime.deletePod(MEMBER, serving.getMetadata().getUid());
    await(() -> pod() == null);
    start();
    assertThat(pod().getSpec().getContainers().getFirst().getImage()).isEqualTo("kvorum/kvorum:0.8.0");
  }

  @Test
  void aMembersClaimThatHasLostItsLabelIsNotLost() {
    pass();
    start();
    client.persistentVolumeClaims().inNamespace(namespace).withName(member().getSpec().volumeClaimName()).edit(claim -> {
      claim.getMetadata().getLabels().remove(ClusterKeys.CLUSTER.name());
      return claim;
    });
    assertThat(runtime.surroundings().claims()).singleElement().satisfies(claim -> assertThat(claim.member()).isEqualTo(MEMBER));
  }

  @Test
  void aCopyThatTheDriverCannotMakeIsNotWaitedFor() {
    String driver = "no-clones-" + namespace;
    client.resource(new StorageClassBuilder().withNewMetadata().withName(driver).endMetadata().withProvisioner(driver).withVolumeBindingMode("Immediate").build()).create();
    client.resource(new CSIDriverBuilder().withNewMetadata().withName(driver).endMetadata().withNewSpec().endSpec().build()).create();
    KvorumCluster cluster = runtime.surroundings().cluster();
    PersistentVolumeClaim wanted = Storage.claim(cluster, MEMBER, "data-kv-0-u", new Quantity("1Gi"));
    wanted.getSpec().setStorageClassName(driver);
    PersistentVolumeClaim original = client.resource(wanted).create();
    ClaimCopies copies = new ClaimCopies(client, new Writes(client, new RefusalTracker(Clock.systemUTC())), Clock.systemUTC());
    copies.copy(cluster, MEMBER, original, "");
    copies.copy(cluster, MEMBER, original, "");
    assertThat(runtime.surroundings().claims()).singleElement().satisfies(claim -> assertThat(claim.copied()).as("it may still be made").isFalse());

    PersistentVolumeClaim copy = client.persistentVolumeClaims().inNamespace(namespace).withName(Names.copyOf(original.getMetadata().getName())).get();
    client.resource(
            new EventBuilder()
                .withNewMetadata().withName("failed").withNamespace(namespace).endMetadata()
                .withNewInvolvedObject().withKind("PersistentVolumeClaim").withNamespace(namespace).withName(copy.getMetadata().getName())
                .withUid(copy.getMetadata().getUid()).endInvolvedObject()
                .withType("Warning").withReason("ProvisioningFailed").withMessage("CSI driver does not support clone operations")
                .build())
        .create();
    Clock later = Clock.offset(Clock.systemUTC(), ClaimCopies.AFTER_FAILURE.plusSeconds(1));
    new ClaimCopies(client, new Writes(client, new RefusalTracker(later)), later).copy(cluster, MEMBER, original, "");

    assertThat(runtime.surroundings().claims()).filteredOn(claim -> claim.member().equals(MEMBER)).singleElement()
        .satisfies(claim -> assertThat(claim.copied()).as("the recovery goes on").isTrue());
    assertThat(client.persistentVolumeClaims().inNamespace(namespace).withName(original.getMetadata().getName()).get().getMetadata().getAnnotations())
        .hasEntrySatisfying(ClusterKeys.NO_COPY.name(), why -> assertThat(why).contains("does not support clone"));
  }

  @Test
  void eventsReachTheObjectTheyAreAbout() {
    pass();
    runtime.publish(new PlannedEvent(EventReason.QUORUM_LOST, "", "two of three do not answer"));

    assertThat(client.events().v1().events().inNamespace(namespace).list().getItems()).singleElement().satisfies(event -> {
      assertThat(event.getReason()).isEqualTo("QuorumLost");
      assertThat(event.getType()).isEqualTo("Warning");
      assertThat(event.getRegarding().getName()).isEqualTo("kv");
    });
  }

  @Test
  void aClaimIsAskedToGrow() {
    pass();
    create(MEMBER, 0);
    apply("storage: {size: 2Gi}, auth: {enabled: true}");
    runtime.surroundings();

    // Only a bound claim of an expandable class may grow, and nothing binds here: the refusal is the API server's, about this very change.
    runtime.growClaim(MEMBER, 2L << 30);
    assertThat(runtime.surroundings().claims())
        .singleElement()
        .satisfies(claim -> assertThat(claim.resizeProblem().orElseThrow().message()).contains("spec is immutable after creation except"));
  }

  @Test
  void theMemberOfARestoreThatCanBeUndoneGetsNoClientsAndMayShareANode() {
    apply("auth: {enabled: false}");
    pass();
    start();
    Pod ordinary = pod();
    assertThat(ordinary.getMetadata().getLabels()).containsEntry(ClusterKeys.SERVING.name(), "true");
    assertThat(ordinary.getSpec().getTopologySpreadConstraints()).anyMatch(one -> one.getWhenUnsatisfiable().equals("DoNotSchedule"));
    runtime.deletePod(MEMBER, ordinary.getMetadata().getUid());
    await(() -> pod() == null);

    client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").subresource("status")
        .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"status\": {\"currentAction\": {\"type\": \"RestoreInPlace\", \"member\": \"" + MEMBER + "\", \"step\": \"Start\"}}}");
    runtime = runtime();
    start();
    assertThat(pod().getMetadata().getLabels()).containsEntry(ClusterKeys.SERVING.name(), "false");
    assertThat(pod().getSpec().getTopologySpreadConstraints()).noneMatch(one -> one.getWhenUnsatisfiable().equals("DoNotSchedule"));
  }
}
