package io.kvorum.server.agent.saved;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.base.SmallHeap;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedFormatFuzzTest {
  private static final ByteString TEXT = ByteString.copyFromUtf8("text");
  private static final int FRAME_BYTES = 12;

  /** Each mutated record gets a valid checksum, which would otherwise stop nearly all of them. */
  @Test
  @SmallHeap
  void anyRecordIsReadOrRefused(@TempDir Path folder) throws Exception {
    ByteArrayOutputStream pair = new ByteArrayOutputStream();
    SavedFormat.writePair(pair, TEXT, TEXT);
    ByteArrayOutputStream commit = new ByteArrayOutputStream();
    SavedFormat.writeCommit(commit, new Position(1, 2, 5, "history", Duration.ZERO), 3);
    Path file = folder.resolve("state");
    int refused =
        Fuzz.of(500, List.of(content(pair), content(commit)))
            .refusedWith(IOException.class)
            .run(record -> {
              ByteArrayOutputStream out = new ByteArrayOutputStream();
              SavedFormat.writeHeader(out, TEXT);
              CRC32C checksum = new CRC32C();
              checksum.update(record);
              ByteBuffer frame = ByteBuffer.allocate(FRAME_BYTES);
              frame.putInt(record.length).putInt(~record.length);
              out.write(frame.putInt((int) checksum.getValue()).array());
              out.write(record);
              commit.writeTo(out);
              Files.write(file, out.toByteArray());
              SavedFormat.read(file, TEXT, 1 << 20, 4, (_, _) -> {});
            });
    assertThat(refused).isPositive();
  }

  private static byte[] content(ByteArrayOutputStream record) {
    return Arrays.copyOfRange(record.toByteArray(), FRAME_BYTES, record.size());
  }
}
