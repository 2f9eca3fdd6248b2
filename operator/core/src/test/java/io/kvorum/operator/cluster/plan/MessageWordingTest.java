package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.CurrentActionBuilder;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StoreState.ListedMember;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** No decision depends on the wording of a message, whether the operator or a user wrote it. */
class MessageWordingTest {
  private static CurrentAction reworded(Scene scene) {
    CurrentAction action = scene.plan().currentAction().orElseThrow();
    return CurrentActionBuilder.builder(action).reason("a much better sentence").build();
  }

  @Test
  void aCompactionGoesUpToItsRevision() {
    Scene scene = Scene.of(3).operation("o", Map.of("compact", Map.of("revision", 1234)));
    assertThat(scene.current(reworded(scene)).plan().action()).contains(new Action.Compact(1234));
  }

  @Test
  void leadershipGoesToItsSuccessorAlone() {
    Scene scene = Scene.of(3).operation("o", Map.of("transferLeader", Map.of("to", "c-2")));
    CurrentAction refused =
        CurrentActionBuilder.builder(reworded(scene))
            .outcome("no")
            .stepSince(Scene.NOW.minus(Duration.ofSeconds(3)).toString())
            .build();
    assertThat(scene.current(refused).plan().action())
        .contains(new Action.TransferLeader("c-0", 0x100, "c-2", 0x102, 7));
  }

  @Test
  void aVolumeThatTheUserKeepsIsKept() {
    Scene scene =
        Scene.of(3)
            .operation("o", Map.of("replaceMember", Map.of("member", "c-2", "keepVolume", true)));
    scene.current(reworded(scene));
    scene.member(2).listed = null;
    scene.member(2).pod = null;
    assertThat(scene.plan().action()).contains(new Action.ReleaseMember("c-2", true));
  }

  @Test
  void aRemovalThatIsNotWantedAnyMoreEnds() {
    Scene scene = Scene.of(5).spec("replicas", 3);
    scene.current(reworded(scene));
    assertThat(scene.plan().progress().reason()).isEqualTo(Reason.SCALING_DOWN);
    assertThat(scene.spec("replicas", 5).plan().currentAction()).isEmpty();
  }

  @Test
  void whyAUserRestartsAMemberIsForOthersToRead() {
    for (String reason : List.of("Unhealthy", "TemplateChanged")) {
      Scene scene =
          Scene.of(3)
              .operation(
                  "o", Map.of("restart", Map.of("members", List.of("c-1"), "reason", reason)));
      Plan plan = scene.plan();
      assertThat(plan.currentAction().orElseThrow().cause()).isEqualTo(Cause.OPERATION);
      assertThat(plan.currentAction().orElseThrow().reason()).isEqualTo(reason);
      assertThat(plan.progress().reason()).isEqualTo(Reason.ROLLING_UPDATE);
    }
  }

  /** Returns the conditions with different messages. */
  private static List<Condition> reworded(List<Condition> conditions) {
    return conditions.stream()
        .map(one ->
            new Condition(
                one.type(),
                one.status(),
                one.reason(),
                "other words",
                one.lastTransitionTime(),
                one.observedGeneration()))
        .toList();
  }

  private static boolean tells(Scene scene, EventReason reason) {
    return scene.plan().events().stream().anyMatch(event -> event.reason() == reason);
  }

  @Test
  void eachRefusedSpecificationIsToldOnce() {
    Scene scene = Scene.of(3).spec("version", "0.19.0");
    assertThat(tells(scene, EventReason.SPEC_REJECTED)).isTrue();
    scene.conditions = reworded(scene.written().conditions());
    assertThat(tells(scene, EventReason.SPEC_REJECTED)).isFalse();
    scene.missingSecrets = List.of("a", "b");
    scene.spec("version", "0.8.0");
    assertThat(tells(scene, EventReason.SPEC_REJECTED)).as("for another reason").isTrue();
    assertThat(scene.written().condition("SpecAccepted").orElseThrow().message())
        .isEqualTo("secret a does not exist; secret b does not exist");
    scene.conditions = scene.written().conditions();
    assertThat(tells(scene, EventReason.SPEC_REJECTED)).isFalse();
    scene.cluster.getMetadata().setGeneration(2L);
    assertThat(tells(scene, EventReason.SPEC_REJECTED)).as("another specification").isTrue();
    scene.missingSecrets = List.of();
    assertThat(tells(scene, EventReason.SPEC_ACCEPTED)).isTrue();
  }

  @Test
  void aBrokenIdentityIsToldOnce() {
    Scene scene = Scene.of(3);
    scene.member(1).listed =
        new ListedMember(0x999, "stranger", List.of("http://elsewhere:2380"), List.of(), false);
    assertThat(tells(scene, EventReason.IDENTITY_BROKEN)).isTrue();
    scene.conditions = reworded(scene.written().conditions());
    assertThat(tells(scene, EventReason.IDENTITY_BROKEN)).isFalse();
    scene.answer(2, answer -> Change.cluster(answer, 0xbad));
    assertThat(tells(scene, EventReason.IDENTITY_BROKEN)).as("something else").isTrue();
  }
}
