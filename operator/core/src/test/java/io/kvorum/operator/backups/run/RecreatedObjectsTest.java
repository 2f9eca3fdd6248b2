package io.kvorum.operator.backups.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.backups.catalog.Retention;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.model.Specs;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups, schedules and clusters that are deleted, restored or applied again. */
class RecreatedObjectsTest {
  private static final Map<String, Object> DELETE = Map.of("deletionPolicy", "Delete");
  private static final Map<String, String> NIGHTLY =
      Map.of(ClusterKeys.CLUSTER.name(), "c", BackupKeys.SCHEDULE.name(), "nightly");
  private static final Map<String, String> DELTA =
      Map.of(ClusterKeys.CLUSTER.name(), "c", BackupKeys.CONTINUOUS.name(), "true");

  private final World world = new World();
  private int serial;

  private KvorumBackup create(String name, Map<String, Object> spec) {
    KvorumBackup backup = world.backup(name, spec);
    backup.getMetadata().setUid("%08x-uid".formatted(++serial));
    backup.getMetadata().setNamespace("shop");
    return backup;
  }

  private KvorumBackupStatus begin(String name) {
    create(name, DELETE);
    return world.later(Duration.ofSeconds(3)).pass(name).status();
  }

  private void take(String name, Map<String, String> labels, String previous) {
    world.later(Duration.ofMinutes(1));
    create(
            name,
            Map.of("deletionPolicy", "Delete", "type", labels.equals(DELTA) ? "Delta" : "Full"))
        .getMetadata()
        .setLabels(labels);
    world.complete(name, previous.isEmpty() ? "full" : "delta", serial, previous);
    world.pass(name);
  }

  /** As Velero does it: the labels and annotations stay, the UID and the status do not. */
  private KvorumBackup restore(String name) {
    KvorumBackup backup = world.backups.get(name);
    backup.setMetadata(
        new ObjectMetaBuilder(backup.getMetadata()).withUid("%08x".formatted(++serial)).build());
    backup.setStatus(null);
    world.jobs.remove(name);
    world.actions.clear();
    return backup;
  }

  private void recreateCluster(String clusterId) {
    world.later(Duration.ofMinutes(1));
    world.cluster.getMetadata().setUid("cluster-" + ++serial);
    world.cluster.getMetadata().setCreationTimestamp(world.now.toString());
    world.status(Map.of("clusterID", clusterId));
  }

  private void setBackupSpec(String field, Object value) {
    Map<String, Object> backup =
        new HashMap<>(Map.of("destination", world.cluster.getSpec().backup().destination()));
    backup.put(field, value);
    world.cluster.setSpec(Specs.with(world.cluster.getSpec(), "backup", backup));
  }

  private void beginWith(Map<String, Object> recovery) {
    world.cluster.setSpec(
        Specs.with(world.cluster.getSpec(), "bootstrap", Map.of("recovery", recovery)));
  }

  /** Each entry is a backup's id and its cluster id. */
  private void repositoryHolds(String... entries) {
    world.listing =
        Stream.of(entries)
            .map(entry -> entry.split(" "))
            .map(entry ->
                ("{\"id\":\"%s\",\"type\":\"full\",\"uri\":\"file:///{\\\"}\",\"toRevision\":42,"
                        + "\"toTime\":\"2026-05-01T00:00:00.123456Z\",\"clusterID\":\"0000%s\"}")
                    .formatted(entry[0], entry[1]))
            .collect(Collectors.joining(",", "{\"ok\":true,\"backups\":[", "]}"));
  }

  private BackupAction.CreateJob job() {
    return (BackupAction.CreateJob) world.actions.getLast();
  }

  private List<String> deletable() {
    return new Retention(
            world.now,
            "c",
            Optional.of(world.cluster).filter(_ -> world.clusterExists),
            List.copyOf(world.backups.values()),
            List.copyOf(world.schedules.values()))
        .deletable().stream().map(backup -> backup.getMetadata().getName()).toList();
  }

  private void assertDeletionKeepsTheData(String name) {
    world.actions.clear();
    world.delete(name);
    world.pass(name);
    assertThat(world.actions).containsExactly(new BackupAction.Release());
    assertThat(world.events.getLast().reason()).isEqualTo(EventReason.BACKUP_ARTEFACT_KEPT);
  }

  @Test
  void anEmptyClusterOfTheSameNameDoesNotWriteToTheRepository() {
    take("monday", Map.of(), "");
    repositoryHolds("monday-00000001 c1");
    recreateCluster("e0");
    world.actions.clear();

    begin("tuesday");
    assertThat(job().shared()).isFalse();
  }

