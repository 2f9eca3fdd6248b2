package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OptionsTest {
  @Test
  void takesSizesAndPropertiesAndSkipsWhatOnlyAJvmHas() {
    Options options =
        Options.of(
            false,
            Map.of(
                "KVORUM_JVM_OPTIONS", " -Xmx1g -XX:+UseZGC  -Da=b=c -Dflag -Xmn8388608",
                "_JAVA_OPTIONS", "-Xmx4G -XX:MaxRAMPercentage=40.0"));

    assertThat(options.properties()).isEqualTo(Map.of("a", "b=c", "flag", ""));
    assertThat(options.runtime())
        .isEqualTo(
            Map.of("MaxHeapSize", 4L << 30, "MaxNewSize", 8L << 20, "MaximumHeapSizePercent", 40));
  }

  @Test
  void theYoungGenerationShrinksWithASmallHeapUnlessItsSizeIsSet() {
    assertThat(Options.of(false, Map.of()).youngBytes(4L << 30)).isEqualTo(32L << 20);
    assertThat(Options.of(true, Map.of()).youngBytes(4L << 30)).isEqualTo(4L << 20);
    assertThat(Options.of(false, Map.of()).youngBytes(96L << 20)).isEqualTo(16L << 20);
    assertThat(Options.of(false, Map.of("KVORUM_JVM_OPTIONS", "-Xmn40m")).youngBytes(96L << 20))
        .isEqualTo(40L << 20);
  }

  @ParameterizedTest
  @ValueSource(strings = {"-Xmx", "-Xmx4Gi", "-Xmn0", "-Xmx99999999999t", "-XX:MaxRAMPercentage=0"})
  void namesTheOptionWithABadValue(String option) {
    assertThatThrownBy(() -> Options.of(true, Map.of("KVORUM_JVM_OPTIONS", option)))
        .hasMessageStartingWith(option + " in KVORUM_JVM_OPTIONS has no valid value");
  }
}
