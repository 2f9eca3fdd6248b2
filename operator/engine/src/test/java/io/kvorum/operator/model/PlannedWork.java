package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.KvorumBackup;
import java.util.List;
import java.util.Map;

/** What the operator is doing when a {@link Mistake} is made. */
enum PlannedWork {
  NOTHING,
  SCALE_UP,
  SCALE_DOWN,
  ROLLING_UPDATE,
  RELOAD,
  RESTART,
  REPLACEMENT,
  STORAGE_CLASS_CHANGE,
  REBALANCING,
  LEADER_TRANSFER,
  DEFRAGMENTATION,
  CA_ROTATION,
  BACKUP,
  BOOTSTRAP,
  HIBERNATION,
  RESTORE_IN_PLACE,
  QUORUM_RECOVERY;

  int replicas() {
    return this == SCALE_DOWN ? 5 : 3;
  }

  /** Whether the cluster has no quorum for a while even without a mistake. */
  boolean stopsAllMembers() {
    return compareTo(BOOTSTRAP) >= 0;
  }

  void begin(History history) {
    ModelWorld world = history.world;
    history.note(toString());
    switch (this) {
      case NOTHING, BOOTSTRAP -> {}
      case SCALE_UP -> history.spec("replicas", 5);
      case SCALE_DOWN -> history.spec("replicas", 3);
      case ROLLING_UPDATE -> world.template = "next";
      case RELOAD -> world.config = "next";
      case RESTART -> history.operation(Map.of("restart", Map.of("reason", "wish")));
      case REPLACEMENT -> history.operation(Map.of("replaceMember", Map.of("member", "c-1")));
      case STORAGE_CLASS_CHANGE ->
          history.spec("storage", Map.of("size", "1Gi", "storageClassName", "fast"));
      case REBALANCING -> {
        world.pods.get("c-2").node = world.pods.get("c-1").node;
        world.scheduler.orElseThrow().lastNodes.put("c-2", world.pods.get("c-1").node);
      }
      case LEADER_TRANSFER -> history.operation(Map.of("transferLeader", Map.of()));
      case DEFRAGMENTATION -> history.operation(Map.of("defragment", Map.of()));
      case CA_ROTATION ->
          history.operation(Map.of("rotateCertificates", Map.of("kind", "CertificateAuthority")));
      case BACKUP -> backup(history);
      case HIBERNATION -> history.spec("hibernated", true);
      case RESTORE_IN_PLACE -> {
        KvorumBackup backup = backup(history);
        assertThat(history.until(100, () -> backup.known().artefact() != null)).isTrue();
        history.operation(
            Map.of(
                "restoreInPlace",
                Map.of("backupRef", "b", "acknowledgeDataLoss", true),
                "deadlineSeconds",
                300));
      }
      case QUORUM_RECOVERY -> {
        for (String member : List.of("c-0", "c-1")) {
          world.pods.remove(member);
          world.claims.get(member).lost = true;
        }
        history.operation(Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true)));
      }
    }
  }

  private static KvorumBackup backup(History history) {
    history.spec("backup", Map.of("destination", Map.of("s3", Map.of("bucket", "b"))));
    return history.backup("b");
  }
}
