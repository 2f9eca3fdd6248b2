package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.server.base.ProcessLimits;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member's collector, young generation and huge pages follow its heap and its machine. */
@EnabledOnOs(OS.LINUX)
class LargeMemberIT {
  private static final String SHOW = " -XX:+PrintCommandLineFlags";
  private static final String LAUNCHER = Processes.DIST.resolve("bin/kvorum").toString();
  private static final String PAGE_SIZE = "/sys/kernel/mm/transparent_hugepage/hpage_pmd_size";

  @TempDir Path temp;

  @ParameterizedTest
  @CsvSource({
    "-Xmx4g, 2, G1, 256",
    "-Xmx16g, 4, G1, 512",
    "-Xmx4g, 1, Serial, 32",
    "-Xmx2g, 8, Serial, 32",
    "-Xmx4g -XX:+UseSerialGC, 2, Serial, 32",
    "-Xmx4g -Xmn64m, 2, Serial, 64",
    "-Xmx4g -Dcom.sun.management.jmxremote, 2, Serial, 32",
  })
  void onlyALargeMemberWithTheDefaultsGetsG1(
      String options, int cores, String collector, long youngMib) throws Exception {
    try (Processes members = new Processes(temp, 1)) {
      Process member = members.startWith(options + " -XX:ActiveProcessorCount=" + cores + SHOW, 0);
      members.awaitReady(0);
      assertThat(lastFlags(members.log(0)))
          .contains("-XX:+Use" + collector + "GC", "-XX:MaxNewSize=" + (youngMib << 20));
      assertThat(Path.of("/proc/" + member.pid() + "/comm")).hasContent("etcd");
    }
  }

  @ParameterizedTest
  @CsvSource({"'', 70", "-XX:MaxHeapFreeRatio=30, 30"})
  void g1KeepsMoreFreeHeapUnlessTheUserHasSetARatio(String option, int percent) throws Exception {
    try (Processes members = new Processes(temp, 1)) {
      members.startWith("-Xmx4g -XX:ActiveProcessorCount=2 " + option + SHOW, 0);
      members.awaitReady(0);
      assertThat(lastFlags(members.log(0)))
          .contains("-XX:+UseG1GC", "-XX:MaxHeapFreeRatio=" + percent);
    }
  }

  @Test
  void aMemoryLimitMakesAMemberLargeAndALargeMachineDoesNot() throws Exception {
    assertThat(LargeMember.isLarge(new ProcessLimits(1L << 30, 4L << 30, 2), false)).isTrue();
    assertThat(LargeMember.isLarge(new ProcessLimits(1L << 50, 4L << 30, 2), false)).isFalse();
  }

  @Test
  void theRestartKeepsTheOptionsTheArgumentsAndAPipedConfiguration() throws Exception {
    String script = "exec \"$0\" --name '' --config-file <(echo 'heartbeat-interval: 9999')";
    assertThat(run("-Xmx4g -XX:ActiveProcessorCount=2", "bash", "-c", script, LAUNCHER))
        .contains("-XX:+UseG1GC", "-XX:MaxHeapSize=" + (4L << 30));
    assertThat(temp.resolve("out.txt")).content().contains("9999");
  }

  @ParameterizedTest
  @CsvSource({"-XX:+AggressiveHeap", "@/dev/fd/7"})
  void optionsThatMayChooseACollectorPreventTheRestart(String option) throws Exception {
    String script = "KVORUM_JVM_OPTIONS=$1 exec \"$0\" --heartbeat-interval 9999 7< <(echo -Xss2m)";

    run("-Xmx4g -XX:ActiveProcessorCount=2", "bash", "-c", script, LAUNCHER, option);

    assertThat(temp.resolve("out.txt")).content().contains("9999").doesNotContain("G1PeriodicGC");
  }

  @ParameterizedTest
  @CsvSource({"--version", "version"})
  void otherCommandsDoNotRestart(String command) throws Exception {
    assertThat(run("-Xmx4g -XX:ActiveProcessorCount=2", LAUNCHER, command))
        .contains("-XX:+UseSerialGC");
  }

  @ParameterizedTest
  @CsvSource({"2097152, true", "536870912, false"})
  void hugePagesAreUsedOnlyIfTheyHaveTwoMebibytes(String bytes, boolean used) throws Exception {
    assumeTrue(Files.exists(Path.of(PAGE_SIZE)), "this kernel has no transparent huge pages");
    Path size = Files.writeString(temp.resolve("size"), bytes + "\n");
    String mount = "mount --bind " + size + " " + PAGE_SIZE;
    assumeTrue(
        new ProcessBuilder("sh", "-c", "unshare -rm " + mount).start().waitFor() == 0,
        "this user cannot create a mount namespace");
    String flags =
        run("-Xmx128m", "unshare", "-rm", "sh", "-c", mount + " && exec $0 --version", LAUNCHER);
    assertThat(flags.contains("UseTransparentHugePages")).isEqualTo(used);
    assertThat(flags).contains("-XX:MaxHeapSize=" + (128 << 20));
  }

  private String run(String options, String... command) throws Exception {
    Path output = temp.resolve("out.txt");
    ProcessBuilder builder = Processes.command(output, command).directory(temp.toFile());
    builder.environment().put("_JAVA_OPTIONS", options + SHOW);
    builder.environment().put("KVORUM_JVM_OPTIONS", "-XX:TieredStopAtLevel=1");
    Process process = builder.start();
    try {
      assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    return lastFlags(output);
  }

  private static String lastFlags(Path output) throws Exception {
    return Files.readAllLines(output).stream()
        .filter(line -> line.startsWith("-XX:"))
        .toList()
        .getLast();
  }
}
