package io.kvorum.server.process.crypto;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;

/** Checks Corretto's library before it is loaded, because a damaged one ends the process. */
final class SharedLibrary {
  /** The CRC-32s of the libraries for amd64 and arm64, as {@code unzip -v} lists them. */
  private static final Set<Long> CHECKSUMS = Set.of(0x28c11f64L, 0x1a9a4711L);

  private SharedLibrary() {}

  static boolean isIntact(Path file) {
    try (var in = new CheckedInputStream(Files.newInputStream(file), new CRC32())) {
      in.transferTo(OutputStream.nullOutputStream());
      return CHECKSUMS.contains(in.getChecksum().getValue());
    } catch (IOException unreadable) {
      return false;
    }
  }
}
