package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AdmissionConfigTest {
  private static Parsed parse(String... flags) {
    return new ConfigParser(FlagTable.create(), _ -> "").parse(List.of(flags), Map.of());
  }

  private static ServerConfig config(String... flags) {
    return ((Parsed.Serve) parse(flags)).config();
  }

  @Test
  void allLimitsAreOffByDefault() {
    assertThat(config().admission()).isEqualTo(AdmissionConfig.OFF);
    assertThat(config("--fair-share-percent=50").admission()).isEqualTo(AdmissionConfig.OFF);
  }

  @Test
  void theWildcardCoversEveryUserExceptRoot() {
    AdmissionConfig limits = config("--user-rate-limits=alice=5, a=b=7,*=100").admission();
    assertThat(List.of("alice", "a=b", "bob", "root", "").stream().map(limits::rateOf))
        .containsExactly(5, 7, 100, 0, 0);
  }

  @Test
  void aReloadChangesAllOfThem() {
    Reload reload =
        Reload.of(
            config(), config("--fair-shares", "--fair-share-percent=30", "--user-rate-limits=a=1"));
    assertThat(reload.waiting()).isEmpty();
    assertThat(reload.config().admission()).isEqualTo(new AdmissionConfig(30, Map.of("a", 1)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--max-lease-keys=0",
        "--fair-share-percent=0",
        "--fair-share-percent=101",
        "--user-rate-limits=alice",
        "--user-rate-limits=5",
        "--user-rate-limits=alice=0",
        "--user-rate-limits=alice=-1",
        "--user-rate-limits=alice=",
        "--user-rate-limits=alice=1,",
        "--user-rate-limits=alice=1,alice=2"
      })
  void aBadValueIsRefusedWithTheNameOfItsFlag(String flag) {
    assertThat(((Parsed.Refused) parse(flag)).reason())
        .contains(flag.substring(0, flag.indexOf('=')));
  }
}
