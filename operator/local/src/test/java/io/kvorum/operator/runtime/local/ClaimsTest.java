package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.crd.KvorumCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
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
          .allSatisfy(path ->
              assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                  .isEqualTo(Files.isDirectory(path) ? "rwx------" : "rw-------"));
    }
  }

  @Test
  void dataWhoseRecordIsMissingIsSetAside() throws Exception {
    Claims claims = new Claims(root);
    claims.create("m-0", 1);
    Files.writeString(root.resolve("claims/m-0/data/file"), "values");
    Files.delete(root.resolve("claims/m-0/claim.json"));
    claims.end("m-0", false, "ab");
    assertThat(root.resolve("retained/m-0-ab/data/file")).hasContent("values");
  }

  @Test
  void aVolumeThatCannotBeExaminedIsNotLost() throws Exception {
    Claims claims = new Claims(root);
    claims.create("m-0", 1);
    Path data = root.resolve("claims/m-0/data");
    Files.delete(data);
    Files.createSymbolicLink(data, data);
    assertThatThrownBy(claims::all).isInstanceOf(IOException.class);
  }

  @Test
  void noClusterBeginsOnTheVolumesOfOneWhoseRecordIsMissing() throws Exception {
    new Claims(root).create("m-0", 1);
    KvorumCluster wanted = new KvorumCluster();
    wanted.getMetadata().setName("m");
    assertThatThrownBy(() -> LocalState.open(root, wanted, InstantSource.system()))
        .hasMessageContaining("holds the data of members");
    assertThat(LocalState.isBegun(root)).isFalse();
  }
}
