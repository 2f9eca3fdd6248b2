package io.kvorum.server.base;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** A file of at most 1 MiB that holds a CRC-32C followed by the content. */
public record ChecksummedFile(Path path) {
  private static final int BYTES_MAX = 1 << 20;

  /** Returns the content, and throws if the file is missing, unreadable or damaged. */
  public byte[] read() throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      ByteBuffer stored = ByteBuffer.wrap(in.readNBytes(Integer.BYTES));
      byte[] content = in.readNBytes(BYTES_MAX - Integer.BYTES);
      if (stored.remaining() < Integer.BYTES || stored.getInt() != checksum(content)) {
        throw new IOException("checksum mismatch");
      }
      return content;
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
