package io.kvorum.server.base;

import io.kvorum.files.FileErrors;
import io.kvorum.files.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/** A file of at most 1 MiB that holds a CRC-32C followed by the content. */
public record ChecksummedFile(Path path) {
  private static final int BYTES_MAX = 1 << 20;

  /** Returns nothing if the file is missing or damaged, and throws after any other failure. */
  public Optional<byte[]> read() throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      ByteBuffer stored = ByteBuffer.wrap(in.readNBytes(Integer.BYTES));
      return Optional.of(in.readNBytes(BYTES_MAX - Integer.BYTES))
          .filter(content ->
              stored.remaining() == Integer.BYTES && stored.getInt() == checksum(content));
    } catch (IOException failure) {
      FileErrors.requireDamage(failure);
      return Optional.empty();
    }
  }

  /** Replaces the file atomically and durably. */
  public void write(byte[] content) throws IOException {
    ByteBuffer file = ByteBuffer.allocate(Integer.BYTES + content.length);
    PrivateFiles.replace(path, file.putInt(checksum(content)).put(content).array());
  }

  private static int checksum(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content);
    return (int) crc.getValue();
  }
}
