package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.backup.BackupWorld;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The backup commands as people type them, and what they say when a disk is too small. */
@Tag("integration")
class BackupByHandTest {
  @TempDir Path temp;

  private static CommandRun kvorum(String... arguments) {
    return CommandRun.of(Map.of(), arguments);
  }

  @Test
  void aRelativeDestinationAnInlinePasswordAndLatestWork() throws Exception {
    String destination = "--destination=" + Path.of("").toAbsolutePath().relativize(temp) + "/b";
    try (LoneMember member = new LoneMember(temp.resolve("m"))) {
      String endpoints = "--endpoints=" + member.url;
      kvorum("backup", endpoints, destination, "--user=root:a:b", "--id=first").output();
      assertThat(kvorum("backup", endpoints, destination, "--scratch=absent").error(1))
          .contains(Path.of("absent").toAbsolutePath() + ": it is not a writable directory");
    }
    assertThat(temp.resolve("b/repository.json")).exists();
    assertThat(kvorum("verify", destination, "--latest").output()).contains("backup first");
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "it mounts a tmpfs")
  @EnabledIfSystemProperty(named = "user.name", matches = "root", disabledReason = "needs root")
  void aFullDiskIsNamedWithTheSpaceThatIsNeeded() throws Exception {
    Path small = Files.createDirectory(temp.resolve("small"));
    String good = "--destination=" + temp.resolve("good");
    String data = temp.resolve("m").toString();
    run("mount", "-t", "tmpfs", "-o", "size=512k", "kvorum-test", small.toString());
    try {
      try (LoneMember member = new LoneMember(Path.of(data))) {
        for (int i = 0; i < 12; i++) {
          BackupWorld.put(member.channel, "key" + i, 1 << 20);
        }
      }
      // Only a member that has written a checkpoint, as it does when it stops, has data files.
      try (LoneMember member = new LoneMember(Path.of(data))) {
        String endpoints = "--endpoints=" + member.url;
        refused(small, "--scratch", "backup", endpoints, good, "--scratch=" + small);
        kvorum("backup", endpoints, good).output();
        refused(small, "--destination", "backup", endpoints, "--destination=" + small + "/b");
      }
      refused(small, "--scratch", "verify", good, "--latest", "--scratch=" + small);
      refused(small, "--data-dir", "restore", good, "--latest", "--data-dir=" + small + "/d");
      refused(small, "file", "export", data, small + "/snapshot");
      kvorum("export", data, temp + "/snapshot").output();
      refused(small, "--data-dir", "import", temp + "/snapshot", "--data-dir=" + small + "/d");
      assertThat(small.toFile().list()).containsExactly("b");
    } finally {
      run("umount", "-l", small.toString());
    }
  }

  private static void refused(Path disk, String option, String... arguments) throws Exception {
    assertThat(kvorum(arguments).error(1).lines().toList().getLast())
        .contains("no space left on the device of", disk.toString())
        .containsPattern("needs about [1-9]\\d* MiB")
        .endsWith("choose another " + option);
  }

  private static void run(String... command) throws Exception {
    assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
  }
}
