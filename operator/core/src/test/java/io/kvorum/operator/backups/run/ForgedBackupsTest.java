package io.kvorum.operator.backups.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.Continuous;
import io.kvorum.operator.backups.catalog.Retention;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.model.Specs;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a person achieves who may only create KvorumBackups, beside three real nightly backups. */
class ForgedBackupsTest {
  private static final Map<String, String> NIGHTLY =
      Map.of(ClusterKeys.CLUSTER.name(), "c", BackupKeys.SCHEDULE.name(), "nightly");
  private static final List<String> REAL =
      List.of("nightly-2606020000", "nightly-2606030000", "nightly-2606040000");

  private final World world = new World();
  private final Map<String, String> repository = new LinkedHashMap<>();
  private int serial;

  @BeforeEach
  void takeThreeNightlyBackups() {
    schedule("Delete");
    REAL.forEach(_ -> nextNight());
    world.later(Duration.ofHours(1));
  }

  private void schedule(String deletionPolicy) {
    Map<String, Object> template = Map.of("deletionPolicy", deletionPolicy);
    world.schedule(
        "nightly",
        Map.of("schedule", "0 0 * * *", "verify", Map.of("every", 100), "template", template));
  }

  /** Lets the schedule take its next backup, and returns its name. */
  private String nextNight() {
    world.now = Instant.ofEpochSecond((world.now.getEpochSecond() / 86_400 + 1) * 86_400);
    String name =
        ((BackupAction.CreateBackup) world.passSchedule("nightly", false).action().orElseThrow())
            .name();
    complete(name);
    return name;
  }

  private void complete(String name) {
    world.backups.get(name).getMetadata().setUid("%08x".formatted(++serial));
    store(world.complete(name, "full", serial, "").known().artefact().id(), world.now, World.ID);
    world.pass(name);
  }

  private void store(String id, Instant taken, String clusterId) {
    repository.put(
        id,
        "{\"id\":\"%s\",\"type\":\"full\",\"toTime\":\"%s\",\"clusterID\":\"%s\",\"member\":\"c-1\"}"
            .formatted(id, taken, clusterId));
    world.listing = "{\"ok\":true,\"backups\":[" + String.join(",", repository.values()) + "]}";
  }

  private KvorumBackup create(String name, Map<String, Object> spec, Map<String, String> labels) {
    Map<String, Object> fields = new HashMap<>(spec);
    fields.put("deletionPolicy", "Delete");
    KvorumBackup backup = world.backup(name, fields);
    backup.getMetadata().setLabels(labels);
    backup.getMetadata().setUid("%08x".formatted(++serial));
    return backup;
  }

  private KvorumBackupStatus claim(String name, Instant completed, Map<String, Object> more) {
    Map<String, Object> status = new HashMap<>();
    status.put("phase", "Verified");
    status.put("completedAt", Api.time(completed));
    status.put("clusterUID", world.cluster.getMetadata().getUid());
    status.put("destination", world.cluster.getSpec().backup().destination());
    status.put("artefact", Map.of("id", name + "-aaaaaaaa", "clusterID", World.ID));
    status.put("conditions", List.of(Map.of("type", "Confirmed", "status", "True", "reason", "X")));
    status.putAll(more);
    return Specs.of(status, KvorumBackupStatus.class);
  }

  private void forge(String name, Instant completed, Map<String, Object> more) {
    String stored =
        Serialization.asJson(new StoredStatus(null, name, "x", claim(name, completed, more)));
    create(name, Map.of(), NIGHTLY)
        .getMetadata()
        .setAnnotations(Map.of(BackupKeys.STORED_STATUS.name(), stored));
  }

  private void reconcile() {
    world.later(BackupRun.SEEN_BY_ALL);
    for (int round = 0; round < 3; round++) {
      List.copyOf(world.backups.keySet()).forEach(world::pass);
    }
  }

  private List<String> deletable() {
    return new Retention(
            world.now,
            "c",
            Optional.of(world.cluster),
            List.copyOf(world.backups.values()),
            List.copyOf(world.schedules.values()))
        .deletable().stream().map(backup -> backup.getMetadata().getName()).toList();
  }

