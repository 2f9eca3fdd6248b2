package io.kvorum.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "it reads /proc")
class ProcessMetricsTest {
  @Test
  void resident_memory_does_not_depend_on_the_size_of_pages() throws Exception {
    assertThat(
            ProcessMetrics.residentBytes(
                List.of("VmHWM:\t  999999 kB", "VmRSS:\t  204800 kB", "RssAnon:\t 5 kB")))
        .isEqualTo(200 << 20);
    assertThat(ProcessMetrics.residentBytes(Files.readAllLines(Path.of("/proc/self/status"))))
        .isGreaterThan(10 << 20);
  }
}
