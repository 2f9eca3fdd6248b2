package io.kvorum.operator.cluster.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.operation.OperationHistory.Verdict;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OperationHistoryTest {
  private static final String RESTORE = "restoreInPlace: {backupRef: a, acknowledgeDataLoss: true}";
  private static final String FLUX = "{manager: kustomize-controller, operation: Apply}";
  private static final String APPLY = "{manager: kubectl, operation: Apply}";
  private static final String CREATE = "{manager: kubectl-create, operation: Update}";

  private final Map<String, String> stored = new HashMap<>();
  private final Map<String, KvorumBackup> backups = new HashMap<>();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private KvorumCluster cluster = cluster("");

  private KvorumCluster cluster(String recovered) {
    return Serialization.unmarshal(
        "metadata: {name: c, creationTimestamp: '%s'}\nstatus: {memory: {recovered: '%s'}}"
            .formatted(now, recovered),
        KvorumCluster.class);
  }

  private KvorumOperation operation(String name, String task, String manager) {
    now = now.plusSeconds(60);
    return Serialization.unmarshal(
        "metadata: {name: %s, uid: u%d, creationTimestamp: '%s', managedFields: [%s]}\n"
                .formatted(name, now.getEpochSecond(), now, manager)
            + "spec: {clusterRef: c, %s}".formatted(task),
        KvorumOperation.class);
  }

  private OperationHistory history() {
    return new OperationHistory(cluster, stored);
  }

  private KvorumOperation record(KvorumOperation operation, Phase phase) {
    operation.setStatus(KvorumOperationStatusBuilder.builder().phase(phase).build());
    history().patch(operation, false).forEach((key, value) -> stored.compute(key, (_, _) -> value));
    assertThat(history().patch(operation, false)).isEmpty();
    return operation;
  }

  private void expire(KvorumOperation operation) {
    history().patch(operation, true).forEach((key, value) -> stored.compute(key, (_, _) -> value));
  }

  private Optional<Verdict> verdict(KvorumOperation operation) {
    return history().verdict(operation, name -> Optional.ofNullable(backups.get(name)));
  }

  private void takeBackup(String name) {
    String yaml = "status: {phase: Completed, startedAt: '%s', artefact: {id: %s}}";
    backups.put(name, Serialization.unmarshal(yaml.formatted(now, name), KvorumBackup.class));
  }

  private Optional<Phase> verdict(String name, String task, String manager) {
    return verdict(operation(name, task, manager)).map(Verdict::phase);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        RESTORE,
        "recoverQuorum: {acknowledgeDataLoss: true}",
        "promote: {force: true}",
        "follow: {}"
      })
  void aDangerousTaskRunsOnceAndOnlyASyncGetsItsFirstResult(String task) {
    for (Phase phase : new Phase[] {Phase.SUCCEEDED, Phase.FAILED, Phase.REJECTED}) {
      stored.clear();
      KvorumOperation first = record(operation("o", task, APPLY), phase);
      assertThat(verdict(first)).isEmpty();
      assertThat(verdict("o", task + ", deadlineSeconds: 5", FLUX)).contains(phase);
      assertThat(verdict("o", task, APPLY)).as("deleted by a person").contains(Phase.REJECTED);
      expire(first);
      record(operation("o", task, CREATE), Phase.REJECTED);
      assertThat(verdict("o", task, APPLY)).contains(phase);
      assertThat(verdict("o", task, CREATE)).contains(Phase.REJECTED);
      assertThat(verdict(operation("o", task, CREATE)).orElseThrow().skipped()).isTrue();
      assertThat(verdict("another-name", task, APPLY)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "restart: {}",
        "compact: {}",
        "replaceMember: {member: c-0}",
        "rotateCertificates: {kind: Leaf}"
      })
  void aHarmlessTaskRunsAgainAfterItsDeletionButNotAfterItsExpiry(String task) {
    record(operation("o", task, APPLY), Phase.FAILED);
    assertThat(verdict("o", task, FLUX)).contains(Phase.FAILED);
    assertThat(verdict("o", task, APPLY)).isEmpty();

    expire(record(operation("o", task, APPLY), Phase.SUCCEEDED));
    assertThat(verdict("o", task, APPLY)).contains(Phase.SUCCEEDED);
    assertThat(verdict("o", task, CREATE)).isEmpty();

    KvorumOperation skipped = record(operation("o", task, APPLY), Phase.SUCCEEDED);
    assertThat(verdict(skipped)).as("after a crash before its status was written").isPresent();
    assertThat(history().keeps(skipped)).isTrue();
    assertThat(verdict("o", task, APPLY)).as("the skipped one was deleted").isEmpty();
  }

  @Test
  void anEntryOfAnEarlierReleaseCountsAsExpiredAndANewOneKeepsItsWords() {
    record(operation("o", "restart: {}", APPLY), Phase.SUCCEEDED);
    assertThat(stored.get("o")).matches("\\S+ SUCCEEDED applied \\S+ \\S+");
    stored.put("o", stored.get("o").replaceAll("/.*", ""));
    assertThat(verdict("o", "restart: {}", APPLY)).contains(Phase.SUCCEEDED);
  }

  @Test
  void oneThatWasDeletedWhileItRanDoesNotBeginAgain() {
    record(operation("o", RESTORE, FLUX), Phase.RUNNING);
    assertThat(verdict("o", RESTORE, FLUX)).contains(Phase.FAILED);
  }

  @Test
  void anotherTaskUnderTheSameNameRuns() {
    record(operation("o", RESTORE, FLUX), Phase.SUCCEEDED);
    assertThat(verdict("o", RESTORE.replace(": a", ": b"), FLUX)).isEmpty();
  }

  @Test
  void anEditAndItsRevertRepeatNeitherTask() {
    String edited = RESTORE.replace(": a", ": b");
    String name = "o".repeat(253);
    record(operation(name, RESTORE, FLUX), Phase.SUCCEEDED);
    record(operation(name, edited, FLUX), Phase.REJECTED);

    assertThat(verdict(name, RESTORE, FLUX)).contains(Phase.SUCCEEDED);
    record(operation(name, RESTORE, FLUX), Phase.SUCCEEDED);
    assertThat(verdict(name, edited, FLUX)).contains(Phase.REJECTED);
    assertThat(stored.keySet()).hasSize(2).allMatch(key -> key.matches("[-.\\w]{1,253}"));
  }

  @Test
  void anotherTaskDoesNotHideTheLastRecoveryOfAnEarlierRelease() {
    cluster = cluster("old");
    record(operation("old", "restart: {}", FLUX), Phase.SUCCEEDED);
    assertThat(verdict("old", RESTORE, FLUX)).contains(Phase.REJECTED);
  }

  @Test
  void otherManifestsDisplaceNoRestore() {
    record(operation("in-git", RESTORE, FLUX), Phase.SUCCEEDED);
    for (int i = 0; i < OperationHistory.CAPACITY; i++) {
      stored.put("o" + i, "2026-02-01T00:00:00Z REJECTED applied task uid");
    }
    record(operation("newest", "compact: {}", FLUX), Phase.SUCCEEDED);
    assertThat(stored).hasSize(OperationHistory.CAPACITY).containsKeys("in-git", "newest");
  }

  @ParameterizedTest
  @ValueSource(strings = {"transferLeader: {}", "defragment: {}", "verifyBackup: {backupRef: a}"})
  void aHarmlessTaskIsRepeatedForScriptsButNotForDeploymentTools(String task) {
    assertThat(history().keeps(record(operation("o", task, APPLY), Phase.SUCCEEDED))).isFalse();
    assertThat(verdict("o", task, APPLY)).isEmpty();
    assertThat(history().keeps(record(operation("o", task, FLUX), Phase.SUCCEEDED))).isTrue();
    assertThat(verdict("o", task, "{manager: argocd-controller}")).contains(Phase.SUCCEEDED);
  }

  @Test
  void anAppliedOperationExpiresOnlyOnRequestAndOnlyOnce() {
    String brief = RESTORE + ", ttlSecondsAfterFinished: 5";
    assertThat(history().keeps(operation("o", RESTORE, APPLY))).isTrue();
    assertThat(history().keeps(operation("o", RESTORE, CREATE))).isFalse();
    assertThat(history().keeps(record(operation("o", brief, APPLY), Phase.SUCCEEDED))).isFalse();
    assertThat(history().keeps(record(operation("o", brief, APPLY), Phase.SUCCEEDED))).isTrue();
  }

  @Test
  void theLastRecoveryOfAnEarlierReleaseIsRememberedBeyondTheNextOne() {
    cluster = cluster("old");
    assertThat(verdict("old", RESTORE, FLUX)).contains(Phase.REJECTED);
    record(operation("new", RESTORE, CREATE), Phase.RUNNING);
    cluster = cluster("new");
    record(operation("old", RESTORE, FLUX), Phase.REJECTED);
    assertThat(verdict("old", RESTORE.replace(": a", ": b"), FLUX)).contains(Phase.REJECTED);
  }

  @Test
  void aRecoveryThatArrivesWithItsClusterIsRejected() {
    KvorumOperation restore = operation("o", RESTORE, FLUX);
    KvorumOperation transfer = operation("t", "transferLeader: {}", FLUX);
    cluster = cluster("");
    assertThat(verdict(restore).orElseThrow().message()).contains("bootstrap.recovery");
    assertThat(verdict(transfer)).isEmpty();
  }

  @Test
  void aRestoreFromGitDoesNotRollBackANamespaceThatWasCreatedAgain() {
    takeBackup("a");
    assertThat(verdict("o", RESTORE, FLUX)).isEmpty();

    cluster = cluster("");
    assertThat(verdict(operation("o", RESTORE, FLUX)).orElseThrow().message())
        .containsPattern(
            "kubectl kvorum .+ --fingerprint=\\w{8} restore c a --acknowledge-data-loss$");
    assertThat(verdict("o", RESTORE, CREATE)).isEmpty();
    assertThat(verdict("o", RESTORE, APPLY)).isEmpty();
  }

  @Test
  void operationsWithoutAManifestDisplaceNoOthers() {
    record(operation("in-git", RESTORE, FLUX), Phase.SUCCEEDED);
    for (int i = 0; i < OperationHistory.CAPACITY; i++) {
      stored.put("o" + i, "2026-02-01T00:00:00Z SUCCEEDED created task uid");
    }
    record(operation("newest", "compact: {}", CREATE), Phase.SUCCEEDED);
    assertThat(stored).hasSize(OperationHistory.CAPACITY).containsKeys("in-git", "newest");
  }

  @Test
  void aDamagedEntryCountsAsAbsentAndIsRemoved() {
    stored.put("damaged", "x");
    assertThat(verdict("damaged", RESTORE, FLUX)).isEmpty();
    record(operation("o", RESTORE, FLUX), Phase.SUCCEEDED);
    assertThat(stored).containsOnlyKeys("o");
  }

  @Test
  void storedEntriesKeepTheirMeaning() {
    stored.put("o", "2026-01-01T00:01:00Z SUCCEEDED applied 2a3d8e5222d4ecbd first");
    assertThat(verdict("o", RESTORE, FLUX)).contains(Phase.SUCCEEDED);
  }
}
