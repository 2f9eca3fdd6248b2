package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClaimsTest {
  @TempDir Path root;

  @Test
  void aCopyIsItsOwnersAlone() throws Exception {
    Claims claims = new Claims(root);
    claims.create("m-0", 1);
    Path volume = Files.createDirectories(root.resolve("claims/m-0/data/member/log"));
    Files.writeString(volume.resolve("0.log"), "values");
    claims.copy("m-0");
    Path copy = root.resolve("retained/m-0-copy");
    assertThat(copy.resolve("member/log/0.log")).hasContent("values");
    try (Stream<Path> all = Files.walk(copy)) {
      assertThat(all)
          .allSatisfy(
              path ->
                  assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                      .isEqualTo(Files.isDirectory(path) ? "rwx------" : "rw-------"));
    }
  }
}
