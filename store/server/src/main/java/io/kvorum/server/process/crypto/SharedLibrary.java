package io.kvorum.server.process.crypto;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;

/** Checks a shared library before it is loaded, because a truncated one ends the process. */
final class SharedLibrary {
  private static final int HEADER_BYTES = 64;
  private static final int SECTION_TABLE_OFFSET = 0x28;
  private static final int SECTION_ENTRY_BYTES = 0x3a;
  private static final int SECTION_ENTRIES = 0x3c;

  private SharedLibrary() {}

  /** Whether a 64-bit ELF file can be read, and still has the section table at its end. */
  static boolean isComplete(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      var header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
      if (header.limit() < HEADER_BYTES) {
        return false;
      }
      long table = (long) header.getChar(SECTION_ENTRY_BYTES) * header.getChar(SECTION_ENTRIES);
      return header.getLong(SECTION_TABLE_OFFSET) <= Files.size(file) - table;
    } catch (IOException unreadable) {
      return false;
    }
  }
}
