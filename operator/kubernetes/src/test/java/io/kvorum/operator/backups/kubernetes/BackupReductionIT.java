package io.kvorum.operator.backups.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.Operator;
import io.kvorum.operator.backups.catalog.DeltaIndex;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.cluster.kubernetes.KubernetesRuntime;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.FreshCaches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Starts the reconciler of backups, with its informer, on the objects that 0.6.0 leaves. */
final class BackupReductionIT extends ApiServerFixture {
  private static final String FULL = "nightly-2601010300";
  private static final String STATUS =
      """
      phase: Completed
      completedAt: '%s'
      destination: {s3: {bucket: safe}}
      artefact: {id: %s, previous: '%s', toRevision: %d, clusterID: c1, version: 0.6.0}
      """;

  private final Map<String, String> ids = new HashMap<>();
  private KubernetesClient informing;
  private Operator operator;
  private BackupInformers cache;

  private static String delta(int number) {
    return "kv-delta-" + (260_101_030_500L + number);
  }

  private KvorumBackup read(String name) {
    return client.resources(KvorumBackup.class).inNamespace(namespace).withName(name).get();
  }

  private String store(BackupRuntime backups, String name, String previous) {
    boolean full = previous.isEmpty();
    KvorumBackup backup = new KvorumBackup();
    backup.setMetadata(
        new ObjectMetaBuilder()
            .withName(name)
            .withNamespace(namespace)
            .withFinalizers(Api.FINALIZER)
            .withLabels(
                full
                    ? Map.of(BackupKeys.SCHEDULE.name(), "nightly")
                    : Map.of(BackupKeys.CONTINUOUS.name(), "true"))
            .build());
    backup.setSpec(
        new KvorumBackupSpec(
            "kv", full ? Type.FULL : Type.DELTA, null, null, false, DeletionPolicy.DELETE));
    backup = client.resource(backup).create();
    ids.put(name, name + "-" + backup.getMetadata().getUid().substring(0, 8));
    var status =
        Serialization.unmarshal(
            STATUS.formatted(
                backup.getMetadata().getCreationTimestamp(), ids.get(name), previous, ids.size()),
            KvorumBackupStatus.class);
    backups.write(backup, status);
    backups.remember(backup, status);
    return ids.get(name);
  }

  @BeforeEach
  void reduce() {
    apply("auth: {enabled: true}, backup: {destination: {s3: {bucket: safe}}}");
    informing =
        new KubernetesClientBuilder()
            .withKubernetesSerialization(CachedBackups.serialization())
            .build();
    cache = new BackupInformers();
    var backups = new BackupRuntime(installation(), cache);
    String previous = store(backups, FULL, "");
    for (int i = 1; i <= 8; i++) {
      previous = store(backups, delta(i), previous);
    }
    operator = new Operator(config -> config.withKubernetesClient(informing));
    operator.register(
        new BackupReconciler(cache, backups),
        config -> cache.configure(config.settingNamespace(namespace), backups::isSettled));
    operator.start();
    await(() -> cache.backups(namespace).size() == 4);
  }

  private Installation installation() {
    var caches =
        new FreshCaches(client) {
          @Override
          public List<KvorumBackup> backups(String namespace) {
            return cache.backups(namespace);
          }
        };
    return new Installation(
        client,
        caches,
        new Defaults("kvorum/kvorum", "cluster.local"),
        Clock.systemUTC(),
        new SecureRandom(),
        "it");
  }

  @AfterEach
  void stop() {
    operator.stop();
  }

  private List<String> argumentsOfJob(String backup, Kind kind) {
    var job =
        client.batch().v1().jobs().inNamespace(namespace).withName(BackupJob.name(backup, kind, 1));
    await(() -> job.get() != null);
    return job.get().getSpec().getTemplate().getSpec().getContainers().getFirst().getArgs();
  }

  @Test
  void aRecordedDeltaCanBeRestoredAndVerifiedByItsName() {
    assertThat(cache.backups(namespace))
        .noneMatch(
            one -> one.getMetadata().getAnnotations().containsKey(BackupKeys.DELTA_INDEX.name()));
    client
        .resource(
            """
            apiVersion: kvorum.io/v1alpha1
            kind: KvorumCluster
            metadata: {name: copy}
            spec: {version: 0.8.0, storage: {size: 1Gi}, bootstrap: {recovery: {backupRef: %s}}}
            """
                .formatted(delta(2)))
        .inNamespace(namespace)
        .create();
    var copy = new KubernetesRuntime(installation(), new ClusterRef(namespace, "copy"));
    List<KvorumBackup> seen = copy.surroundings().backups().all();
    ids.forEach((name, id) ->
        assertThat(DeltaIndex.find(name, seen).orElseThrow().known().artefact().id())
            .isEqualTo(id));

    runtime.verifyBackup(delta(3), "check");
    assertThat(argumentsOfJob(delta(3), Kind.VERIFY)).contains("--id=" + ids.get(delta(3)));

    client.resource(read(FULL)).delete();
    await(() -> read(FULL).known().message().contains("waits for KvorumCluster copy"));
    assertThat(read(FULL).getMetadata().getAnnotations())
        .containsKey(BackupKeys.DELTA_INDEX.name());
  }

  @Test
  void oneJobDeletesTheRecordedDeltasWithTheirBase() {
    for (int i = 6; i <= 8; i++) {
      String name = delta(i);
      client.resource(read(name)).delete();
      client
          .resource(read(name))
          .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"metadata\":{\"finalizers\":[]}}");
    }
    client.resource(read(FULL)).delete();
    assertThat(argumentsOfJob(FULL, Kind.DELETE)).contains("--cascade", "--id=" + ids.get(FULL));
  }

  @Test
  void anOrphanedDeltaIsProtectedBeforeItsObjectGoes() {
    client.resource(read(delta(6))).withPropagationPolicy(DeletionPropagation.ORPHAN).delete();
    await(() ->
        Optional.ofNullable(read(delta(6)))
            .filter(one -> one.hasFinalizer(Api.FINALIZER))
            .isEmpty());
    assertThat(read(FULL).getMetadata().getAnnotations())
        .containsKey(BackupKeys.KEEP_DEPENDENTS.name());
  }
}
