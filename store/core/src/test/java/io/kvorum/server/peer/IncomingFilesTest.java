package io.kvorum.server.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.raft.FailPoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IncomingFilesTest {
  @Test
  void what_is_received_is_its_owners_alone(@TempDir Path directory) throws IOException {
    IncomingFiles files = new IncomingFiles(directory.resolve("incoming-1"), FailPoint.NONE);
    assertThat(files.expect(List.of(new SnapshotFiles.Entry("0001.seg", 0, 0)))).isEmpty();
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(files.directory().resolve("0001.seg"))))
        .isEqualTo("rw-------");
  }
}
