package io.kvorum.server.backup.repository;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Compresses content if that is wanted, and hashes the result, in one pass while it is written. */
public final class ObjectEncoder extends OutputStream {
  private final MessageDigest sha256 = DigestStream.sha256();
  private final CRC32C crc = new CRC32C();
  private final OutputStream out;
  private final Optional<ZstdBlocks.Compressor> compressor;
  private final byte[] block;
  private int filled;
  private long bytes;

  /** Writes the object to a stream, which the caller closes. */
  public ObjectEncoder(OutputStream target, boolean compress) throws BackupException {
    this.out = new DigestOutputStream(new CheckedOutputStream(target, crc), sha256);
    this.compressor = compress ? Optional.of(new ZstdBlocks.Compressor()) : Optional.empty();
    this.block = new byte[compress ? ZstdBlocks.BLOCK_BYTES : 0];
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] from, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, from.length);
    bytes += length;
    if (compressor.isEmpty()) {
      out.write(from, offset, length);
      return;
    }
    for (int done = 0; done < length; ) {
      int step = Math.min(length - done, block.length - filled);
      System.arraycopy(from, offset + done, block, filled, step);
      done += step;
      filled += step;
      if (filled == block.length) {
        endBlock();
      }
    }
  }

  private void endBlock() throws IOException {
    compressor.orElseThrow().write(block, filled, out);
    filled = 0;
  }

  /** Writes the rest, and returns what a repository needs to know about the object. */
  public Encoding finish() throws IOException {
    if (filled > 0) {
      endBlock();
    }
    return new Encoding(sha256.digest(), crc.getValue(), bytes, compressor.isPresent());
  }

  @Override
  public void close() {
    compressor.ifPresent(ZstdBlocks.Compressor::close);
  }

  /** The checksums of an object that an encoder has written, and the size of its content. */
  public static final class Encoding {
    final byte[] sha256;
    final long crc32c;
    final long contentBytes;
    final boolean compressed;

    private Encoding(byte[] sha256, long crc32c, long contentBytes, boolean compressed) {
      this.sha256 = sha256;
      this.crc32c = crc32c;
      this.contentBytes = contentBytes;
      this.compressed = compressed;
    }

    /** Opens the content of the object that was written. */
    public InputStream decode(Content object) throws IOException {
      return compressed
          ? new ZstdBlocks.Input(
              object.open(),
              contentBytes,
              why -> new ContentCorruptException("a scratch file", why))
          : object.open();
    }
  }
}
