package io.kvorum.server.maintenance;

import io.kvorum.protocol.v1.Repairs;
import io.kvorum.server.base.PrivateFiles;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Stores the history of repairs as a CRC-32C followed by a {@link Repairs} message. The file is on
 * a disk that may be failing or full, so a failure is only logged.
 */
record RepairHistoryFile(Path path) {
  private static final Log LOG = Log.of(RepairHistoryFile.class);
  private static final int BYTES_MAX = 1 << 20;

  /** Returns an empty history if the file is missing or unusable. */
  Repairs read() {
    try (InputStream in = Files.newInputStream(path)) {
      ByteBuffer content = ByteBuffer.wrap(in.readNBytes(BYTES_MAX));
      if (content.remaining() < Integer.BYTES || content.getInt() != checksum(content.slice())) {
        throw new IOException("checksum mismatch");
      }
      return Repairs.parseFrom(content);
    } catch (NoSuchFileException noRepairYet) {
      return Repairs.getDefaultInstance();
    } catch (IOException unusable) {
      LOG.warn(
          "cannot read the history of repairs; earlier repairs are not counted",
          "file",
          path.toString(),
          "error",
          unusable.toString());
      return Repairs.getDefaultInstance();
    }
  }

  void write(Repairs history) {
    byte[] message = history.toByteArray();
    ByteBuffer content = ByteBuffer.allocate(Integer.BYTES + message.length);
    content.putInt(checksum(ByteBuffer.wrap(message))).put(message);
    try {
      PrivateFiles.replace(path, content.array());
    } catch (IOException failed) {
      LOG.warn(
          "cannot save the history of repairs; a restart will forget the latest ones",
          "file",
          path.toString(),
          "error",
          failed.toString());
    }
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }
}
