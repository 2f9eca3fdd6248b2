package io.kvorum.operator.cluster.plan;

import static io.kvorum.operator.cluster.rule.update.ClusterQuotas.OWNER;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.shared.store.Quota;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.QuotaState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterQuotasTest {
  private static final Quota WANTED = new Quota("a/", 1 << 20, 5, OWNER);

  private final Scene scene =
      Scene.of(3).spec("quotas", List.of(Map.of("prefix", "a/", "maxBytes", "1Mi", "maxKeys", 5)));

  private void stored(Quota... quotas) {
    scene.quotas = new QuotaState.Listed(List.of(quotas), "", true);
  }

  private Condition condition() {
    return scene.written().condition("QuotasApplied").orElseThrow();
  }

  @Test
  void theSpecReplacesAnyQuotaOfItsPrefixes() {
    stored(new Quota("a/", 1, 0, ""));
    assertThat(scene.plan().action())
        .contains(new Action.ChangeQuotas(List.of(new QuotaChange.Put(WANTED))));
    assertThat(condition().reason()).isEqualTo("Pending");

    stored(WANTED);
    assertThat(scene.plan().action()).isEmpty();
    assertThat(condition().reason()).isEqualTo("Applied");
  }

  @Test
  void onlyTheClustersOwnQuotasAreRemoved() {
    scene.spec("quotas", null);
    stored(WANTED, new Quota("b/", 1, 0, ""), new Quota("c/", 1, 0, "kvorum.io/KvorumUser/web"));

    assertThat(scene.plan().action())
        .contains(new Action.ChangeQuotas(List.of(new QuotaChange.Remove("a/"))));
    assertThat(scene.written().condition("QuotasApplied")).isEmpty();
  }

  @Test
  void membersWithoutQuotasAreReportedAndStayReady() {
    scene.quotas = new QuotaState.Unsupported();

    assertThat(scene.plan().action()).isEmpty();
    assertThat(condition().reason()).isEqualTo("Unsupported");
    assertThat(scene.written().condition("Ready").orElseThrow().status())
        .isEqualTo(Condition.Status.TRUE);
  }

  @Test
  void aRefusedChangeDoesNotHoldUpTheUpdateThatMakesItPossible() {
    scene.quotas = new QuotaState.Listed(List.of(), "needs feature level 4", false);
    scene.template = "t2";

    assertThat(scene.plan().rung()).isEqualTo("RollingUpdate");
    assertThat(condition().reason()).isEqualTo("ChangeFailed");
    assertThat(condition().message()).isEqualTo("needs feature level 4");
  }

  @Test
  void aStandbyGetsNoQuotas() {
    scene.spec("standby", Map.of("endpoints", List.of("http://etcd.example:2379")));
    stored();

    assertThat(scene.plan().action()).isEmpty();
    assertThat(condition().reason()).isEqualTo("ReadOnlyStandby");
  }
}
