package io.kvorum.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.Serial;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/**
 * A stream that fails once it has more bytes than a limit. It counts the bytes, because the size of
 * a pipe or of a device such as {@code /dev/zero} is unknown.
 */
public final class LimitedInput extends InputStream {
  /** The limit of a file with configuration, a password, tokens or credentials. */
  public static final int TEXT_BYTES_MAX = 1 << 20;

  /** The limit of a file that holds certificates, keys or revocation lists. */
  public static final int PEM_BYTES_MAX = 4 << 20;

  /** The input is larger than its limit. The message names both. */
  public static final class TooLargeException extends FileSystemException {
    @Serial private static final long serialVersionUID = 1;

    /** Creates the refusal of a file or another named input. */
    public TooLargeException(String name, long bytesMax) {
      super(name, null, "larger than the limit of " + size(bytesMax));
    }

    private static String size(long bytes) {
      if (bytes == 0 || bytes % (1 << 10) != 0) {
        return bytes + " bytes";
      }
      return bytes % (1 << 20) == 0 ? (bytes >> 20) + " MiB" : (bytes >> 10) + " KiB";
    }
  }

  private final InputStream in;
  private final String name;
  private final long bytesMax;
  private long bytes;

  /** Limits a stream, and closes it when it is closed. The name is for the error. */
  public LimitedInput(InputStream in, String name, long bytesMax) {
    this.in = in;
    this.name = name;
    this.bytesMax = bytesMax;
  }

  /**
   * Returns the content of a file, a pipe or a device.
   *
   * @throws TooLargeException if it has more than {@code bytesMax} bytes
   */
  public static byte[] read(Path file, int bytesMax) throws IOException {
    try (InputStream in = new LimitedInput(Files.newInputStream(file), file.toString(), bytesMax)) {
      return in.readAllBytes();
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, buffer.length);
    int count = in.read(buffer, offset, length);
    bytes += Math.max(0, count);
    if (bytes > bytesMax) {
      throw new TooLargeException(name, bytesMax);
    }
    return count;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
