package io.kvorum.server.cluster;

import io.kvorum.server.base.DuplicatedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Keeps the {@link Genesis} in the data directory. Format: magic, CRC-32C of the message, the message. Written once, to a temporary file that is
 * forced and renamed, so that it is there whole or not at all. It has a second copy.
 */
public final class GenesisFile {
  private static final int MAGIC = 0x4b564731;
  private static final int HEADER_BYTES = 8;

  private final Path path;
  private final DuplicatedFile file;

  /**
   * @param memberDirectory exists; the file {@code genesis} in it
   */
  public GenesisFile(Path memberDirectory) {
    this.path = memberDirectory.resolve("genesis");
    this.file = new DuplicatedFile(path, GenesisFile::isIntact);
  }

  /**
   * The genesis, or null when this member has never started.
   *
   * @throws IOException naming the file, also when both copies are damaged
   */
  public Genesis read() throws IOException {
    if (!file.exists()) {
      return null;
    }
    byte[] bytes = file.read().orElseThrow(() -> new IOException("damaged file: " + path));
    return Genesis.of(io.kvorum.protocol.internal.Genesis.parseFrom(ByteBuffer.wrap(bytes).position(HEADER_BYTES)));
  }

  /** Repairs the file or its copy, and returns the one that was damaged. */
  public Optional<Path> repair() throws IOException {
    return file.repair();
  }

  private static boolean isIntact(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return bytes.length >= HEADER_BYTES && in.getInt() == MAGIC && in.getInt() == crc(bytes, HEADER_BYTES);
  }

  /** Makes it durable. */
  public void write(Genesis genesis) throws IOException {
    byte[] message = genesis.toProto().toByteArray();
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + message.length).putInt(MAGIC).putInt(crc(message, 0)).put(message);
    file.write(out.array());
  }

  private static int crc(byte[] bytes, int from) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, bytes.length - from);
    return (int) crc.getValue();
  }
}
