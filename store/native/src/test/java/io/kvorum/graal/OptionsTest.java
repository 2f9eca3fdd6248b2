package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.base.ProcessLimits;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
  void theYoungGenerationShrinksWithASmallHeapUnlessItsSizeIsSet() throws IOException {
    assertThat(Options.of(false, Map.of()).youngBytes(machine(4096, 2))).isEqualTo(32L << 20);
    assertThat(Options.of(true, Map.of()).youngBytes(machine(4096, 2))).isEqualTo(4L << 20);
    assertThat(Options.of(false, Map.of()).youngBytes(machine(96, 2))).isEqualTo(16L << 20);
    assertThat(
            Options.of(false, Map.of("KVORUM_JVM_OPTIONS", "-Xmn40m")).youngBytes(machine(96, 2)))
        .isEqualTo(40L << 20);
  }

  @ParameterizedTest
  @CsvSource({"2048, 8, 32", "4096, 1, 32", "4096, 2, 64", "4096, 16, 128", "16384, 64, 256"})
  @EnabledOnOs(OS.LINUX)
  void theYoungGenerationGrowsWithAChosenHeapAndTheCores(long heapMib, int cores, long youngMib)
      throws IOException {
    Map<String, String> chosen = Map.of("KVORUM_JVM_OPTIONS", "-Xmx" + heapMib + "m");
    assertThat(Options.of(false, chosen).youngBytes(machine(heapMib, cores)))
        .isEqualTo(youngMib << 20);
    assertThat(Options.of(true, chosen).youngBytes(machine(heapMib, cores))).isEqualTo(4L << 20);
  }

  /** Returns the limits of a process without a container. */
  private static ProcessLimits machine(long heapMib, int cores) {
    return new ProcessLimits(Long.MAX_VALUE, heapMib << 20, cores);
  }

  @ParameterizedTest
  @ValueSource(strings = {"-Xmx", "-Xmx4Gi", "-Xmn0", "-Xmx99999999999t", "-XX:MaxRAMPercentage=0"})
  void namesTheOptionWithABadValue(String option) {
    assertThatThrownBy(() -> Options.of(true, Map.of("KVORUM_JVM_OPTIONS", option)))
        .hasMessageStartingWith(option + " in KVORUM_JVM_OPTIONS has no valid value");
  }
}