  /** As Velero does it: the labels and annotations stay, the UID and the status do not. */
  private void restoreAll() {
    for (KvorumBackup backup : world.backups.values()) {
      backup.setMetadata(
          new ObjectMetaBuilder(backup.getMetadata())
              .withUid("%08x".formatted(++serial))
              .withCreationTimestamp(world.now.toString())
              .build());
      backup.setStatus(null);
    }
    world.listings = 0;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 400})
  void aStoredStatusDisplacesNoRealBackup(int daysAhead) {
    for (int i = 0; i < 3; i++) {
      forge("forged-" + i, world.now.plus(Duration.ofDays((long) daysAhead * (i + 1))), Map.of());
      world.pass("forged-" + i);
      assertThat(deletable()).as("before the repository is listed").isEmpty();
    }
    reconcile();
    assertThat(deletable()).isEmpty();
    assertThat(world.passSchedule("nightly", false).status().lastVerifiedBackup())
        .isEqualTo(REAL.getFirst());
    assertThat(world.status("forged-0").phase())
        .isEqualTo(daysAhead == 0 ? Phase.FAILED : Phase.RUNNING);
  }

  @Test
  void aStatusThatAnEarlierReleaseBelievedIsCheckedToo() {
    for (int i = 1; i <= 3; i++) {
      Instant future = world.now.plus(Duration.ofDays(i));
      create("forged-" + i, Map.of(), NIGHTLY)
          .setStatus(claim("forged-" + i, future, Map.of("conditions", List.of())));
    }
    assertThat(deletable()).as("future times never count").isEmpty();
    reconcile();
    world.later(Duration.ofDays(4));
    assertThat(deletable()).containsExactlyInAnyOrder("forged-1", "forged-2", "forged-3");

    world.actions.clear();
    world.delete("forged-1");
    world.pass("forged-1");
    assertThat(world.actions).as("no data is deleted").containsExactly(new BackupAction.Release());
  }

  @Test
  void theRepositoryDecidesAboutTheTimeAndTheCluster() {
    store("nightly-2501010000-aaaaaaaa", Instant.parse("2025-01-01T00:00:00Z"), "f1");
    forge("nightly-2501010000", world.now, Map.of());
    Map<String, Object> shared =
        Map.of(
            "destination",
            world.cluster.getSpec().backup().destination(),
            "allowSharedRepository",
            true);
    world.cluster.setSpec(Specs.with(world.cluster.getSpec(), "backup", shared));
    store("nightly-2501020000-aaaaaaaa", Instant.parse("2025-01-02T00:00:00Z"), "f1");
    forge("nightly-2501020000", world.now, Map.of());
    reconcile();

    KvorumBackupStatus status = world.status("nightly-2501010000");
    assertThat(status.completedAt()).isEqualTo("2025-01-01T00:00:00Z");
    assertThat(status.artefact().clusterID()).isEqualTo("f1");
    assertThat(status.phase()).as("nobody has verified it").isEqualTo(Phase.COMPLETED);
    assertThat(deletable()).as("another cluster's data").isEmpty();
  }

  @Test
  void aBackupWithAFutureTimeInTheRepositoryDoesNotCount() {
    store("early-aaaaaaaa", world.now.plus(Duration.ofDays(9)), World.ID);
    forge("early", world.now, Map.of());
    store("applied-aaaaaaaa", world.now.plus(Duration.ofDays(9)), World.ID);
    create("applied", Map.of(), Map.of());
    world.later(Duration.ofSeconds(3));
    reconcile();
    for (String name : List.of("early", "applied")) {
      assertThat(Chains.usable(world.backups.get(name))).as(name).isFalse();
      assertThat(world.status(name).message()).contains("future");
    }
  }

  @Test
  void aLabelDoesNotHandRetainedDataToRetention() {
    store("c-final-aaaaaaaa", Instant.parse("2025-01-01T00:00:00Z"), World.ID);
    forge("c-final", Instant.parse("2025-01-01T00:00:00Z"), Map.of("phase", "Completed"));
    reconcile();
    assertThat(deletable()).as("no run has this name").isEmpty();

    schedule("Retain");
    store("nightly-2501020000-aaaaaaaa", Instant.parse("2025-01-02T00:00:00Z"), World.ID);
    forge("nightly-2501020000", Instant.parse("2025-01-02T00:00:00Z"), Map.of());
    reconcile();
    assertThat(deletable()).as("the schedule retains its data").isEmpty();
  }

  @Test
  void realBackupsWithTheSchedulesLabelDoNotShortenItsHistory() {
    for (int i = 0; i < 5; i++) {
      create("mine-" + i, Map.of(), NIGHTLY);
      complete("mine-" + i);
    }
    assertThat(deletable()).isEmpty();
  }

  @Test
  void backupsInAnotherPlaceDoNotReplaceThoseOfTheSchedule() {
    Map<String, Object> elsewhere = Map.of("destination", Map.of("s3", Map.of("bucket", "mine")));
    for (int day = 0; day < 3; day++) {
      world.later(Duration.ofDays(1));
      create("mine-" + day, elsewhere, NIGHTLY);
      complete("mine-" + day);
    }
    assertThat(deletable()).isEmpty();
  }

  @Test
  void fullBackupsWithTheLabelOfDeltasDisplaceNoChain() {
    world.schedules.clear();
    world.backups.clear();
    for (String name : List.of("delta-1", "delta-2", "mine-1", "mine-2")) {
      create(
          name,
          Map.of("type", name.startsWith("delta") ? "Delta" : "Full"),
          Map.of(ClusterKeys.CLUSTER.name(), "c", BackupKeys.CONTINUOUS.name(), "true"));
      complete(name);
    }
    assertThat(deletable()).isEmpty();
  }

  @Test
  void aForgedDeltaDoesNotKeepItsBaseFromBeingDeleted() {
    String base = world.status(REAL.get(1)).artefact().id();
    forge(
        "forged", world.now, Map.of("artefact", Map.of("id", "forged-aaaaaaaa", "previous", base)));
    reconcile();
    nextNight();
    nextNight();
    assertThat(deletable()).contains(REAL.get(1));
    world.delete(REAL.get(1));
    assertThat(world.pass(REAL.get(1)).action().orElseThrow())
        .isInstanceOfSatisfying(
            BackupAction.CreateJob.class, job -> assertThat(job.kind()).isEqualTo(Kind.DELETE));
  }

  @Test
  void aForgedFailureStopsNeitherRetentionNorDeltas() {
    nextNight();
    nextNight();
    world.later(Duration.ofMinutes(10));
    Map<String, Object> failure = new HashMap<>(Map.of("phase", "Failed"));
    failure.put("artefact", null);
    forge("forged", world.now, failure);
    reconcile();
    assertThat(deletable()).containsExactly(REAL.get(1));

    Map<String, Object> deltas =
        Map.of(
            "destination",
            world.cluster.getSpec().backup().destination(),
            "delta",
            Map.of("enabled", true, "interval", "5m"));
    world.cluster.setSpec(Specs.with(world.cluster.getSpec(), "backup", deltas));
    List<KvorumBackup> all = world.backups.values().stream().sorted(Chains.BY_AGE).toList();
    assertThat(Continuous.due(world.now, world.cluster, all)).isPresent();
  }

  @Test
  void takingTheNameOfTheNextRunDoesNotSuppressIt() {
    create("nightly-2606050000", Map.of(), NIGHTLY);
    complete("nightly-2606050000");
    assertThat(nextNight()).startsWith("nightly-2606050000-");
  }

  /** An operator whose clock is ahead takes both names if it crashes after the first run. */
  @Test
  void takingTheSubstituteNameAsWellDoesNotSuppressIt() {
    Instant evening = world.now;
    create("nightly-2606050000", Map.of(), NIGHTLY);
    complete("nightly-2606050000");
    var status = world.schedules.get("nightly").getStatus();
    String substitute = nextNight();
    world.schedules.get("nightly").setStatus(status);
    world.now = evening;
    world.backups.get(substitute).getMetadata().setCreationTimestamp(Api.time(evening));

    assertThat(nextNight()).startsWith("nightly-2606050000-").isNotEqualTo(substitute);
  }

  @Test
  void stuckBackupsWithTheSchedulesLabelDoNotStopIt() {
    Map<String, Object> missingKey =
        Map.of(
            "destination",
            world.cluster.getSpec().backup().destination(),
            "encryptionKeySecretRef",
            "missing");
    for (int i = 0; i < 2; i++) {
      forge("never-reconciled-" + i, world.now, Map.of());
      create("stalled-" + i, missingKey, NIGHTLY);
      world.later(Duration.ofMinutes(10)).pass("stalled-" + i);
    }
    assertThat(nextNight()).isEqualTo("nightly-2606050000");
  }

  @Test
  void theClustersLabelDoesNotOpenAForeignRepository() {
    repository.clear();
    store("other-aaaaaaaa", world.now, "f1");
    create("mine", Map.of("destination", Map.of("s3", Map.of("bucket", "other"))), NIGHTLY);
    world.later(Duration.ofSeconds(3));
    assertThat(world.pass("mine").action().orElseThrow())
        .isInstanceOfSatisfying(
            BackupAction.CreateJob.class, job -> assertThat(job.shared()).isFalse());
  }

  @Test
  void anAnnotationCannotChooseTheImageOfAJob() {
    Map<String, Object> artefact = Map.of("id", "forged-aaaaaaaa", "version", "5000/other:1");
    forge("forged", world.now, Map.of("artefact", artefact));
    assertThat(world.pass("forged").status().artefact()).isNull();
  }

  @Test
  void aDestinationThatWasClaimedBeforeTheClusterExistedGetsNoJob() {
    world.clusterExists = false;
    forge("forged", world.now, Map.of("destination", Map.of("s3", Map.of("bucket", "other"))));
    reconcile();
    world.clusterExists = true;
    Map<String, Object> own =
        Map.of(
            "destination",
            world.cluster.getSpec().backup().destination(),
            "allowedDestinations",
            "Own");
    world.cluster.setSpec(Specs.with(world.cluster.getSpec(), "backup", own));
    world.actions.clear();
    world.listings = 0;
    world.backups.get("forged").getMetadata().getAnnotations().put(BackupKeys.VERIFY.name(), "now");
    reconcile();
    world.delete("forged");
    reconcile();
    assertThat(world.listings).isZero();
    assertThat(world.actions).containsExactly(new BackupAction.Release());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoredBackupsAreConfirmedByOneListingAndPruned(boolean byAnEarlierRelease) {
    nextNight();
    Map<String, KvorumBackupStatus> before = new HashMap<>();
    world.backups.forEach((name, backup) -> before.put(name, backup.known()));
    world.later(Duration.ofHours(1));
    restoreAll();
    if (byAnEarlierRelease) {
      world.backups.forEach((name, backup) -> backup.setStatus(before.get(name)));
    }
    reconcile();
    assertThat(world.listings).isEqualTo(1);
    assertThat(world.backups.values()).allMatch(Chains::usable);

    nextNight();
    assertThat(deletable()).as("the first was the last verified one").containsExactly(REAL.get(1));
  }

  @Test
  void aRestoredBackupWhoseDataArrivesLaterIsConfirmedThen() {
    String complete = world.listing;
    restoreAll();
    world.listing = "{\"ok\":true,\"backups\":[]}";
    reconcile();
    assertThat(world.status(REAL.getLast()).reason()).isEqualTo("NotFound");

    world.listing = complete;
    world.later(Duration.ofMinutes(1));
    reconcile();
    assertThat(world.listings).isEqualTo(2);
    assertThat(world.backups.values()).allMatch(Chains::usable);
  }

  @Test
  void theEndOfAListingProvesNoAbsence() {
    restoreAll();
    world.listing = world.listing.substring(40);
    reconcile();
    assertThat(world.status(REAL.getFirst()).phase()).isEqualTo(Phase.COMPLETED);
    assertThat(Chains.usable(world.backups.get(REAL.getFirst()))).isFalse();
    assertThat(Chains.usable(world.backups.get(REAL.getLast()))).isTrue();
  }
}
