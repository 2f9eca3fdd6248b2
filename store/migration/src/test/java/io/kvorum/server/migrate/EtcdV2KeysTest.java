package io.kvorum.server.migrate;

import static io.kvorum.server.migrate.EtcdWalWriter.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.kvorum.raft.HardState;
import io.kvorum.server.base.SmallHeap;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EtcdV2KeysTest {
  /** A quarter of what a heap of 64 MiB can hold, in whole MiB. */
  private static final int BYTES_MAX = 15 << 20;

  /** A tag, and a length of between 2 and 256 MiB. */
  private static final int FIELD_HEAD_BYTES = 5;

  /** Streams the file, because this heap has no room for the copies that building it would make. */
  private static void writeSnapshot(Path file, int bytes) throws IOException {
    byte[] end = "{\"Root\":{\"Path\":\"/1/last\"}}".getBytes(StandardCharsets.UTF_8);
    try (OutputStream stream = Files.newOutputStream(file)) {
      CodedOutputStream out = CodedOutputStream.newInstance(stream);
      int left = bytes;
      for (int field : new int[] {2, 1}) {
        left -= FIELD_HEAD_BYTES;
        out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(left);
      }
      for (; left > end.length; left--) {
        out.writeRawByte(' ');
      }
      out.writeRawBytes(end);
      out.flush();
    }
    assertThat(file).hasSize(bytes);
  }

  @Test
  @SmallHeap
  void aSnapFileMayTakeAQuarterOfTheHeap(@TempDir Path directory) throws IOException {
    new EtcdWalWriter()
        .snapshot(2, 10, MEMBER)
        .state(new HardState(2, 0, 10))
        .writeTo(directory.resolve("wal"));
    try (EtcdWalDirectory files = EtcdWalDirectory.open(directory.resolve("wal"), false)) {
      EtcdWal wal = EtcdWal.read(files);
      for (int more = -1; more <= 1; more++) {
        writeSnapshot(directory.resolve("%016x-%016x.snap".formatted(2, 10)), BYTES_MAX + more);
        assertThatThrownBy(() -> EtcdV2Keys.read(directory, wal).requireNone())
            .hasMessageContaining(more <= 0 ? "does not serve: /last" : "limit of 15 MiB");
      }
    }
  }
}
