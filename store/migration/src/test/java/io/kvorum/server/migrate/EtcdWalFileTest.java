package io.kvorum.server.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EtcdWalFileTest {
  private static final int PREALLOCATED_BYTES = 2 << 20;

  @TempDir Path directory;

  @Test
  void whatEtcdAppendsDuringAScanIsNoDamage() throws IOException {
    EtcdWalWriter writer = new EtcdWalWriter().entry(2, 1, ByteString.copyFromUtf8("first"));
    Path file = writer.writeTo(directory.resolve("before")).getFirst();
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), PREALLOCATED_BYTES));
    writer.entry(2, 2, ByteString.copyFromUtf8("second"));
    byte[] later = Files.readAllBytes(writer.writeTo(directory.resolve("after")).getFirst());
    List<Long> types = new ArrayList<>();

    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      new EtcdWalFile(file, channel)
          .scan(
              Optional.empty(),
              true,
              frame -> {
                types.add(frame.type());
                channel.write(ByteBuffer.wrap(later), 0);
              });
    }

    assertThat(types).contains((long) EtcdWalFile.ENTRY);
  }
}
