package io.kvorum.server.agent.saved;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedFormatTest {
  private static final int RECORD_BYTES_MAX = 1_000;
  private static final ByteString NAME = ByteString.copyFromUtf8("a");

  @Test
  void aRecordAboveTheLimitEndsTheFile(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("state");
    // A record also has its type and the length of its key.
    int valueBytesMax = RECORD_BYTES_MAX - 1 - Integer.BYTES - NAME.size();
    try (OutputStream out = Files.newOutputStream(file)) {
      SavedFormat.writeHeader(out, NAME);
      for (int more : List.of(-1, 0, 1, -2)) {
        SavedFormat.writePair(out, NAME, ByteString.copyFrom(new byte[valueBytesMax + more]));
        SavedFormat.writeCommit(out, new Position(1, 1, 1, "history", Duration.ZERO), 0);
      }
    }
    List<Integer> sizes = new ArrayList<>();
    SavedFormat.read(file, NAME, RECORD_BYTES_MAX, 0, (_, value) -> sizes.add(value.size()));
    assertThat(sizes).containsExactly(valueBytesMax - 1, valueBytesMax);
  }
}
