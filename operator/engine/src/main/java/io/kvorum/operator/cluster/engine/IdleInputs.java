package io.kvorum.operator.cluster.engine;

import io.kvorum.operator.backups.catalog.Continuous;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.MaintenanceSpec;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/**
 * What can change a healthy cluster's plan while its own objects stay the same. It leaves out what
 * every write changes.
 */
record IdleInputs(List<Object> values) {
  static IdleInputs of(Observation around, StoreState store) {
    List<Object> all = new ArrayList<>();
    all.add(period(around));
    all.add(Continuous.due(around.at(), around.cluster(), new Situation(around).backups()));
    Collections.addAll(all, around.nodes(), around.placement(), around.backups(), around.facts());
    all.add(store.withAnswers(List.of()));
    long committed = store.answers().stream().mapToLong(MemberAnswer::raftIndex).max().orElse(0);
    for (MemberAnswer one : store.answers()) {
      Collections.addAll(all, one.clusterId(), one.memberId(), one.leaderId(), one.term());
      Collections.addAll(all, one.learner(), one.clusterVersion(), one.featureLevel());
      Collections.addAll(all, one.kvorumVersion(), one.configHash(), one.certificateFingerprints());
      Collections.addAll(all, one.repairs(), one.handover());
      Collections.addAll(all, Sizes.coarse(one.databaseBytes()), Sizes.coarse(one.inUseBytes()));
      all.add(
          one.clock()
              .map(clock ->
                  Math.max(0, Math.abs(clock.aheadMillis()) - clock.uncertaintyMillis()) / 500));
      all.add(committed - one.appliedIndex() > around.cluster().getSpec().update().maxLagEntries());
      all.add(one.capacity().map(room -> List.of(room.heapFull(), room.exhausted())));
      all.add(one.capacity().map(room -> Sizes.coarse(Math.max(0, room.headroomBytes()))));
    }
    return new IdleInputs(all);
  }

  /**
   * Counts minutes if something waits for one, and otherwise five of them, at an offset that
   * spreads the clusters.
   */
  private static long period(Observation around) {
    KvorumCluster cluster = around.cluster();
    MaintenanceSpec maintenance = cluster.getSpec().maintenance();
    boolean timed =
        maintenance.compaction() != null
            || maintenance.defragmentation() != null
            || !cluster.getSpec().update().maintenanceWindows().isEmpty()
            || around.backups().all().stream()
                .anyMatch(backup -> !backup.known().phase().isFinal());
    long seconds = around.at().getEpochSecond();
    return timed
        ? seconds / 60
        : (seconds + Math.floorMod(Objects.hashCode(cluster.getMetadata().getUid()), 300)) / 300;
  }
}
