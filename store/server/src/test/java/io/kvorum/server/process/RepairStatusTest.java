package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class RepairStatusTest {
  @TempDir Path directory;

  private static String status(LoneMember member, String format) throws Exception {
    Map<String, String> variables =
        Map.of(
            "ETCDCTL_ENDPOINTS",
            member.url,
            "ETCDCTL_DIAL_TIMEOUT",
            "30s",
            "ETCDCTL_COMMAND_TIMEOUT",
            "30s");
    return CommandRun.of(variables, "status", "-w", format).output();
  }

  private void damageTheGenesis() throws Exception {
    try (Stream<Path> files = Files.walk(directory)) {
      Path genesis = files.filter(file -> file.endsWith("member/genesis")).findAny().orElseThrow();
      byte[] content = Files.readAllBytes(genesis);
      content[content.length / 2] ^= 1;
      Files.write(genesis, content);
    }
  }

  @Test
  void statusShowsRepairsAndThatTheyRepeatAcrossRestarts() throws Exception {
    try (LoneMember member = new LoneMember(directory)) {
      assertThat(status(member, "simple")).hasLineCount(2);
      assertThat(status(member, "json")).doesNotContain("Repairs");
    }
    damageTheGenesis();
    try (LoneMember member = new LoneMember(directory)) {
      assertThat(status(member, "simple"))
          .hasLineCount(3)
          .contains(member.url + ": repaired genesis at ");
    }
    damageTheGenesis();
    try (LoneMember member = new LoneMember(directory)) {
      assertThat(status(member, "simple")).hasLineCount(5).contains("damaged 2 times in 7 days");
      assertThat(status(member, "json"))
          .contains("\"Repairs\":{\"finished\":[{\"part\":\"identity\"");
    }
  }
}
