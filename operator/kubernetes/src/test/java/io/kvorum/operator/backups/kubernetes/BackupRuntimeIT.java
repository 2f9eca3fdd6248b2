package io.kvorum.operator.backups.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.apps.ControllerRevision;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.run.BackupObservation;
import io.kvorum.operator.backups.run.BackupPlan;
import io.kvorum.operator.backups.run.BackupPlanner;
import io.kvorum.operator.backups.run.JobState;
import io.kvorum.operator.cluster.kubernetes.UntrustedInputsIT;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.FreshCaches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.runtime.OperatorVersion;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups on a real API server whose Job controller runs, without nodes: the test plays the kubelet. */
public class BackupRuntimeIT extends ApiServerFixture {
  private static final String BACKUP = "nightly";
  private static final String S3 =
      "destination: {s3: {bucket: safe, endpoint: 'https://s3', pathStyle: true, caSecretRef: ca, credentialsSecretRef: key}}\nencryptionKeySecretRef: backup-key\n";

  private BackupRuntime backups;

  @BeforeEach
  void backup() {
    backups =
        new BackupRuntime(
            new Installation(
                client, new FreshCaches(client), new Defaults("kvorum/kvorum", "cluster.local"), Clock.systemUTC(), new SecureRandom(), "it"),
            new FreshBackups());
    KvorumBackup made = new KvorumBackup();
    made.setMetadata(new ObjectMetaBuilder().withName(BACKUP).withNamespace(namespace).withFinalizers(Api.FINALIZER).build());
    made.setSpec(new KvorumBackupSpec("kv", null, null, null, null, KvorumBackupSpec.DeletionPolicy.DELETE));
    client.resource(made).create();
  }

  private KvorumBackup read() {
    return client.resources(KvorumBackup.class).inNamespace(namespace).withName(BACKUP).get();
  }

  public static final class FreshBackups implements BackupCaches {
    @Override
    public List<KvorumBackup> backups(String namespace) {
      return client.resources(KvorumBackup.class).inNamespace(namespace).list().getItems();
    }

    @Override
    public List<KvorumBackupSchedule> schedules(String namespace) {
      return client.resources(KvorumBackupSchedule.class).inNamespace(namespace).list().getItems();
    }

    @Override
    public List<Job> jobs(KvorumBackup backup) {
      return List.of();
    }
  }

  private BackupAction.CreateJob job(BackupJob.Kind kind) {
    BackupStorage storage = BackupStorage.of(Serialization.unmarshal(S3, BackupSpec.class)).orElseThrow();
    return new BackupAction.CreateJob(BackupJob.name(BACKUP, kind, 1), kind, "nightly-id", storage, KvorumBackupSpec.Type.FULL, MEMBER, 0, Duration.ofHours(1), false);
  }

  private Pod podOf(String job) {
    return client.pods().inNamespace(namespace).withLabel("batch.kubernetes.io/job-name", job).list().getItems().stream().findFirst().orElse(null);
  }

  private JobState state() {
    return backups.observe(read()).jobs().stream().findFirst().orElse(null);
  }

  @Test
  void aJobIsMadeOnceIsAdmittedWhereOnlyRestrictedPodsAreAndItsResultIsRead() {
    BackupAction.CreateJob create = job(BackupJob.Kind.BACKUP);
    backups.execute(create, backups.observe(read()));
    backups.execute(create, backups.observe(read()));

    Job made = client.batch().v1().jobs().inNamespace(namespace).withName(create.name()).get();
    assertThat(made.getMetadata().getOwnerReferences()).singleElement().satisfies(owner -> assertThat(owner.getUid()).isEqualTo(read().getMetadata().getUid()));
    await(() -> podOf(create.name()) != null);
    assertThat(state().phase()).isEqualTo(JobState.Phase.WAITING);

    ended(create.name(), "{\"ok\":true,\"command\":\"backup\",\"id\":\"nightly-id\",\"toRevision\":7}");
    await(() -> state().phase() == JobState.Phase.SUCCEEDED);
    assertThat(state().result().map(JobResult::toRevision)).contains(7L);
  }

