package io.kvorum.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class CopyDirectoryTest {
  @Test
  void theCopyOfAKilledAgentIsRemovedAndThatOfARunningOneStays() throws IOException {
    try (CopyDirectory running = CopyDirectory.open(null)) {
      Path killed = Files.createTempDirectory("kvorum-agent-");
      Files.createFile(killed.resolve("lock"));

      CopyDirectory next = CopyDirectory.open(null);
      next.close();

      assertThat(killed).doesNotExist();
      assertThat(next.path()).doesNotExist();
      assertThat(running.path()).exists();
    }
  }
}