  @Test
  void theEndOfAListIsEnoughToFindABackupAndAnUnreadableListIsNoAnswer() {
    repositoryHolds("a-00000001 c1", "cut-00000002 c1");
    world.listing = world.listing.substring(40);
    assertThat(begin("cut").artefact().id()).isEqualTo("cut-00000002");

    world.listing = null;
    begin("unreadable");
    world.job("unreadable", JobState.Phase.SUCCEEDED, "", "");
    assertThat(world.pass("unreadable").status().phase()).isEqualTo(Phase.PENDING);
    assertThat(world.status("unreadable").reason()).isEqualTo("NoResult");
  }

  @Test
  void aMissingRepositoryIsEmptyAndAnUnreachableOneFailsTheBackup() {
    world.listing = null;
    begin("first");
    assertThat(job().kind()).isEqualTo(Kind.LIST);
    world.fail("first", "NotFound");
    world.pass("first");
    assertThat(world.jobs.get("first")).as("the Job that failed as expected").isEmpty();
    world.pass("first");
    assertThat(job().kind()).isEqualTo(Kind.BACKUP);

    begin("second");
    for (int attempt = 0; attempt < BackupRun.ATTEMPTS; attempt++) {
      world.later(Duration.ofMinutes(5)).pass("second");
      world.fail("second", "DestinationUnavailable");
      world.pass("second");
    }
    assertThat(world.status("second").phase()).isEqualTo(Phase.FAILED);
    assertThat(world.status("second").reason()).isEqualTo("DestinationUnavailable");
  }

  @Test
  void aCorrectedDestinationIsListedAnew() {
    world.listing = null;
    begin("x");
    setBackupSpec("destination", Map.of("s3", Map.of("bucket", "right")));
    world.pass("x");
    world.pass("x");
    assertThat(job().kind()).isEqualTo(Kind.LIST);
    assertThat(job().storage().location()).isEqualTo("s3://right");
  }

  @Test
  void theJobRefusesTheRepositoryOfAnotherCluster() {
    repositoryHolds("a-00000001 f1");
    begin("x");
    assertThat(job().shared()).isFalse();
    world.fail("x", "ForeignRepository");

    KvorumBackupStatus refused = world.pass("x").status();

    assertThat(refused.phase()).as("without another attempt").isEqualTo(Phase.FAILED);
    assertThat(refused.message()).contains("spec.backup.allowSharedRepository");
  }

  @Test
  void theUserCanAllowASharedRepository() {
    repositoryHolds("x-00000009 f1");
    setBackupSpec("allowSharedRepository", true);
    assertThat(begin("x").phase())
        .as("the other cluster's x is not adopted")
        .isEqualTo(Phase.RUNNING);
    assertThat(job().shared()).isTrue();
  }

  @Test
  void aClusterWritesToTheRepositoryThatItWasRestoredFrom() {
    repositoryHolds("a-00000001 f1");
    beginWith(Map.of("location", "s3://b/other"));
    begin("x");
    assertThat(job().shared()).isFalse();
    world.fail("x", "ForeignRepository");
    world.pass("x");
    beginWith(Map.of("location", "s3://b/p/backups/a-00000001.json"));
    assertThat(begin("y").phase()).isEqualTo(Phase.RUNNING);
    assertThat(job().shared()).isTrue();
  }

  @Test
  void aRepositoryThatIsSharedAlreadyStaysOpen() {
    repositoryHolds("a-00000001 c1", "x-00000002 f1");
    assertThat(begin("x").phase()).isEqualTo(Phase.RUNNING);
  }

  @Test
  void aNewClusterIdAfterARecoveryOrARestoreInPlaceKeepsTheRepository() {
    take("n1", NIGHTLY, "");
    take("d1", DELTA, "n1");
    assertThat(world.listings).as("the operator has named these backups").isZero();
    repositoryHolds("n1-00000001 c1");
    world.status(Map.of("clusterID", "c2"));
    assertThat(begin("after").phase()).isEqualTo(Phase.RUNNING);
    assertThat(job().shared()).isTrue();
  }

