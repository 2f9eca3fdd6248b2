package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.kvorum.server.agent.copy.CopyRig;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class BinaryArgumentsIT {
  @TempDir Path temp;

  /** A shell makes the bytes, because Java cannot pass them to a process. */
  private Process start(Path output, String locale, String arguments) throws Exception {
    return Processes.shortLived(
            output,
            "bash",
            "-c",
            "LC_ALL=" + locale + " exec \"$0\" " + arguments,
            Processes.DIST.resolve("bin/kvorum").toString())
        .directory(temp.toFile())
        .start();
  }

  private String launch(String locale, String arguments) throws Exception {
    Path output = temp.resolve("output");
    Process process = start(output, locale, arguments);
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      return Files.readString(output);
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void theLauncherPassesBytesInEachLocale() throws Exception {
    try (LoneMember member = new LoneMember(temp.resolve("m0"))) {
      String endpoint = "--endpoints=" + member.url;
      for (String locale : List.of("C", "C.UTF-8")) {
        assertThat(launch(locale, endpoint + " put $'k\\xc3\\xa9' $'caf\\xe9'")).isEqualTo("OK\n");
        assertThat(CommandRun.of(Map.of(), "del", endpoint, "--prefix", "--prev-kv", "k").output())
            .isEqualTo("1\nk\303\251\ncaf\351\n");
      }
    }
  }

  @Test
  void aMemberRefusesAPathThatItWouldChange() throws Exception {
    assertThat(launch("C.UTF-8", "--data-dir $'caf\\xe9' --version"))
        .startsWith("--data-dir contains characters");
  }

  @Test
  void aBackupRefusesABinaryDestinationInTwoLines() throws Exception {
    assertThat(launch("C.UTF-8", "backup --destination $'caf\\xe9'"))
        .startsWith("kvorum backup: --destination contains characters")
        .hasLineCount(2);
  }

  @Test
  void anAgentLogsABinaryPrefixWithEscapes() throws Exception {
    Path output = temp.resolve("output");
    try (LoneMember member = new LoneMember(temp.resolve("m0"))) {
      String urls = " --endpoints=" + member.url + " --listen-client-urls=" + LoneMember.freeUrl();
      Process agent = start(output, "C.UTF-8", "agent --data-dir=copy --mirror $'caf\\xe9'" + urls);
      try {
        CopyRig.await(() -> !agent.isAlive() || contentOf(output.toFile()).contains("stale-reads"));
        assertThat(output).content().containsPattern("caf\\\\+351");
      } finally {
        agent.destroyForcibly().waitFor();
      }
    }
  }
}
