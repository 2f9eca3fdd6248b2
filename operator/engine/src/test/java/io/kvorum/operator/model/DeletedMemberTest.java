package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A member whose KvorumMember was deleted stays until its replacement has joined. */
class DeletedMemberTest {
  @Test
  void theOnlyMemberServesAgainAfterARestartWhileItsReplacementCannotJoin() {
    History history = new History(1, 1);
    ModelWorld world = history.world;
    assertThat(history.until(400, history::settled)).isTrue();

    world.claimQuota = 1;
    world.members.get("c-0").getMetadata().setDeletionTimestamp(world.now.toString());
    world.pods.remove("c-0");

    assertThat(history.until(60, () -> world.pods.values().stream().anyMatch(pod -> pod.serves)))
        .as(() -> history.tail(30))
        .isTrue();
  }
}