  @Test
  void aClusterThatAdoptedItsVolumesPrunesItsEarlierBackupsAfterItsFirstOwnOne() {
    world.schedule("nightly", Map.of("schedule", "* * * * *", "retention", Map.of("keepLast", 1)));
    take("n1", NIGHTLY, "");
    take("n2", NIGHTLY, "");
    world.status(Map.of("clusterID", "c2"));
    take("n3", NIGHTLY, "");
    recreateCluster("c2");
    assertThat(deletable()).isEmpty();

    take("n4", NIGHTLY, "");

    assertThat(deletable()).as("n2 is the newest of its cluster id").containsExactly("n1", "n3");
  }

  @Test
  void anotherClustersBackupsArePrunedOnlyWhenTheUserAllowsIt() {
    world.schedule("nightly", Map.of("schedule", "* * * * *", "retention", Map.of("keepLast", 1)));
    take("n1", NIGHTLY, "");
    take("n2", NIGHTLY, "");
    world.clusterExists = false;
    assertThat(deletable()).isEmpty();
    world.clusterExists = true;
    recreateCluster("e0");
    take("n3", NIGHTLY, "");
    take("n4", NIGHTLY, "");
    assertThat(deletable()).containsExactly("n3");

    setBackupSpec("allowSharedRepository", true);

    assertThat(deletable()).containsExactly("n1", "n3");
  }

  @Test
  void aRestoredBackupGetsItsStatusBackWithoutAJobOrACluster() {
    create("x", Map.of("verify", true));
    KvorumBackupStatus before = world.complete("x", "full", 42, "").known();
    restore("x");
    world.clusterExists = false;

    world.pass("x");
    world.pass("x");

    assertThat(before.phase()).isEqualTo(Phase.VERIFIED);
    assertThat(world.status("x"))
        .usingRecursiveComparison()
        .comparingOnlyFields("artefact", "destination", "startedAt", "completedAt", "source")
        .isEqualTo(before);
    assertThat(world.status("x").phase()).isEqualTo(Phase.COMPLETED);
    assertThat(
            Places.of(
                    "x",
                    Optional.empty(),
                    Optional.empty(),
                    List.of(world.backups.get("x")),
                    0,
                    false)
                .restore())
        .isPresent();
    assertThat(world.actions).isEmpty();
  }

  @Test
  void aRestoredFailureIsNotTakenAgain() {
    begin("x");
    world.fail("x", "WrongKey");
    world.pass("x");
    restore("x");
    assertThat(world.pass("x").status().reason()).isEqualTo("WrongKey");
    assertThat(world.status("x").phase()).isEqualTo(Phase.FAILED);
  }

  @Test
  void aRestoredScheduleRepeatsNoRunAndGoesOn() {
    Map<String, Object> spec = Map.of("schedule", "0 * * * *");
    world.schedule("nightly", spec);
    world.later(Duration.ofMinutes(61)).passSchedule("nightly", false);
    String run = world.backups.keySet().iterator().next();
    world.backups.get(run).getMetadata().setUid("0000000a");
    world.complete(run, "full", 1, "");
    restore(run);
    recreateCluster(World.ID);
    world.schedule("nightly", spec);
    repositoryHolds(run + "-0000000a c1");

    world.passSchedule("nightly", false);
    world.pass(run);
    world.pass(run);

    assertThat(world.passSchedule("nightly", false).status().lastSuccessfulBackup()).isEqualTo(run);
    assertThat(world.actions).isEmpty();
    world.later(Duration.ofHours(1)).passSchedule("nightly", false);
    assertThat(world.backups).hasSize(2);
  }

