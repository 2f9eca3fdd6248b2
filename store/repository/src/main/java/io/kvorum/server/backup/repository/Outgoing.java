package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Content on its way to the store: no faster than the limit, and the same as when its name was made.
 *
 * @param name of the object, for the message
 */
record Outgoing(Content content, long crc32c, String name, RateLimit limit) implements Content {
  @Override
  public long bytes() {
    return content.bytes();
  }

  @Override
  public InputStream open() throws IOException {
    return new CheckedInputStream(limit.limit(content.open()), new CRC32C()) {
      @Override
      public int read() throws IOException {
        return checked(super.read());
      }

      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        return checked(super.read(into, offset, length));
      }

      private int checked(int result) throws BackupException {
        if (result < 0 && getChecksum().getValue() != crc32c) {
          throw new BackupException(Reason.FAILED, name + ": the content changed while it was being written");
        }
        return result;
      }
    };
  }
}
