package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScratchDirectoryTest {
  @TempDir Path temp;

  @ParameterizedTest
  @CsvSource({
    "kvorum-backup-2026-01-31, true",
    "kvorum-backup-20260131120000, true",
    "kvorum-agent-1, true",
    "kvorum-verify-8471093365120947713, false",
    "kvorum-segment-8471093365120947713.tmp, false"
  })
  void anOldDirectoryThatAUserHasNamedStays(String name, boolean stays) throws IOException {
    Path old = Files.createDirectory(temp.resolve(name));
    Files.setLastModifiedTime(old, FileTime.fromMillis(0));

    ScratchDirectory.create(temp, "backup", System.err).close();

    assertThat(Files.exists(old)).isEqualTo(stays);
  }
}
