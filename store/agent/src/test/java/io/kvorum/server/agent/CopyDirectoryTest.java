package io.kvorum.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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

  @Test
  void aRemovedTemporaryDirectoryIsCreatedAgain(@TempDir Path temp) throws IOException {
    Path own = Files.createDirectory(temp.resolve("own"));
    String usual = System.setProperty("java.io.tmpdir", own.toString());
    try (CopyDirectory directory = CopyDirectory.open(null)) {
      Files.move(own, temp.resolve("removed"));
      assertThat(directory.prepare()).isDirectory().hasParent(own);
    } finally {
      System.setProperty("java.io.tmpdir", usual);
    }
  }
}
