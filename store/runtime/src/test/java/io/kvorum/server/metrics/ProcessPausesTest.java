package io.kvorum.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.metrics.ProcessPauses.Shares;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessPausesTest {
  private static final long SECOND = 1_000_000_000;

  @TempDir Path root;

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    Files.writeString(root.resolve(name), text);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0::/ | .",
        "0::/pod/a:b | pod/a:b",
        "0::/pod/container | pod",
        "3:cpu,cpuacct:/docker/id | cpu",
        "1:cpu:/service | cpu/service"
      })
  void throttlingIsFoundInBothVersionsAndForgotten(String line, String group) throws IOException {
    write("proc/self/cgroup", "4:cpuset:/other\n" + line + "\n");
    ProcessPauses pauses = new ProcessPauses(root);
    for (int second = 0; second <= 20; second++) {
      int throttled = 500 + 4 * Math.min(10, second);
      write(
          "sys/fs/cgroup/" + group + "/cpu.stat",
          "usage_usec 1\nnr_periods " + (900 + 10 * second) + "\nnr_throttled " + throttled + "\n");
      assertThat(pauses.sample(second * SECOND, 0).throttled())
          .isEqualTo(second < 10 ? 0 : 4 * (20 - second) / 100.0);
    }
  }

  @Test
  void collectionsAreMeasuredWithoutCgroups() {
    ProcessPauses pauses = new ProcessPauses(root);
    for (int second = 0; second < 10; second++) {
      assertThat(pauses.sample(second * SECOND, SECOND)).isEqualTo(new Shares(0, 0));
    }
    assertThat(pauses.sample(10 * SECOND, 4 * SECOND)).isEqualTo(new Shares(0, 0.3));
  }
}
