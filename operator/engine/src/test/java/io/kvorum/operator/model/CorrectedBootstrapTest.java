package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user corrects spec.bootstrap while the first member's pod reads the wrong backup. */
class CorrectedBootstrapTest {
  private static final long RESTORED_CLUSTER_ID = 0xbac;

  private final History history = new History(42, 3);
  private final ModelWorld world = history.world;

  @BeforeEach
  void startWithTheWrongLocation() {
    history.spec("backup", Map.of("destination", Map.of("s3", Map.of("bucket", "b"))));
    recoverFrom("s3://b/wrong");
    world.unreadableBackups = "NotFound: the repository has no backup";
    await(() -> world.pods.containsKey("c-0"));
  }

  private void recoverFrom(String location) {
    history.spec("bootstrap", Map.of("recovery", Map.of("location", location)));
  }

  private void await(BooleanSupplier reached) {
    assertThat(history.until(400, reached)).as(() -> history.tail(30)).isTrue();
  }

  /** The wrong location can be read from now on, so its pod may still fill the first volume. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void theClusterStartsOnANewVolumeWhereverTheOperatorCrashes(int crashPoint) {
    recoverFrom("s3://b/right");
    world.unreadableBackups = "";
    history.crashAt(crashPoint);
    await(history::settled);

    assertThat(world.claims).hasSize(3).doesNotContainKey("c-0");
    assertThat(world.store.clusterId).isEqualTo(RESTORED_CLUSTER_ID);
  }

  @Test
  void anEmptyClusterCanBeChosenInstead() {
    history.spec("bootstrap", Map.of("empty", true));
    await(history::settled);

    assertThat(world.claims).hasSize(3).doesNotContainKey("c-0");
    assertThat(world.store.clusterId).isNotEqualTo(RESTORED_CLUSTER_ID);
  }

  @Test
  void anotherEditKeepsTheFirstVolume() {
    history.spec("replicas", 1);
    world.unreadableBackups = "";
    await(history::settled);

    assertThat(world.claims).containsOnlyKeys("c-0");
  }
}
