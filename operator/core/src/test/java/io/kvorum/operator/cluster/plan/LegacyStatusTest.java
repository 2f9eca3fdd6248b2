package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.CurrentActionBuilder;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Reads statuses that an operator without the cause field wrote in the middle of each procedure,
 * and checks that the procedure continues.
 */
class LegacyStatusTest {
  private static final KubernetesSerialization JSON = new KubernetesSerialization();
  private static final JsonNode FORMER = read();
  private static final Set<String> ADDED = Set.of("cause", "keepVolume", "successor", "revision");

  private static JsonNode read() {
    try (InputStream file = LegacyStatusTest.class.getResourceAsStream("/former-statuses.json")) {
      return new ObjectMapper().readTree(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static <T> T former(String name, Class<T> type) {
    return JSON.unmarshal(FORMER.get(name).toString(), type);
  }

  private static CurrentAction action(String name) {
    return former(name, CurrentAction.class);
  }

  private static Optional<Action> next(Scene scene, String name) {
    return scene.current(action(name)).plan().action();
  }

  private static Scene operation(String what, Map<String, Object> how) {
    return Scene.of(3).operation("o", Map.of(what, how));
  }

  @Test
  void everyKindOfActionIsReadAndKeepsItsFields() {
    Set<Type> seen = EnumSet.noneOf(Type.class);
    FORMER
        .properties()
        .forEach(entry -> {
          if (entry.getValue().has("stepSince")) {
            CurrentAction action = action(entry.getKey());
            seen.add(action.type());
            ObjectNode written = JSON.convertValue(action, ObjectNode.class);
            assertThat(JSON.convertValue(written, CurrentAction.class)).isEqualTo(action);
            written.remove(ADDED);
            assertThat(written.toString()).isEqualTo(entry.getValue().toString());
          }
        });
    assertThat(seen).containsExactlyInAnyOrder(Type.values());
  }

  @Test
  void aWholeStatusIsRead() {
    KvorumClusterStatus status = former("status", KvorumClusterStatus.class);
    assertThat(status.currentAction().revision()).isEqualTo(1234);
    assertThat(status.leader().name()).isEqualTo("c-0");
    ObjectNode written = JSON.convertValue(status, ObjectNode.class);
    ((ObjectNode) written.get("currentAction")).remove(ADDED);
    assertThat(written.toString()).isEqualTo(FORMER.get("status").toString());
  }

  @Test
  void bootstrap() {
    Scene scene = Scene.of(0).spec("replicas", 3);
    scene.status.put("clusterID", "");
    assertThat(next(scene, "bootstrap")).map(Action::member).contains("c-10");
  }

  @Test
  void aSeedWhoseRestoreHasWarnedGetsAnEvent() {
    Scene scene =
        Scene.of(1)
            .current(
                CurrentActionBuilder.builder(action("bootstrap"))
                    .member("c-0")
                    .step("Form")
                    .build());
    scene.status.put("clusterID", "");
    assertThat(scene.plan().events())
        .extracting(event -> event.reason())
        .contains(EventReason.CLUSTER_BOOTSTRAPPED)
        .doesNotContain(EventReason.RESTORE_TIME_UNCERTAIN);
    scene.pod(
        0,
        pod ->
            new PodState(
                "c-0",
                pod.uid(),
                pod.createdAt(),
                "t1",
                "0.8.0",
                true,
                true,
                false,
                "n0",
                "",
                0,
                true,
                false,
                "",
                Optional.empty(),
                0,
                "times run backwards"));
    assertThat(scene.plan().events())
        .filteredOn(event -> event.reason() == EventReason.RESTORE_TIME_UNCERTAIN)
        .extracting(event -> event.message())
        .containsExactly("times run backwards");
  }

  @Test
  void addMember() {
    assertThat(next(Scene.of(2).spec("replicas", 3), "add")).map(Action::member).contains("c-10");
  }

  @Test
  void removeMember() {
    Scene smaller = Scene.of(5).spec("replicas", 3).current(action("scaleDown"));
    assertThat(smaller.plan().progress().reason()).isEqualTo(Reason.SCALING_DOWN);
    assertThat(smaller.spec("replicas", 5).plan().currentAction()).as("not wanted").isEmpty();

    Scene gone = Scene.of(3).current(action("abandon"));
    assertThat(gone.plan().memory().failures()).as("a learner that never voted").isEqualTo(1);

    Scene kept = operation("replaceMember", Map.of("member", "c-2", "keepVolume", true));
    kept.member(2).listed = null;
    kept.member(2).pod = null;
    assertThat(next(kept, "replaceAndKeep")).contains(new Action.ReleaseMember("c-2", true));
  }

  @Test
  void restartMember() {
    Scene ill = Scene.of(3).dead(2, "").current(action("heal"));
    assertThat(ill.plan().progress().reason()).isEqualTo(Reason.RECREATING);
    Scene asked = operation("restart", Map.of()).current(action("restart"));
    assertThat(asked.plan().progress().reason())
        .as("a user's words are no illness")
        .isEqualTo(Reason.ROLLING_UPDATE);

    Scene last = Scene.of(3).current(action("roll"));
    last.pod(
        1,
        pod ->
            new PodState(
                "c-1",
                "new",
                pod.createdAt(),
                "t1",
                "0.8.0",
                true,
                true,
                false,
                "n1",
                "",
                0,
                true));
    assertThat(last.plan().events())
        .extracting(event -> event.reason())
        .contains(EventReason.ROLLOUT_COMPLETED);
  }

  @Test
  void transferLeader() {
    CurrentAction wish = refused("transfer");
    assertThat(operation("transferLeader", Map.of("to", "c-2")).current(wish).plan().action())
        .contains(new Action.TransferLeader("c-0", 0x100, "c-2", 0x102, 7));
    assertThat(Scene.of(3).current(refused("leave")).plan().action())
        .as("to anybody else")
        .contains(new Action.TransferLeader("c-0", 0x100, "c-2", 0x102, 7));
  }

  private static CurrentAction refused(String name) {
    return CurrentActionBuilder.builder(action(name))
        .outcome("no")
        .stepSince(Scene.NOW.minusSeconds(3).toString())
        .build();
  }

  @Test
  void defragmentAndRelieveQuota() {
    assertThat(next(operation("defragment", Map.of()), "defragment"))
        .contains(new Action.Defragment("c-1"));
    Scene full = Scene.of(3);
    full.alarms.add(new ActiveAlarm(0x100, ActiveAlarm.Kind.NOSPACE));
    assertThat(next(full, "relieve")).contains(new Action.Compact(4000));
  }

  @Test
  void recoverQuorum() {
    Scene scene = operation("recoverQuorum", Map.of("acknowledgeDataLoss", true));
    scene.dead(1, "").dead(2, "");
    scene.listKnown = false;
    assertThat(next(scene, "recover"))
        .contains(new Action.DeletePod("c-0", "uid-0", "QuorumRecovery"));
  }

  @Test
  void restoreInPlace() {
    Scene scene =
        operation("restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true));
    Map<String, Object> place = Map.of("s3", Map.of("bucket", "b"));
    scene.backup(
        "b",
        new HashMap<>(
            Map.of(
                "phase",
                "Verified",
                "destination",
                place,
                "artefact",
                Map.of("id", "id-99", "toRevision", 99))));
    scene.members.values().forEach(one -> one.pod = null);
    scene.listKnown = false;
    CurrentAction made =
        CurrentActionBuilder.builder(action("restore")).member("c-1").step("Restore").build();
    Action.StartPod start = (Action.StartPod) scene.current(made).plan().action().orElseThrow();
    assertThat(start.restore().orElseThrow().revisionBump())
        .as("beyond all that anybody has seen")
        .isEqualTo(1_000_000_000L + 4000 - 99);
  }

  @Test
  void whatIsDoneOnce() {
    assertThat(next(Scene.of(3), "enableAuth")).contains(new Action.EnableAuth());
    Scene enforced = Scene.of(3);
    enforced.auth = Optional.of(true);
    assertThat(next(enforced, "disableAuth")).contains(new Action.DisableAuth());
    assertThat(next(operation("rotateCertificates", Map.of("kind", "Leaf")), "rotate"))
        .contains(new Action.RotateCertificates(Authority.Phase.REISSUE_LEAVES));
    assertThat(next(operation("compact", Map.of()), "compact")).contains(new Action.Compact(1234));
    assertThat(next(Scene.of(3), "compactBySchedule")).contains(new Action.Compact(2500));
  }

  @Test
  void anOperationAfterWhichTheClusterGrowsAgain() {
    KvorumOperationStatus status = former("operation", KvorumOperationStatus.class);
    assertThat(status.reached()).isEqualTo("the cluster goes on with c-0");
    Scene scene = operation("recoverQuorum", Map.of("acknowledgeDataLoss", true));
    scene.operations.getFirst().setStatus(status);
    scene.backup("c-recovered-260601120000", Map.of("phase", "Verified"));
    assertThat(scene.plan().operations().get("o").message())
        .isEqualTo(
            "the cluster goes on with c-0; KvorumBackup c-recovered-260601120000 is verified");
    assertThat(List.of(scene.plan().operations().get("o").reached())).containsExactly("");
  }
}
