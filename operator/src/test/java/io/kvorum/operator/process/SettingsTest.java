package io.kvorum.operator.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsTest {
  @ParameterizedTest
  @CsvSource({"auto, true, true", "auto, false, false", "true, false, true", "false, true, false"})
  void autoLeavesUserIdsToThePlatformOnOpenShift(String value, boolean openShift, boolean left) {
    Settings settings = Settings.of(Map.of("KVORUM_ASSIGNED_USERS", value), () -> openShift);
    assertThat(settings.defaults().assignedUsers()).isEqualTo(left);
  }
}