  @Test
  void aBackupThatIsRestoredIntoAnotherNamespaceNeverDeletesTheOriginalsData() {
    take("x", Map.of(), "");
    restore("x").getMetadata().setNamespace("copy");
    world.pass("x");
    restore("x");
    assertThat(world.pass("x").status().phase()).isEqualTo(Phase.COMPLETED);
    assertDeletionKeepsTheData("x");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"name\":\"x\" => \"name\":\"y\"",
        "\"id\":\"x- => \"id\":\"other-",
        "\"completedAt\":\" => \"completedAt\":\"no",
        "\"s3\" => \"ftp\"",
        "{ => ["
      })
  void anEditedAnnotationIsIgnored(String edit) {
    take("x", Map.of(), "");
    String[] parts = edit.split(" => ");
    restore("x")
        .getMetadata()
        .getAnnotations()
        .compute(BackupKeys.STORED_STATUS.name(), (_, text) -> text.replace(parts[0], parts[1]));
    assertThat(world.pass("x").status().phase()).isEqualTo(Phase.RUNNING);
  }

  @Test
  void anAnnotationCannotNameADestinationThatTheClusterForbids() {
    create("x", Map.of("destination", Map.of("s3", Map.of("bucket", "elsewhere"))));
    world.complete("x", "full", 1, "");
    restore("x");
    setBackupSpec("allowedDestinations", "Own");
    assertThat(world.pass("x").status().reason()).isEqualTo("DestinationNotAllowed");
    assertThat(world.status("x").artefact()).isNull();
  }

  @Test
  void restoredJobsAreDeletedBeforeTheBackupCreatesItsOwn() {
    world.strayJobs.add("x-backup-1");
    begin("x");
    assertThat(world.actions).containsExactly(new BackupAction.DeleteJob("x-backup-1"));
    assertThat(world.pass("x").status().job()).isEqualTo("x-backup-1");
  }

  @Test
  void aBackupWhoseDeletionIsDeferredIsNotAdopted() {
    repositoryHolds("monday-0000000a c1");
    world.listing = world.listing.replace("\"type\"", "\"deferred\":true,\"type\"");
    assertThat(begin("monday").phase()).isEqualTo(Phase.RUNNING);
  }

  @Test
  void theServiceAccountIsRecordedButNotTakenFromTheAnnotation() {
    setBackupSpec("serviceAccountName", "cloud");
    take("x", NIGHTLY, "");
    assertThat(world.status("x").serviceAccountName()).isEqualTo("cloud");
    restore("x");
    assertThat(world.pass("x").status().jobServiceAccount()).isEmpty();
  }

  @Test
  void aRestoreReadsTheChainUpToItsBackup() {
    take("full", NIGHTLY, "");
    take("first", DELTA, "full");
    take("second", DELTA, "first");
    take("other", NIGHTLY, "");
    long each = world.status("full").artefact().sizeBytes();

    assertThat(each).isPositive();
    assertThat(
            new Chains(List.copyOf(world.backups.values()))
                .restoredBytes(world.backups.get("first")))
        .isEqualTo(each + world.status("first").artefact().sizeBytes());
  }

  private static Map<String, Object> cloud(String kind, String endpoint) {
    return Map.of(
        kind,
        kind.equals("gcs")
            ? Map.of("bucket", "safe", "endpoint", endpoint)
            : Map.of("account", "shop", "container", "safe", "endpoint", endpoint));
  }

  @ParameterizedTest
  @ValueSource(strings = {"gcs", "azure"})
  void aBackupCannotSendTheTokenToAnEndpointOfItsOwn(String kind) {
    setBackupSpec("destination", cloud(kind, "https://private.example"));
    create("x", Map.of("destination", cloud(kind, "https://other.example")));
    assertThat(world.later(Duration.ofSeconds(3)).pass("x").status().reason())
        .isEqualTo("DestinationNotAllowed");
    assertThat(world.actions).isEmpty();

    for (String endpoint : List.of("https://private.example", "")) {
      create("y", Map.of("destination", cloud(kind, endpoint)));
      assertThat(world.later(Duration.ofSeconds(3)).pass("y").status().phase())
          .isEqualTo(Phase.RUNNING);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"https://private.example", "https://other.example"})
  void onlyTheClusterConfirmsTheEndpointInAnAnnotation(String endpointOfCluster) {
    setBackupSpec("destination", cloud("azure", "https://private.example"));
    take("x", NIGHTLY, "");
    restore("x");
    world.clusterExists = false;
    assertThat(world.pass("x").status().destination()).isNull();
    assertThat(world.later(Duration.ofHours(2)).pass("x").status().message())
        .contains("confirms the endpoint");

    world.clusterExists = true;
    setBackupSpec("destination", cloud("azure", endpointOfCluster));
    assertThat(world.pass("x").status().usable()).isEqualTo(endpointOfCluster.contains("private"));
    assertThat(world.actions).isEmpty();
  }

  @Test
  void aBackupThatIsAppliedAgainFindsItsDataInTheRepository() {
    repositoryHolds("monday-0000000a c1", "monday-0000000b c1", "monday-late-0000000c c1");

    KvorumBackupStatus found = begin("monday");

    assertThat(found.phase()).isEqualTo(Phase.COMPLETED);
    assertThat(found.artefact().uri()).isEqualTo("s3://b/p/backups/monday-0000000b.json");
    assertThat(found.completedAt()).isEqualTo("2026-05-01T00:00:00.123Z");
    assertThat(world.events)
        .extracting(PlannedEvent::reason)
        .containsExactly(EventReason.BACKUP_FOUND);
    assertThat(world.actions).isEmpty();
    world.delete("monday");
    world.pass("monday");
    assertThat(job().id()).isEqualTo("monday-0000000b");
  }

  @Test
  void theBackupOfALostClusterIsFoundButDoesNotOpenTheRepositoryToAnEmptyOne() {
    repositoryHolds("monday-0000000a f1");
    assertThat(begin("monday").artefact().clusterID()).isEqualTo("f1");
    begin("tuesday");
    assertThat(job().shared()).isFalse();
    world.fail("tuesday", "ForeignRepository");
    world.pass("tuesday");
    assertDeletionKeepsTheData("monday");
  }

  @Test
  void aClusterThatBeginsWithABackupDoesNotHaveToRunForItToBeFound() {
    repositoryHolds("monday-0000000a f1");
    world.cluster.setStatus(null);
    beginWith(Map.of("backupRef", "monday"));
    assertThat(begin("monday").phase()).isEqualTo(Phase.COMPLETED);
  }

  @Test
  void anOrphanDeletionKeepsTheDataOfTheBackupAndOfItsDeltas() {
    take("d0", DELTA, "");
    take("d1", DELTA, "d0");
    world.delete("d0");
    world.orphaned.add("d0");
    assertThat(deletable()).isEmpty();
    world.backups.get("d0").setStatus(new BackupPlanner().plan(world.observe("d0")).status());
    // The operator has deleted the marker and crashed before it removed the finalizer.
    world.orphaned.clear();

    assertDeletionKeepsTheData("d0");

    assertThat(deletable()).isEmpty();
    take("d2", DELTA, "");
    take("d3", DELTA, "");
    assertThat(deletable()).containsExactly("d1");
  }

  @Test
  void deletingAScheduleKeepsItsRunsAndTheirDeltas() {
    take("n1", NIGHTLY, "");
    for (String chain : List.of("a", "b", "c")) {
      take(chain, DELTA, "");
    }
    take("n2", NIGHTLY, "");
    take("d", DELTA, "n2");
    assertThat(deletable()).isEmpty();
  }

  @Test
  void aJobThatASidecarKeepsRunningIsDeletedAfterItsResultWasRead() {
    begin("x");
    world
        .jobs
        .get("x")
        .put(
            "x-backup-1",
            new JobState(
                "x-backup-1",
                Kind.BACKUP,
                JobState.Phase.FAILED,
                Optional.empty(),
                "why",
                true,
                ""));
    assertThat(world.pass("x").status().message()).isEqualTo("why");
    assertThat(world.jobs.get("x")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoredBackupsStartOneListingAlthoughNoneSeesTheJobOfAnother(boolean withStatus) {
    List<KvorumBackup> arriving = new ArrayList<>();
    for (int i = 39; i >= 10; i--) {
      take("b" + i, NIGHTLY, "");
      arriving.add(world.backups.get("b" + i));
    }
    world.backups.clear();
    Set<String> listing = new HashSet<>();
    for (KvorumBackup backup : arriving) {
      String name = backup.getMetadata().getName();
      KvorumBackupStatus status = backup.known();
      world.backups.put(name, backup);
      restore(name)
          .getMetadata()
          .setCreationTimestamp(Api.time(world.later(Duration.ofMillis(200)).now));
      backup.setStatus(withStatus ? status : world.pass(name).status());
      world.backups.keySet().stream().filter(this::wouldStartAJob).forEach(listing::add);
    }
    assertThat(listing).hasSize(1);
  }

  @Test
  void backupsThatAreAppliedAgainListTheRepositoryEightAtATime() {
    for (int i = 10; i < 40; i++) {
      create("b" + i, DELETE);
    }
    repositoryHolds(
        world.backups.keySet().stream().map(name -> name + "-0000abcd c1").toArray(String[]::new));
    for (int expected : List.of(8, 8, 8, 6, 0)) {
      world.later(Duration.ofSeconds(15));
      List<String> listing = world.backups.keySet().stream().filter(this::wouldStartAJob).toList();
      assertThat(listing).hasSize(expected);
      List.copyOf(world.backups.keySet()).reversed().forEach(world::pass);
    }
    assertThat(world.backups.values()).allMatch(Chains::usable);
  }

  private boolean wouldStartAJob(String name) {
    return new BackupPlanner().plan(world.observe(name)).action().orElse(null)
        instanceof BackupAction.CreateJob;
  }
}
