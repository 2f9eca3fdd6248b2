package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.Termination;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.CurrentAction.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a stopped member says about its data decides what happens to its volume. */
class RefusedDataTest {
  private static final String LONG_AGO = Scene.NOW.minusSeconds(86_400).toString();
  private static final String FATAL = "{\"level\":\"fatal\",\"msg\":\"";
  private static final String REFUSED = FATAL + "any words\",\"data-state\":\"refused\"}";

  private static Scene stopped(Scene scene, int ordinal, String since, String log) {
    Termination ended = new Termination("Error", 1, log, Scene.NOW);
    return scene.dead(ordinal, since).pod(ordinal, pod -> Change.terminated(pod, ended, 9, 0));
  }

  private static Scene stopped(String since, String log) {
    return stopped(Scene.of(3), 2, since, log);
  }

  private static boolean removes(Scene scene) {
    return scene.plan().currentAction().filter(one -> one.type() == Type.REMOVE_MEMBER).isPresent();
  }

  private static void assertReleased(Scene scene, boolean keepsVolume) {
    scene.current(scene.plan().currentAction().orElseThrow());
    scene.member(2).listed = null;
    scene.member(2).pod = null;
    assertThat(scene.plan().action()).contains(new Action.ReleaseMember("c-2", keepsVolume));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        REFUSED,
        "the end of a line that the kubelet has cut\",\"data-state\":\"refused\"}\nclosed",
        "12:00\tfatal\tany words\t{\"error\": \"x\", \"data-state\": \"refused\"}"
      })
  void aMemberThatRefusesItsDataWaitsForAPerson(String log) {
    Scene scene = stopped(LONG_AGO, log);
    assertThat(removes(scene)).isFalse();
    assertThat(scene.written().condition("OperatorAttention").orElseThrow().message())
        .contains("c-2 refuses its data directory")
        .containsPattern("kubectl kvorum .+ --fingerprint=\\w{8} replace c c-2");
  }

  @Test
  void theRefusalOutlivesThePodAndEndsWhenTheMemberServes() {
    Scene first = stopped(LONG_AGO, REFUSED);
    Scene newPod = Scene.of(3).dead(2, LONG_AGO);
    assertThat(removes(newPod)).isTrue();
    newPod.member(2).status = StatusWriter.members(first.observe(), first.plan()).get("c-2");
    assertThat(removes(newPod)).isFalse();

    Scene serving = Scene.of(3);
    serving.member(2).status = newPod.member(2).status;
    assertThat(serving.written().condition("OperatorAttention").orElseThrow().message()).isEmpty();
  }

  @Test
  void aReplacementThatAPersonOrdersKeepsTheRefusedVolume() {
    Scene scene = stopped(LONG_AGO, REFUSED);
    assertReleased(scene.operation("o", Map.of("replaceMember", Map.of("member", "c-2"))), true);
  }

  @Test
  void aNewMemberThatRefusesItsVolumeIsNotAbandoned() {
    Scene scene = Scene.of(2).spec("replicas", 3);
    scene.add(2, true);
    scene.current(
        Steps.begin(
            Type.ADD_MEMBER,
            "c-2",
            "Start",
            Instant.parse(LONG_AGO),
            Duration.ofMinutes(10),
            "",
            ""));
    assertThat(removes(stopped(scene, 2, LONG_AGO, FATAL + "failed to start\"}"))).isTrue();
    assertThat(removes(stopped(scene, 2, LONG_AGO, REFUSED))).isFalse();
    assertThat(scene.written().condition("OperatorAttention").orElseThrow().message())
        .containsPattern("--fingerprint=\\w{8} delete-member c c-2");
  }

  @Test
  void aDamagedMemberIsReplacedAtOnce() {
    assertReleased(stopped("", FATAL + "any words\",\"data-state\":\"damaged\"}"), false);
  }

  @Test
  void writesThatTheOthersLackAreKept() {
    assertReleased(stopped("", FATAL + "any words\",\"data-state\":\"diverged\"}"), true);
  }

  @Test
  void wordsDoNotCountBesideTheField() {
    String log = FATAL + "data is damaged; replace this member\",\"data-state\":\"unknown\"}";
    assertThat(removes(stopped("", log))).isFalse();
    assertReleased(stopped(LONG_AGO, log), false);
  }

  @Test
  void theVolumeIsKeptIfTheFatalRecordWentToALogFile() {
    assertReleased(stopped(LONG_AGO, ""), true);
  }
}
