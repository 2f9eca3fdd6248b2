package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Successor.Kind;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No member that serves is stopped while its successor fails a dry run. */
class SuccessorsTest {
  private final History history = new History(7, 3);

  /** Each way to stop c-1, with the successor that it needs. */
  enum Request {
    REPLACE(
        Kind.MEMBER,
        history -> history.operation(Map.of("replaceMember", Map.of("member", "c-1")))),
    REPLACE_AND_KEEP_VOLUME(
        Kind.MEMBER_BESIDE_KEPT_VOLUME,
        history ->
            history.operation(
                Map.of("replaceMember", Map.of("member", "c-1", "keepVolume", true)))),
    DELETE_MEMBER(
        Kind.MEMBER,
        history ->
            history
                .world
                .members
                .get("c-1")
                .getMetadata()
                .setDeletionTimestamp(history.world.now.toString())),
    RESTART(
        Kind.POD,
        history -> history.operation(Map.of("restart", Map.of("reason", "a new kernel")))),
    ROLL(Kind.POD, history -> history.world.template = "t1");

    final Kind successor;
    final Consumer<History> make;

    Request(Kind successor, Consumer<History> make) {
      this.successor = successor;
      this.make = make;
    }
  }

  @BeforeEach
  void settle() {
    await(history::settled);
  }

  private void await(BooleanSupplier reached) {
    assertThat(history.until(300, reached)).as(() -> history.tail(30)).isTrue();
  }

  private List<String> servingPods() {
    return history.world.pods.values().stream()
        .filter(pod -> pod.serves && pod.goneIn < 0)
        .map(pod -> pod.uid)
        .toList();
  }

  @ParameterizedTest
  @EnumSource
  void theMemberServesUntilItsSuccessorIsAdmitted(Request request) {
    List<String> before = servingPods();
    String uid = history.world.pods.get("c-1").uid;
    history.world.rejectedSuccessors = Set.of(request.successor);
    request.make.accept(history);

    assertThat(history.until(60, () -> !servingPods().equals(before)))
        .as(() -> history.tail(30))
        .isFalse();
    assertThat(history.world.cluster.getStatus().condition("Progressing").orElseThrow().message())
        .contains("exceeded quota", "SuccessorAdmitted");

    history.world.rejectedSuccessors = Set.of();
    await(() -> !servingPods().contains(uid) && servingPods().size() == 3);
  }

  @Test
  void aScaleDownNeedsNoSuccessor() {
    history.world.rejectedSuccessors = Set.of(Kind.values());
    history.spec("replicas", 1);
    await(() -> history.world.store.list.size() == 1);
  }

  @Test
  void aMemberThatDoesNotServeIsReplacedAnyway() {
    history.world.rejectedSuccessors = Set.of(Kind.values());
    history.world.claims.get("c-1").faulty = true;
    await(() -> !history.world.members.get("c-1").getStatus().unhealthySince().isEmpty());
    KvorumOperation replace = history.operation(Map.of("replaceMember", Map.of("member", "c-1")));
    await(() -> replace.getStatus() != null && replace.getStatus().phase() == Phase.SUCCEEDED);
  }
}
