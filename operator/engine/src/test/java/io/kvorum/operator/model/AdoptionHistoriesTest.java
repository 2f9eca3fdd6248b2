package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.grpc.ProgressReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The objects of a running cluster are deleted and come back without their status. */
class AdoptionHistoriesTest {
  private static final int HISTORIES =
      Integer.getInteger("kvorum.histories", Boolean.getBoolean("kvorum.quick") ? 5 : 60);
  private static final long FIRST = Long.getLong("kvorum.seed", 1);

  /** What a backup tool has saved of a namespace. */
  private record Saved(
      Map<String, ModelWorld.Claim> claims,
      Map<String, ModelWorld.Pod> pods,
      Map<String, KvorumMember> members,
      long clusterId) {}

  private static History running(long seed, int replicas) {
    History history = new History(seed, replicas);
    await(history, 400, history::settled);
    return history;
  }

  private static void await(History history, int seconds, BooleanSupplier reached) {
    assertThat(history.until(seconds, reached)).as(() -> history.tail(40)).isTrue();
  }

  /** Leaves only a KvorumCluster with a new uid, its annotations and no status. */
  private static Saved destroy(ModelWorld world) {
    Saved saved =
        new Saved(
            new TreeMap<>(world.claims),
            new TreeMap<>(world.pods),
            new TreeMap<>(world.members),
            world.store.clusterId);
    saved.members().values().forEach(member -> member.setStatus(null));
    world.claims.clear();
    world.pods.clear();
    world.members.clear();
    world.cluster.setStatus(null);
    world.cluster.getMetadata().setUid("uid-2");
    world.cluster.getMetadata().setCreationTimestamp(world.now.toString());
    world.recordedClusterId = saved.clusterId();
    return saved;
  }

  private static void restoreClaim(ModelWorld world, Saved saved, String name) {
    saved.claims().get(name).created = world.now;
    world.claims.put(name, saved.claims().get(name));
  }

  private static String attention(ModelWorld world) {
    return world
        .cluster
        .getStatus()
        .condition("OperatorAttention")
        .filter(one -> one.status() == Status.TRUE)
        .map(Condition::message)
        .orElse("");
  }

  @Test
  void noMemberStartsWhileAVolumeCannotBeInspectedAndNoneOvertakesASlowOne() {
    History history = running(1, 3);
    ModelWorld world = history.world;
    Saved saved = destroy(world);
    world.store.list.get("c-1").applied += 5;
    world.uninspectable.put("c-1", "denied by policy");
    saved.claims().keySet().forEach(name -> restoreClaim(world, saved, name));

    assertThat(history.until(600, () -> !world.pods.isEmpty())).isFalse();
    assertThat(attention(world)).contains("c-1 (denied by policy)");

    world.uninspectable.clear();
    world.neverRuns = "c-1";
    for (int i = 1; i <= 60; i++) {
      world.progress.put("c-1", new ProgressReport(1, "Starting", "", i, Duration.ZERO, 0));
      history.pass(10);
    }
    assertThat(world.pods).hasSize(2).containsKey("c-1");
    world.neverRuns = "";
    await(history, 200, history::settled);
  }

  @Test
  @Tag("randomized")
  void theSameMembersServeTheSameClusterWhateverArrivesInWhateverOrder() {
    for (long seed = FIRST; seed < FIRST + HISTORIES; seed++) {
      Random random = new Random(new SplittableRandom(seed).nextLong());
      History history = running(seed, List.of(1, 3, 5).get(random.nextInt(3)));
      ModelWorld world = history.world;
      Saved saved = destroy(world);
      history.spec("healing", Map.of("recreateAfter", "5m", "replaceAfter", "15m"));
      List<Runnable> arrivals = new ArrayList<>();
      boolean withMembers = random.nextBoolean();
      for (String name : saved.claims().keySet()) {
        boolean withPod = random.nextBoolean();
        arrivals.add(() -> {
          restoreClaim(world, saved, name);
          if (withPod) {
            world.pods.putIfAbsent(name, saved.pods().get(name));
          }
        });
        if (withMembers) {
          arrivals.add(() -> world.members.putIfAbsent(name, saved.members().get(name)));
        }
      }
      Collections.shuffle(arrivals, random);
      history.crashAt(1 + random.nextInt(200));
      for (Runnable arrival : arrivals) {
        history.until(random.nextInt(3) == 0 ? random.nextInt(50) : 0, () -> false);
        arrival.run();
      }

      assertThat(history.until(300, history::settled))
          .as("seed %d%n%s", seed, history.tail(40))
          .isTrue();
      assertThat(Api.id(world.cluster.getStatus().clusterID()))
          .as("seed %d", seed)
          .isEqualTo(saved.clusterId());
      assertThat(world.claims).as("seed %d%n%s", seed, history.tail(40)).isEqualTo(saved.claims());
    }
  }

  @Test
  void aRestoredClusterWithoutItsVolumesNeverStartsEmpty() {
    History history = running(1, 1);
    destroy(history.world);

    history.pass(1);
    history.pass(86_400);

    assertThat(history.world.members).isEmpty();
    assertThat(attention(history.world))
        .contains("waits for that cluster's PVCs", "annotate c kvorum.io/cluster-id-");
  }

  @Test
  void theMemberWithTheLongestLogIsAmongTheFirstBareQuorum() {
    History history = running(1, 3);
    ModelWorld world = history.world;
    Saved saved = destroy(world);
    world.store.list.get("c-2").applied += 1_000;
    saved.claims().keySet().forEach(name -> restoreClaim(world, saved, name));

    await(history, 60, () -> world.store.quorum());

    assertThat(world.pods).hasSize(2).containsKey("c-2");
  }

  @Test
  void aMemberWhoseVolumeNeverArrivesIsReplaced() {
    History history = running(1, 3);
    Saved saved = destroy(history.world);
    List.of("c-0", "c-1").forEach(name -> restoreClaim(history.world, saved, name));

    await(history, 200, history::settled);

    assertThat(history.world.store.list).containsOnlyKeys("c-0", "c-1", "c-3");
    assertThat(history.world.store.clusterId).isEqualTo(saved.clusterId());
  }

  @Test
  void aMinorityOfTheVolumesAsksForARecoveryWhichThenWorks() {
    History history = running(1, 3);
    Saved saved = destroy(history.world);
    restoreClaim(history.world, saved, "c-2");
    await(
        history,
        300,
        () -> attention(history.world).matches(".*--fingerprint=\\w{8} recover c .*"));

    history.operation(Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true)));

    await(history, 200, history::settled);
    assertThat(history.world.claims.get("c-2")).isSameAs(saved.claims().get("c-2"));
  }

  @Test
  void membersWhoseObjectsWereRemovedByForceAreTakenBack() {
    History history = running(1, 3);
    history.world.members.clear();
    history.world.pods.clear();

    await(history, 60, () -> history.world.members.size() == 3 && history.settled());

    assertThat(history.world.store.list).containsOnlyKeys("c-0", "c-1", "c-2");
  }
}
