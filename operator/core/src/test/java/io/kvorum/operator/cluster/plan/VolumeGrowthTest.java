package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.guard.SuccessorAdmitted;
import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.observe.Observation.ResizeProblem;
import io.kvorum.operator.cluster.observe.Observation.ResizeProblem.Kind;
import io.kvorum.operator.cluster.observe.Successor;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentActionBuilder;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Volumes of 1 GiB whose expansion fails, waits for their detachment, or is taken back. */
class VolumeGrowthTest {
  private static final long GIB = 1L << 30;

  private static Scene wanting(int voters, String size) {
    return Scene.of(voters).spec("storage", Map.of("size", size));
  }

  private static void fail(Scene.One member, long requestedGib, Kind kind, int minutesAgo) {
    var problem = new ResizeProblem("no", Scene.NOW.minusSeconds(60L * minutesAgo), kind);
    ClaimState old = member.claim;
    member.claim =
        new ClaimState(
            old.member(),
            old.name(),
            old.uid(),
            true,
            false,
            false,
            requestedGib * GIB,
            GIB,
            false,
            false,
            Optional.of(problem),
            false);
  }

  /** Plans the restart of the last member, and lets its pod end so many minutes ago. */
  private static Scene detached(int voters, int minutesAgo) {
    Scene scene = wanting(voters, "2Gi");
    Scene.One member = scene.member(voters - 1);
    fail(member, 2, Kind.RETRIED, 6);
    Plan plan = scene.plan();
    assertThat(plan.action())
        .get()
        .isInstanceOf(Action.DeletePod.class)
        .extracting(Action::member)
        .isEqualTo(member.name);
    CurrentAction restart = plan.currentAction().orElseThrow();
    String since = Scene.NOW.minusSeconds(60L * minutesAgo).toString();
    scene.current(
        CurrentActionBuilder.builder(restart).stepSince(since).outcome(CurrentAction.DONE).build());
    member.pod = null;
    member.answer = null;
    scene.listKnown = voters > 1;
    return scene;
  }

  private static boolean startsAPod(Scene scene) {
    return scene.plan().action().filter(Action.StartPod.class::isInstance).isPresent();
  }

  @Test
  void aLowerSizeLeavesLargerVolumesAlone() {
    Plan plan = wanting(3, "512Mi").plan();
    assertThat(plan.action()).isEmpty();
    assertThat(plan.progress().reason()).isEqualTo(Plan.Reason.STABLE);
  }

  @Test
  void aCorrectedSizeReplacesTheRequestThatTheDriverRuledOut() {
    Scene scene = wanting(3, "16Gi");
    fail(scene.member(1), 160, Kind.FAILED, 0);
    assertThat(scene.plan().action()).contains(new Action.GrowClaim("c-1", 16 * GIB));
  }

  @Test
  void aRevertedSizeEndsTheWaitForAnExpansion() {
    Scene scene = wanting(3, "1Gi");
    scene.member(1).claim = Change.sized(scene.member(1).claim, 160 * GIB, GIB, false);
    assertThat(scene.plan().progress().reason()).isEqualTo(Plan.Reason.STABLE);
    assertThat(scene.written().storage().pendingResize()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"RETRIED, true", "FAILED, false"})
  void theOtherVolumesAreAskedUnlessTheSizeIsRuledOut(Kind kind, boolean asked) {
    Scene scene = wanting(3, "2Gi");
    fail(scene.member(1), 2, kind, 0);
    assertThat(scene.plan().action().filter(Action.GrowClaim.class::isInstance).isPresent())
        .isEqualTo(asked);
  }

  @ParameterizedTest(name = "{0}, {1} minutes ago, with a pod of one hour")
  @CsvSource({"RETRIED, 5", "RETRIED, 61", "FAILED, 30"})
  void otherFailuresRestartNoMember(Kind kind, int minutesAgo) {
    Scene scene = wanting(3, "2Gi");
    fail(scene.member(2), 2, kind, minutesAgo);
    assertThat(scene.plan().currentAction()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aVolumeStaysDetachedUntilItHasGrown(int voters) {
    Scene scene = detached(voters, 10);
    Scene.One member = scene.member(voters - 1);
    assertThat(startsAPod(scene)).isFalse();
    assertThat(scene.plan().progress().message()).contains("grows only while it is detached");
    assertThat(scene.plan().members().get(member.name).unhealthySince()).isEmpty();

    member.claim = Change.sized(member.claim, 2 * GIB, GIB, false);
    assertThat(startsAPod(scene)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aVolumeThatDoesNotGrowGetsItsPodBack(int voters) {
    assertThat(startsAPod(detached(voters, 11))).isTrue();
  }

  @Test
  void theMemberStartsAtOnceIfTheQuorumNeedsIt() {
    assertThat(startsAPod(detached(3, 1).dead(1, ""))).isTrue();
  }

  @Test
  void volumesAreDetachedWhileWritesAreRefusedToo() {
    Scene scene = wanting(3, "2Gi");
    scene.alarms.add(new ActiveAlarm(0x101, ActiveAlarm.Kind.NOSPACE));
    scene.members.values().forEach(member -> fail(member, 2, Kind.RETRIED, 6));
    assertThat(scene.plan().action()).get().isInstanceOf(Action.DeletePod.class);
  }

  @ParameterizedTest
  @CsvSource({"1Gi, true", "160Gi, false"})
  void aFirstMemberThatGetsNoVolumeIsDiscardedAfterACorrection(String size, boolean discarded) {
    Scene scene = wanting(1, size).pod(0, pod -> Change.waiting(pod, "Unschedulable"));
    scene.status.put("clusterID", "");
    Scene.One seed = scene.member(0);
    seed.answer = null;
    seed.listed = null;
    seed.status = null;
    seed.hasRun = false;
    seed.claim = new ClaimState("c-0", "c-0", "u", false, false, false, 160 * GIB, 0, false, false);
    assertThat(scene.plan().currentAction().orElseThrow().step().equals("Discard"))
        .isEqualTo(discarded);
  }

  @ParameterizedTest
  @CsvSource({"128Mi, true", "256Mi, false"})
  void aMemberIsNotReplacedByOneWhoseLoweredVolumeCannotHoldTheData(String size, boolean refused) {
    Scene scene = wanting(3, size).answer(1, answer -> Change.sizes(answer, 100 << 20, 100 << 20));
    var successor = new Successor("c-1", Successor.Kind.MEMBER);
    assertThat(SuccessorAdmitted.tooSmall(scene.situation(), successor).isPresent())
        .isEqualTo(refused);
  }
}
