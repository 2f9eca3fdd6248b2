package io.kvorum.server.runtime.directory;

import io.kvorum.server.base.ChecksummedFile;
import io.kvorum.server.cluster.History;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Says whose data a directory holds. The file is a CRC-32C followed by the components.
 *
 * @param separateVolume whether the store's directory is a link or a mount point
 * @param start identifies the last start: a count in the upper half, and a random lower half
 */
record StoreOwner(long memberId, History history, boolean separateVolume, long start) {
  private static final int BYTES = 4 * Long.BYTES + 1;

  long startCount() {
    return start >>> Integer.SIZE;
  }

  /** Returns nothing if the file is missing or damaged. */
  static Optional<StoreOwner> read(Path file) throws IOException {
    return new ChecksummedFile(file)
        .read()
        .filter(bytes -> bytes.length == BYTES)
        .map(ByteBuffer::wrap)
        .map(in ->
            new StoreOwner(
                in.getLong(),
                new History(in.getLong(), in.getLong()),
                in.get() != 0,
                in.getLong()));
  }

  /** Writes the file durably, unless it has this content. */
  void write(Path file) throws IOException {
    if (!read(file).equals(Optional.of(this))) {
      new ChecksummedFile(file).write(encode());
    }
  }

  private byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .putLong(memberId)
        .putLong(history.id())
        .putLong(history.origin())
        .put((byte) (separateVolume ? 1 : 0))
        .putLong(start)
        .array();
  }
}
