package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A whole change of the storage class in the modelled cluster. */
class StorageClassModelTest {
  private static final int PASSES = 600;

  private static History settled(int replicas) {
    History history = new History(42, replicas);
    history.spec("storage", Map.of("size", "1Gi", "storageClassName", "slow"));
    assertThat(
            history.until(
                PASSES, () -> history.world.cluster.getStatus() != null && history.settled()))
        .isTrue();
    return history;
  }

  /** Returns the number of side effects. */
  private static int change(int replicas, int crashPoint) {
    History history = settled(replicas);
    ModelWorld world = history.world;
    Set<String> former = Set.copyOf(world.members.keySet());
    String leader = former.stream().filter(world.store::leads).findFirst().orElseThrow();
    int transfers = world.store.transfers;
    history.spec("storage", Map.of("size", "1Gi", "storageClassName", "fast"));
    history.crashAt(crashPoint);

    boolean done =
        history.until(
            PASSES,
            () -> {
              assertThat(world.store.upVoters())
                  .as("voters that serve")
                  .isBetween((long) replicas, replicas + 1L);
              assertThat(
                      world.store.list.containsKey(leader)
                          || former.stream().noneMatch(world.store.list::containsKey))
                  .as("the leader goes last")
                  .isTrue();
              return history.settled();
            });

    assertThat(done).as(() -> "crash at point " + crashPoint + "\n" + history.tail(60)).isTrue();
    assertThat(world.members.keySet()).doesNotContainAnyElementsOf(former);
    assertThat(world.ordinals).as("each member is replaced once").hasSize(2 * replicas);
    assertThat(world.store.transfers - transfers).isEqualTo(1);
    return history.points();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 5})
  void theClusterNeverHasFewerVotersAndTheLeaderGoesLast(int replicas) {
    change(replicas, -1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  @Tag("exhaustive")
  void itGoesOnAfterACrashAtAnyPoint(int replicas) {
    int points = change(replicas, -1);
    for (int point = 1; point <= points; point++) {
      change(replicas, point);
    }
  }

  @Test
  void aChangeThatIsRevertedKeepsTheMembersThatWereNotReplacedYet() {
    History history = settled(3);
    history.spec("storage", Map.of("size", "1Gi", "storageClassName", "fast"));
    assertThat(history.until(PASSES, () -> history.world.store.voters() == 4)).isTrue();
    history.spec("storage", Map.of("size", "1Gi", "storageClassName", "slow"));
    assertThat(history.until(PASSES, history::settled)).isTrue();
    assertThat(history.world.members).containsOnlyKeys("c-0", "c-1", "c-2");
  }
}
