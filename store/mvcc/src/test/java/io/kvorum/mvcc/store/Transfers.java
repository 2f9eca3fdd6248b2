package io.kvorum.mvcc.store;

import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.SnapshotFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Carries a snapshot from one store to another, as the peer protocol does. */
public final class Transfers {
  private Transfers() {}

  /** Sends all wanted files, and returns their names. The directory is then ready to install. */
  public static List<String> complete(SnapshotFiles from, IncomingSnapshot to, Path directory)
      throws IOException {
    try (to) {
      send(from, to, Long.MAX_VALUE);
      to.finish(Files.createDirectories(directory));
      return to.wanted().stream().map(SnapshotFiles.Entry::name).toList();
    }
  }

  /** Sends the wanted files in chunks of odd sizes, and stops after at least so many bytes. */
  public static void send(SnapshotFiles from, IncomingSnapshot to, long bytesMax)
      throws IOException {
    long sent = 0;
    int step = 1;
    for (SnapshotFiles.Entry entry : to.wanted()) {
      for (long at = 0; at < entry.length() && sent < bytesMax; step = step * 3 % 100_003) {
        ByteBuffer chunk = ByteBuffer.allocate(step);
        int read = from.read(entry.name(), at, chunk);
        to.write(entry.name(), at, chunk.flip().asReadOnlyBuffer());
        at += read;
        sent += read;
      }
    }
  }
}
