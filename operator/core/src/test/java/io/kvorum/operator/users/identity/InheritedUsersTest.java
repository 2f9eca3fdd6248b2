package io.kvorum.operator.users.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.StandbyStatus.State;
import io.kvorum.operator.crd.StandbyStatusBuilder;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.store.Users;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class InheritedUsersTest {
  private static final String AGENT = "agent:shop:cart";
  private static final Users STORE =
      new Users(
          1,
          1,
          true,
          Map.of("web", Set.of(), AGENT, Set.of(), "root", Set.of()),
          Map.of("kvorumuser::web:web", Set.of(), AGENT, Set.of()));

  private KvorumCluster cluster = Examples.cluster("");

  private Set<String> reconcile(State state, long promotedRevision, String... accountedFor) {
    cluster.setStatus(
        KvorumClusterStatusBuilder.builder()
            .standby(
                StandbyStatusBuilder.builder()
                    .state(state)
                    .promotedRevision(promotedRevision)
                    .build())
            .build());
    assertThat(InheritedUsers.applies(cluster)).isTrue();
    InheritedUsers next =
        InheritedUsers.next(
            cluster, STORE, account -> Set.of(accountedFor).contains(account.user()));
    next.patch(cluster)
        .forEach(
            (key, value) -> cluster.getMetadata().getAnnotations().compute(key, (_, _) -> value));
    assertThat(next.patch(cluster)).isEmpty();
    return next.names();
  }

  private void confirm(String names) {
    cluster.getMetadata().getAnnotations().put(UserKeys.REMOVE_INHERITED_USERS.name(), names);
  }

  @Test
  void anOrdinaryClusterInheritsNothing() {
    assertThat(InheritedUsers.applies(cluster)).isFalse();
  }

  @Test
  void aUserThatWasAdoptedIsInheritedAgainOnlyByAnotherPromotion() {
    assertThat(reconcile(State.PROMOTED, 7, "web")).containsOnly(AGENT);
    assertThat(reconcile(State.PROMOTED, 7)).containsOnly(AGENT);
    assertThat(reconcile(State.NONE, 0)).as("restored in place").containsOnly(AGENT);
    assertThat(reconcile(State.PROMOTED, 9)).containsOnly("web", AGENT);
  }

  @Test
  void aConfirmationCountsForOnePromotion() {
    confirm("other, web");
    assertThat(reconcile(State.PROMOTED, 7)).containsOnly(AGENT);
    confirm("*");
    assertThat(reconcile(State.PROMOTED, 7)).isEmpty();
    confirm("*");
    reconcile(State.FOLLOWING, 0);
    assertThat(reconcile(State.PROMOTED, 7)).containsOnly("web", AGENT);
  }

  @Test
  void aStandbyThatIsRestoredInPlaceInheritsItsUsers() {
    reconcile(State.FOLLOWING, 0);
    assertThat(reconcile(State.NONE, 0)).containsOnly("web", AGENT);
  }

  @Test
  void aClusterFromABackupOrSnapshotIgnoresTheRecordOfAnotherCluster() {
    for (String source : Set.of("recovery", "etcdSnapshot")) {
      cluster = Examples.cluster("  bootstrap: {" + source + ": {location: 'pvc://a/b'}}");
      cluster.getMetadata().getAnnotations().put(UserKeys.INHERITED_USERS.name(), "other/restored");
      assertThat(reconcile(State.NONE, 0)).containsOnly("web", AGENT);
    }
  }

  @Test
  void aConfirmationThatStaysInAManifestIsLeftAloneAndCountsForNoLaterPromotion() {
    confirm("*");
    assertThat(reconcile(State.PROMOTED, 7)).isEmpty();
    confirm("*");
    reconcile(State.PROMOTED, 7);
    assertThat(cluster.getMetadata().getAnnotations())
        .containsEntry(UserKeys.REMOVE_INHERITED_USERS.name(), "*");
    reconcile(State.FOLLOWING, 0);
    confirm("*");
    assertThat(reconcile(State.PROMOTED, 9)).containsOnly("web", AGENT);

    cluster.getMetadata().getAnnotations().remove(UserKeys.REMOVE_INHERITED_USERS.name());
    reconcile(State.PROMOTED, 9);
    confirm("*");
    assertThat(reconcile(State.PROMOTED, 9)).isEmpty();
  }
}
