package io.kvorum.mvcc.segment;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds places in a store's files for tests that damage them. */
public final class SealedFiles {
  private SealedFiles() {}

  /** Returns the offset of the last byte that a checksum must cover. */
  public static int lastCheckedByte(Path file) throws IOException {
    long end = Files.size(file);
    if (file.toString().endsWith(FileNames.DATA)) {
      Path side = Path.of(file.toString().replace(FileNames.DATA, FileNames.SIDE));
      ByteBuffer header = ByteBuffer.wrap(Files.readAllBytes(side)).order(ByteOrder.LITTLE_ENDIAN);
      end -= VersionTable.bytes(header.getInt(SideFile.AT_COUNT));
    }
    return Math.toIntExact(end - 1);
  }
}
