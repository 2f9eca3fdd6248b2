package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A restore in place is undone if it misses its deadline, and never after it has succeeded. */
class RestoreInPlaceTest {
  private static final String RESTORED = "c-3";

  private final History history = new History(1, 3);
  private final ModelWorld world = history.world;
  private long oldClusterId;

  @BeforeEach
  void restoreUntilTheNewMemberHasAPod() {
    await(history::settled);
    oldClusterId = world.store.clusterId;
    PlannedWork.RESTORE_IN_PLACE.begin(history);
    await(() -> world.pods.containsKey(RESTORED));
  }

  @Test
  void theOldMembersStartAgainAfterALateRestoreIsUndone() {
    // The operator is absent until after the deadline.
    for (int minute = 0; minute < 20; minute++) {
      world.tick(60);
    }
    assertThat(world.store.list).containsOnlyKeys(RESTORED);
    assertThat(world.store.leads(RESTORED)).isTrue();
    history.restartOperator();

    await(() -> restore().phase() == Phase.FAILED);
    assertThat(restore().step()).isEqualTo("Undo");
    await(history::settled);

    assertThat(world.pods).containsOnlyKeys("c-0", "c-1", "c-2");
    assertThat(world.store.clusterId).isEqualTo(oldClusterId);
  }

  @Test
  void replacingTheRestoredMemberKeepsTheRestoredCluster() {
    world.members.get(RESTORED).getMetadata().setDeletionTimestamp(world.now.toString());

    await(() -> !world.members.containsKey(RESTORED) && history.settled());

    assertThat(restore().phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(world.store.clusterId).isNotEqualTo(oldClusterId);
    assertThat(world.store.list).hasSize(3).doesNotContainKeys("c-0", "c-1", "c-2");
  }

  private KvorumOperationStatus restore() {
    return world.operations.values().iterator().next().getStatus();
  }

  private void await(BooleanSupplier reached) {
    assertThat(history.until(400, reached)).as(() -> history.tail(30)).isTrue();
  }
}