  @ParameterizedTest
  @CsvSource({"ReadWriteOnce, true", "ReadWriteMany, false"})
  void onlyAPvcOfOneNodeKeepsItsJobsTogether(String mode, boolean together) {
    String claim = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: b}\nspec: {accessModes: [%s], resources: {requests: {storage: 1Gi}}}";
    client.resource(claim.formatted(mode)).inNamespace(namespace).create();
    BackupStorage storage = BackupStorage.of(Serialization.unmarshal("destination: {pvc: {claimName: b}}", BackupSpec.class)).orElseThrow();
    var create = new BackupAction.CreateJob("j", BackupJob.Kind.LIST, "id", storage, KvorumBackupSpec.Type.FULL, MEMBER, 0, Duration.ofHours(1), false);
    backups.execute(create, backups.observe(read()));

    Job made = client.batch().v1().jobs().inNamespace(namespace).withName("j").get();
    assertThat(made.getSpec().getTemplate().getSpec().getAffinity() != null).isEqualTo(together);
  }

  /** What a kubelet reports of a container that has ended well. */
  private void ended(String job, String message) {
    String status =
        Serialization.asJson(
            Map.of(
                "status",
                Map.of(
                    "phase", "Succeeded", "containerStatuses",
                    List.of(
                        Map.of(
                            "name", "kvorum", "image", "i", "imageID", "i", "ready", false, "restartCount", 0, "state",
                            Map.of("terminated", Map.of("exitCode", 0, "message", message)))))));
    client.pods().resource(podOf(job)).subresource("status").patch(
        PatchContext.of(PatchType.STRATEGIC_MERGE), status);
  }

  @Test
  void verificationAndDeletionAreAdmittedToo() {
    for (BackupJob.Kind kind : List.of(BackupJob.Kind.VERIFY, BackupJob.Kind.DELETE, BackupJob.Kind.LIST)) {
      backups.execute(job(kind), backups.observe(read()));
      await(() -> podOf(job(kind).name()) != null);
    }
  }

  @Test
  void aDeletedJobTakesItsPodsAlong() {
    BackupAction.CreateJob create = job(BackupJob.Kind.VERIFY);
    backups.execute(create, backups.observe(read()));
    await(() -> podOf(create.name()) != null);

    backups.execute(new BackupAction.DeleteJob(create.name()), backups.observe(read()));
    backups.execute(new BackupAction.DeleteJob(create.name()), backups.observe(read()));

    await(() -> backups.observe(read()).jobs().isEmpty());
    await(() -> podOf(create.name()) == null);
  }

  @Test
  void aStatusIsWrittenWhenItDiffersAndNeverOverASomebodyElses() {
    KvorumBackup before = read();
    KvorumBackupStatus running = Serialization.unmarshal("phase: Running\nsource: kv-0\n", KvorumBackupStatus.class);
    backups.write(before, running);
    String version = read().getMetadata().getResourceVersion();
    backups.write(read(), running);
    assertThat(read().getMetadata().getResourceVersion()).isEqualTo(version);
    assertThat(read().known().source()).isEqualTo("kv-0");

    KvorumBackupStatus failed = Serialization.unmarshal("phase: Failed\n", KvorumBackupStatus.class);
    assertThatThrownBy(() -> backups.write(before, failed))
        .isInstanceOfSatisfying(KubernetesClientException.class, e -> assertThat(e.getCode()).isEqualTo(HttpURLConnection.HTTP_CONFLICT));
  }

  @ParameterizedTest
  @EnumSource(DeletionPropagation.class)
  void anOrphanDeletionIsStillSeenAfterTheGarbageCollectorHasFinished(DeletionPropagation cascade) {
    KvorumBackupStatus completed = Serialization.unmarshal("phase: Completed\nartefact: {id: i}\n", KvorumBackupStatus.class);
    backups.remember(read(), completed);
    assertThat(read().getMetadata().getAnnotations()).containsKey(BackupKeys.STORED_STATUS.name());
    awaitGarbageCollector();

    client.resource(read()).withPropagationPolicy(cascade).delete();
    await(() -> read().getFinalizers().equals(List.of(Api.FINALIZER)));

    BackupObservation seen = backups.observe(read());
    assertThat(seen.orphaned()).isEqualTo(cascade == DeletionPropagation.ORPHAN);
    backups.execute(new BackupAction.Release(), seen);
    assertThat(client.apps().controllerRevisions().inNamespace(namespace).list().getItems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', textBlock = """
      KvorumOperation | clusterRef: kv, restoreInPlace: {backupRef: nightly, acknowledgeDataLoss: true}   | {"phase": "Succeeded"}
      KvorumCluster   | version: 0.8.0, storage: {size: 1Gi}, bootstrap: {recovery: {backupRef: nightly}} | {"clusterID": "c1"}
      """)
  void aDeletionWaitsForTheRestoreThatNamesTheBackup(String kind, String spec, String finished) {
    backups.write(read(), Serialization.unmarshal("phase: Completed\nartefact: {id: i}\n" + S3, KvorumBackupStatus.class));
    var restore = client.resource("apiVersion: kvorum.io/v1alpha1\nkind: %s\nmetadata: {name: back}\nspec: {%s}".formatted(kind, spec)).inNamespace(namespace);
    restore.create();
    client.resource(read()).delete();

    BackupPlan waiting = new BackupPlanner().plan(backups.observe(read()));
    assertThat(waiting.action()).isEmpty();
    assertThat(waiting.status().message()).contains(kind + " back");

    restore.subresource("status").patch(PatchContext.of(PatchType.JSON_MERGE), "{\"status\": " + finished + "}");
    assertThat(new BackupPlanner().plan(backups.observe(read())).action()).containsInstanceOf(BackupAction.CreateJob.class);
  }

  /** It orphans only the dependents that it knows. Once it has deleted a later one whose owner does not exist, it knows the earlier ones. */
  private void awaitGarbageCollector() {
    ControllerRevision marker = client.apps().controllerRevisions().inNamespace(namespace).list().getItems().getFirst();
    ControllerRevision later = marker.edit().editMetadata().withName("later").withUid(null).withResourceVersion(null)
        .editFirstOwnerReference().withName("gone").withUid("00000000-0000-0000-0000-000000000000").endOwnerReference().endMetadata().build();
    client.resource(later).create();
    await(() -> client.resource(later).get() == null);
  }

  @Test
  void aRestoredJobIsSeenAsStrayAndCanBeDeleted() {
    BackupAction.CreateJob create = job(BackupJob.Kind.BACKUP);
    backups.execute(create, backups.observe(read()));
    client.batch().v1().jobs().inNamespace(namespace).withName(create.name())
        .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"metadata\":{\"ownerReferences\":null}}");
    BackupObservation seen = backups.observe(read());
    assertThat(seen.jobs()).isEmpty();
    assertThat(seen.strayJobs()).containsExactly(create.name());

    await(() -> podOf(create.name()) != null);
    await(() -> deletesStray(create.name()));
  }

  /** A status update of the Job controller can get ahead of the deletion; the next pass repeats it. */
  private boolean deletesStray(String job) {
    try {
      backups.execute(new BackupAction.DeleteJob(job), backups.observe(read()));
    } catch (KubernetesClientException e) {
      assertThat(e.getCode()).isEqualTo(HttpURLConnection.HTTP_CONFLICT);
    }
    return backups.observe(read()).strayJobs().isEmpty();
  }

  @Test
  void lookAlikeJobsAndPodsAndAGarbledMarkerChangeNothing() throws IOException {
    BackupAction.CreateJob create = job(BackupJob.Kind.BACKUP);
    backups.execute(create, backups.observe(read()));
    await(() -> podOf(create.name()) != null);
    Job made = client.batch().v1().jobs().inNamespace(namespace).withName(create.name()).get();
    Job template = made.edit().editSpec().withSelector(null).withSuspend(true).editTemplate().withMetadata(null).endTemplate().endSpec().build();
    UntrustedInputsIT.lookAlike(template, Map.of());
    UntrustedInputsIT.lookAlike(template, Map.of(BackupKeys.BACKUP_JOB.name(), "garbled"));
    Pod pod = UntrustedInputsIT.lookAlike(podOf(create.name()).edit().editMetadata().withOwnerReferences().withLabels(Map.of()).endMetadata().build(),
        Map.of("batch.kubernetes.io/job-name", create.name()));
    report(pod, Serialization.unmarshal(
        "containerStatuses: [{name: kvorum, image: i, imageID: i, ready: false, restartCount: 0, state: {terminated: {exitCode: 0, message: '{\"ok\":true}'}}}]", PodStatus.class));
    assertThat(backups.observe(read()).jobs()).extracting(JobState::name, JobState::phase).containsExactly(tuple(create.name(), JobState.Phase.WAITING));

    backups.write(read(), Serialization.unmarshal("phase: Completed\nartefact: {id: i, version: 0.7.0}\n", KvorumBackupStatus.class));
    client.resource(runtime.surroundings().cluster()).delete();
    ControllerRevision marker = client.apps().controllerRevisions().inNamespace(namespace).list().getItems().getFirst();
    UntrustedInputsIT.annotate(marker, Map.of("kvorum.io/job-settings", "garbled"));
    backups.execute(job(BackupJob.Kind.DELETE), backups.observe(read()));
    UntrustedInputsIT.annotate(marker, Map.of("kvorum.io/backup-uid", "other", "kvorum.io/job-settings", "{\"image\": {\"repository\": \"other\"}}"));
    backups.execute(job(BackupJob.Kind.VERIFY), backups.observe(read()));
    for (BackupJob.Kind kind : List.of(BackupJob.Kind.DELETE, BackupJob.Kind.VERIFY)) {
      Job found = client.batch().v1().jobs().inNamespace(namespace).withName(job(kind).name()).get();
      assertThat(found.getSpec().getTemplate().getSpec().getContainers().getFirst().getImage()).isEqualTo("kvorum/kvorum:" + OperatorVersion.read());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theClusterSeesWhetherThePvcOfABackupExists(boolean exists) {
    if (exists) {
      client.resource("apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: vault}\nspec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}")
          .inNamespace(namespace).create();
    }
    backups.write(read(), Serialization.unmarshal("phase: Completed\nartefact: {id: i}\ndestination: {pvc: {claimName: vault}}\n", KvorumBackupStatus.class));
    assertThat(runtime.surroundings().backups().lostClaims()).isEqualTo(exists ? Set.of() : Set.of("vault"));
  }

  @Test
  void aJobWhosePodWasEvictedSaysSo() {
    BackupAction.CreateJob create = job(BackupJob.Kind.BACKUP);
    backups.execute(create, backups.observe(read()));
    await(() -> podOf(create.name()) != null);
    assertThat(client.pods().resource(podOf(create.name())).evict()).isTrue();
    await(() -> state().phase() == JobState.Phase.FAILED);
    assertThat(state().result().map(JobResult::reason)).contains("Evicted");
  }

  @Test
  void aStatusForAnotherBackupIsSkippedIfThatHasChanged() {
    KvorumBackup stale = read();
    backups.write(stale, Serialization.unmarshal("phase: Running\n", KvorumBackupStatus.class));
    KvorumBackupStatus failed = Serialization.unmarshal("phase: Failed\n", KvorumBackupStatus.class);
    backups.execute(new BackupAction.WriteStatuses(List.of(new BackupAction.WriteStatuses.Update(stale, failed))), backups.observe(read()));
    assertThat(read().known().phase()).isEqualTo(KvorumBackupStatus.Phase.RUNNING);
    backups.execute(new BackupAction.WriteStatuses(List.of(new BackupAction.WriteStatuses.Update(read(), failed))), backups.observe(read()));
    assertThat(read().known().phase()).isEqualTo(KvorumBackupStatus.Phase.FAILED);
  }

  @Test
  void aNamespaceThatEndsIsSeen() {
    client.resource(read()).delete();
    assertThat(backups.observe(read()).namespaceEnds()).isFalse();
    client.namespaces().withName(namespace).delete();

    BackupObservation seen = backups.observe(read());
    assertThat(seen.namespaceEnds()).isTrue();
    new Writes(client, new RefusalTracker(Clock.systemUTC())).release(read(), Api.FINALIZER);
  }

  @Test
  void aWaitingJobIsReplacedWhenItsClusterChanges() {
    BackupAction.CreateJob create = job(BackupJob.Kind.BACKUP);
    backups.execute(create, backups.observe(read()));
    assertThat(backups.observe(read()).strayJobs()).isEmpty();

    apply("auth: {enabled: true}, podTemplate: {labels: {team: shop}}");
    assertThat(backups.observe(read()).strayJobs()).containsExactly(create.name());
    await(() -> deletesStray(create.name()));
    backups.execute(create, backups.observe(read()));
    await(() -> !client.pods().inNamespace(namespace).withLabel("team", "shop").list().getItems().isEmpty());
    assertThat(backups.observe(read()).strayJobs()).isEmpty();
  }

  @Test
  void jobsKeepTheSettingsOfTheirDeletedCluster() {
    apply("auth: {enabled: true}, image: {repository: mirror/kvorum}, podTemplate: {labels: {team: shop}, nodeSelector: {pool: data}}, jobTemplate: {labels: {cost: ops}}");
    backups.execute(job(BackupJob.Kind.BACKUP), backups.observe(read()));
    backups.write(read(), Serialization.unmarshal("phase: Completed\nartefact: {id: i, version: 0.7.0, sizeBytes: 100}\n", KvorumBackupStatus.class));
    client.resource(runtime.surroundings().cluster()).delete();
    assertThat(backups.observe(read()).cluster()).isEmpty();

    for (BackupJob.Kind kind : List.of(BackupJob.Kind.VERIFY, BackupJob.Kind.DELETE)) {
      backups.execute(job(kind), backups.observe(read()));
      var pod = client.batch().v1().jobs().inNamespace(namespace).withName(job(kind).name()).get().getSpec().getTemplate();
      assertThat(pod.getMetadata().getLabels()).containsEntry("team", "shop").containsEntry("cost", "ops");
      assertThat(pod.getSpec().getNodeSelector()).containsEntry("pool", "data");
      assertThat(pod.getSpec().getContainers().getFirst().getImage()).isEqualTo("mirror/kvorum:" + OperatorVersion.read());
    }
  }

  @Test
  void withoutItsClusterABackupIsRunWithTheOperatorsVersion() {
    client.resource(runtime.surroundings().cluster()).delete();
    assertThat(backups.canRun(backups.observe(read()))).as("nothing was taken").isFalse();
    backups.write(read(), Serialization.unmarshal("phase: Completed\nartefact: {id: i, version: 0.7.0, sizeBytes: 100}\n", KvorumBackupStatus.class));

    backups.execute(job(BackupJob.Kind.DELETE), backups.observe(read()));

    Job made = client.batch().v1().jobs().inNamespace(namespace).withName(job(BackupJob.Kind.DELETE).name()).get();
    assertThat(made.getSpec().getTemplate().getSpec().getContainers().getFirst().getImage()).isEqualTo("kvorum/kvorum:" + OperatorVersion.read());
  }
}
