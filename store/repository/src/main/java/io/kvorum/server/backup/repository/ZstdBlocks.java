package io.kvorum.server.backup.repository;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import io.kvorum.server.backup.repository.BackupException.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import java.util.function.Function;

/**
 * The format of a compressed object. Each mebibyte of content is a zstd frame of its own, and a
 * skippable frame before it holds its length. The command {@code zstd -d} can therefore read the
 * object, and a reader needs two buffers of a fixed size, whatever a damaged object claims.
 */
final class ZstdBlocks {
  static final int BLOCK_BYTES = 1 << 20;

  private static final int LEVEL = 1;
  private static final int SKIPPABLE_MAGIC = 0x184D2A50;
  private static final int HEADER_BYTES = 3 * Integer.BYTES;

  private ZstdBlocks() {}

  /** Loads zstd's native library, or explains why that is not possible. */
  static void requireLibrary() throws BackupException {
    try {
      Native.load();
    } catch (LinkageError failed) {
      throw new BackupException(
          Reason.FAILED,
          "cannot load the zstd library ("
              + String.valueOf(failed.getMessage()).replace('\n', ' ')
              + "). It is unpacked into "
              + System.getProperty("ZstdTempFolder", System.getProperty("java.io.tmpdir"))
              + ", which must be writable and not mounted with noexec; to use another directory,"
              + " set JAVA_TOOL_OPTIONS=-DZstdTempFolder=DIR",
          failed);
    }
  }

  private static byte[] frameBuffer() throws BackupException {
    requireLibrary();
    return new byte[HEADER_BYTES + (int) Zstd.compressBound(BLOCK_BYTES)];
  }

  private static ByteBuffer header(byte[] frame) {
    return ByteBuffer.wrap(frame).order(ByteOrder.LITTLE_ENDIAN);
  }

  /** Compresses blocks. It holds native memory until it is closed. */
  static final class Compressor implements AutoCloseable {
    private final byte[] frame;
    private final ZstdCompressCtx zstd;

    Compressor() throws BackupException {
      frame = frameBuffer();
      zstd = new ZstdCompressCtx().setLevel(LEVEL);
    }

    /** Writes one block. Only the last block of an object may be shorter than the full size. */
    void write(byte[] block, int length, OutputStream out) throws IOException {
      int size =
          zstd.compressByteArray(
              frame, HEADER_BYTES, frame.length - HEADER_BYTES, block, 0, length);
      header(frame).putInt(SKIPPABLE_MAGIC).putInt(Integer.BYTES).putInt(size);
      out.write(frame, 0, HEADER_BYTES + size);
    }

    @Override
    public void close() {
      zstd.close();
    }
  }

  /** The content of a compressed object. It never gives more bytes than the manifest names. */
  static final class Input extends InputStream {
    private final InputStream in;
    private final Function<String, ContentCorruptException> damaged;
    private final byte[] frame;
    private final byte[] block;
    private final ZstdDecompressCtx zstd;
    private long left;
    private int position;
    private int limit;

    /**
     * Reads an object whose content has this many bytes.
     *
     * @param damaged makes the exception for a reason
     */
    Input(InputStream in, long bytes, Function<String, ContentCorruptException> damaged)
        throws BackupException {
      this.in = in;
      this.left = bytes;
      this.damaged = damaged;
      this.frame = frameBuffer();
      this.block = new byte[(int) Math.min(bytes, BLOCK_BYTES)];
      this.zstd = new ZstdDecompressCtx();
    }

    @Override
    public int read() throws IOException {
      return position == limit && !fill() ? -1 : block[position++] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, into.length);
      if (length > 0 && position == limit && !fill()) {
        return -1;
      }
      int count = Math.min(length, limit - position);
      System.arraycopy(block, position, into, offset, count);
      position += count;
      return count;
    }

    private boolean fill() throws IOException {
      if (left == 0) {
        // Reading the end also makes the stream below compare its hash.
        if (in.read() >= 0) {
          throw damaged.apply("longer than its manifest says");
        }
        return false;
      }
      readFully(HEADER_BYTES);
      int size = header(frame).getInt(2 * Integer.BYTES);
      if (header(frame).getInt(0) != SKIPPABLE_MAGIC || size <= 0 || size > frame.length) {
        throw damaged.apply("altered, or not a compressed object");
      }
      readFully(size);
      int expected = (int) Math.min(left, BLOCK_BYTES);
      try {
        if (zstd.decompressByteArray(block, 0, expected, frame, 0, size) != expected) {
          throw damaged.apply("shorter than its manifest says");
        }
      } catch (ZstdException refused) {
        throw damaged.apply("cannot be decompressed: " + refused.getMessage());
      }
      left -= expected;
      position = 0;
      limit = expected;
      return true;
    }

    private void readFully(int length) throws IOException {
      if (in.readNBytes(frame, 0, length) < length) {
        throw damaged.apply("truncated");
      }
    }

    @Override
    public void close() throws IOException {
      zstd.close();
      in.close();
    }
  }
}
