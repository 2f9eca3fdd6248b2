package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FullQuotasTest {
  private final FullQuotas quotas = new FullQuotas();

  private List<String> sample(int second, int bytes, int limit, int rejections) {
    String text =
        """
        kvorum_prefix_live_bytes{prefix="app/"} %d
        kvorum_prefix_quota_bytes{prefix="app/"} %d
        kvorum_prefix_quota_rejections_total{prefix="app/"} %d
        kvorum_prefix_live_bytes{prefix="unlimited/"} 1.0E9
        """
            .formatted(bytes, limit, rejections);
    quotas.update(Instant.ofEpochSecond(second), Map.of("kv-0", text));
    return quotas.prefixes();
  }

  @Test
  void aQuotaIsFullAtItsLimitOrNearItAfterARejection() {
    assertThat(sample(0, 95, 100, 0)).isEmpty();
    assertThat(sample(10, 100, 100, 0)).containsExactly("app/");
    assertThat(sample(20, 95, 100, 1)).containsExactly("app/");
    assertThat(sample(9_000, 95, 100, 1)).containsExactly("app/");
    assertThat(sample(9_010, 95, 200, 1)).isEmpty();
  }

  @Test
  void aQuotaThatRefusesLargeValuesIsFullUntilItGainsRoomOrTheRejectionsEnd() {
    assertThat(sample(0, 60, 100, 7)).as("rejections of unknown age").isEmpty();
    assertThat(sample(10, 60, 100, 8)).containsExactly("app/");
    assertThat(sample(300, 60, 100, 8)).containsExactly("app/");
    assertThat(sample(310, 60, 100, 8)).isEmpty();
    assertThat(sample(320, 60, 100, 9)).containsExactly("app/");
    assertThat(sample(330, 10, 100, 9)).isEmpty();
  }

  @Test
  void aPrefixIsNamedOnceAsTheStorePrintsItUntilItsQuotaIsDeleted() {
    String text =
        """
        kvorum_prefix_keys{prefix="a} \\\\377"} 2
        kvorum_prefix_quota_keys{prefix="a} \\\\377"} 2
        """;
    quotas.update(Instant.EPOCH, Map.of("kv-0", text, "kv-1", text));
    assertThat(quotas.prefixes()).containsExactly("a} \\377");
    quotas.update(Instant.EPOCH, Map.of("kv-0", ""));
    assertThat(quotas.prefixes()).isEmpty();
  }
}
