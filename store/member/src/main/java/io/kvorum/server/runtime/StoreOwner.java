package io.kvorum.server.runtime;

import io.kvorum.files.FileErrors;
import io.kvorum.server.base.PrivateFiles;
import io.kvorum.server.cluster.History;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Says whose data a directory holds. The file is a CRC-32C followed by the components.
 *
 * @param separateVolume whether the store's directory is a link or a mount point
 */
record StoreOwner(long memberId, History history, boolean separateVolume) {
  private static final int BYTES = Integer.BYTES + 3 * Long.BYTES + 1;

  /** Returns nothing if the file is missing or damaged. */
  static Optional<StoreOwner> read(Path file) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = Arrays.copyOf(in.readNBytes(BYTES), BYTES);
    } catch (IOException failure) {
      FileErrors.requireDamage(failure);
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes).position(Integer.BYTES);
    return Optional.of(
            new StoreOwner(in.getLong(), new History(in.getLong(), in.getLong()), in.get() != 0))
        .filter(owner -> Arrays.equals(owner.encode(), bytes));
  }

  /** Writes the file durably, unless it has this content. */
  void write(Path file) throws IOException {
    if (!read(file).equals(Optional.of(this))) {
      PrivateFiles.replace(file, encode());
    }
  }

  private byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(BYTES).position(Integer.BYTES);
    out.putLong(memberId)
        .putLong(history.id())
        .putLong(history.origin())
        .put((byte) (separateVolume ? 1 : 0));
    CRC32C crc = new CRC32C();
    crc.update(out.array(), Integer.BYTES, BYTES - Integer.BYTES);
    return out.putInt(0, (int) crc.getValue()).array();
  }
}
