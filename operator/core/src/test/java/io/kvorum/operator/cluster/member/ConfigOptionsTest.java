package io.kvorum.operator.cluster.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ConfigOptionsTest {

  @Test
  void formerNamesAndWordsAreBroughtIntoTheFormThatAMemberReports() {
    assertThat(
            ConfigOptions.canonical(
                Map.of(
                    "experimental-warning-apply-duration",
                    "200ms",
                    "strict-reconfig-check",
                    "True",
                    "experimental-initial-corrupt-check",
                    "1",
                    "feature-gates",
                    "LeaseCheckpoint=t",
                    "log-level",
                    "debug")))
        .isEqualTo(
            Map.of(
                "warning-apply-duration",
                "200ms",
                "strict-reconfig-check",
                "true",
                "feature-gates",
                "InitialCorruptCheck=true,LeaseCheckpoint=true",
                "log-level",
                "debug"));
  }

  @Test
  void whatTheServerWouldPassOverIsRefused() {
    assertThat(
            ConfigOptions.problem(
                Map.of(
                    "log-level",
                    "debug",
                    "max-txn-ops",
                    "500",
                    "experimental-corrupt-check-time",
                    "10m")))
        .isEmpty();
    assertThat(ConfigOptions.problem(Map.of("max-txn-op", "500")))
        .contains("config.max-txn-op is not an option of the server");
    assertThat(ConfigOptions.problem(Map.of("wal-dir ", "/x"))).isPresent();
    assertThat(ConfigOptions.problem(Map.of("log-level", "debug\nx"))).isPresent();
    assertThat(ConfigOptions.problem(Map.of("strict-reconfig-check", "yes")))
        .contains("config.strict-reconfig-check must be true or false");
    assertThat(ConfigOptions.problem(Map.of("feature-gates", "LeaseCheckpoint"))).isPresent();
    assertThat(
            ConfigOptions.problem(
                    Map.of("corrupt-check-time", "1m", "experimental-corrupt-check-time", "2m"))
                .orElseThrow())
        .endsWith("are the same option");
  }

  @Test
  void whatAMemberLeavesOutOfItsHashIsLeftOut() {
    assertThat(
            ConfigOptions.canonical(
                Map.of(
                    "max-txn-op", "500",
                    "vv", "true",
                    "v2-deprecation", "write-only",
                    "experimental-snapshot-catch-up-entries", "9")))
        .isEqualTo(Map.of("snapshot-catchup-entries", "9"));
  }
}
