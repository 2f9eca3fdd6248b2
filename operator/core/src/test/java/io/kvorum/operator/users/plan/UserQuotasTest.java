package io.kvorum.operator.users.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.shared.store.Permission;
import io.kvorum.operator.shared.store.Quota;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.QuotaState;
import io.kvorum.operator.shared.store.Users;
import io.kvorum.operator.users.identity.UserId;
import io.kvorum.operator.users.plan.UserStatus.Reason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UserQuotasTest {
  private static final Quota OF_WEB = new Quota("web/", 0, 9, "kvorum.io/KvorumUser/web");

  private final Map<String, Set<Permission>> roles = new HashMap<>();
  private final KvorumUser web = user("shop", "web", "ReadWrite");
  private String clusterSpec = "";

  private static KvorumUser user(String namespace, String name, String access) {
    return new KubernetesSerialization()
        .unmarshal(
            """
            metadata: {name: %s, namespace: %s}
            spec:
              clusterRef: kv
              clusterNamespace: shop
              permissions: [{prefix: web/, access: %s}]
              quotas: [{prefix: web/, maxKeys: 9}]
            """
                .formatted(name, namespace, access),
            KvorumUser.class);
  }

  private UserQuotas plan(List<KvorumUser> users, QuotaState state) {
    Users store = new Users(1, 1, true, Map.of(), roles);
    return UserQuotas.plan(
        users,
        new ClusterFacts(
            Examples.cluster(clusterSpec), "", Optional.empty(), Optional.of(store), ""),
        state);
  }

  private static QuotaState stored(Quota... quotas) {
    return new QuotaState.Listed(List.of(quotas), "", true);
  }

  private static void assertRefused(UserQuotas plan, KvorumUser user, Reason reason) {
    assertThat(plan.changes()).isEmpty();
    assertThat(plan.problems().get(UserId.of(user)).reason()).isEqualTo(reason);
  }

  @Test
  void theFirstOfTwoUsersGetsAPrefixAndKeepsIt() {
    KvorumUser other = user("shop", "other", "Write");
    assertThat(plan(List.of(web, other), stored()).changes())
        .containsExactly(new QuotaChange.Put(OF_WEB));

    UserQuotas later = plan(List.of(other, web), stored(OF_WEB));
    assertRefused(later, other, Reason.QUOTA_TAKEN);
    assertThat(later.problems()).doesNotContainKey(UserId.of(web));
  }

  @Test
  void aUserReplacesNeitherAnAdministratorsQuotaNorTheClusters() {
    assertRefused(plan(List.of(web), stored(new Quota("web/", 0, 1, ""))), web, Reason.QUOTA_TAKEN);

    clusterSpec = "  quotas: [{prefix: web/, maxKeys: 1}]\n";
    assertRefused(plan(List.of(web), stored(OF_WEB)), web, Reason.QUOTA_TAKEN);
  }

  @Test
  void aUserLimitsOnlyWhatItMayWrite() {
    KvorumUser reader = user("shop", "reader", "Read");
    assertRefused(plan(List.of(reader), stored()), reader, Reason.QUOTA_NOT_APPLIED);

    KvorumUser guest = user("elsewhere", "guest", "Write");
    assertRefused(plan(List.of(guest), stored()), guest, Reason.QUOTA_NOT_APPLIED);
  }

  @Test
  void aQuotaGoesWithTheLastUserOfItsObjectAndOthersStay() {
    QuotaState state =
        stored(OF_WEB, new Quota("a/", 1, 0, ""), new Quota("b/", 1, 0, "kvorum.io/KvorumCluster"));
    roles.put("kvorumuser::web:web-1", Set.of());
    assertThat(plan(List.of(), state).changes()).isEmpty();

    roles.clear();
    assertThat(plan(List.of(), state).changes()).containsExactly(new QuotaChange.Remove("web/"));
  }

  @Test
  void membersWithoutQuotasAreReported() {
    assertRefused(plan(List.of(web), new QuotaState.Unsupported()), web, Reason.QUOTA_NOT_APPLIED);
    assertRefused(
        plan(List.of(web), new QuotaState.Listed(List.of(), "needs level 4", false)),
        web,
        Reason.QUOTA_NOT_APPLIED);
  }
}
