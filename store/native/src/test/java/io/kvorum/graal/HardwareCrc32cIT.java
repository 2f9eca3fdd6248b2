package io.kvorum.graal;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Both builds read each other's files, so the C code must give exactly the JDK's checksums. */
@EnabledIf("hasCompiler")
class HardwareCrc32cIT {
  static boolean hasCompiler() {
    return System.getProperty("os.name").equals("Linux") && Files.exists(Path.of("/usr/bin/gcc"));
  }

  @Test
  @SuppressWarnings("restricted")
  void everyAlignmentLengthAndSplitGivesTheChecksumOfTheJdk(@TempDir Path directory)
      throws Throwable {
    Crc32cLibrary.compile(directory);
    Crc32cLibrary.run(directory, "gcc", "-shared", "-o", "crc32c.so", "crc32c.o");
    Random random = new Random(1);
    byte[] bytes = new byte[2_200];
    random.nextBytes(bytes);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment memory = arena.allocateFrom(JAVA_BYTE, bytes);
      MethodHandle update =
          Linker.nativeLinker()
              .downcallHandle(
                  SymbolLookup.libraryLookup(directory.resolve("crc32c.so"), arena)
                      .findOrThrow("kvorum_crc32c"),
                  FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT));
      for (int from = 0; from < 8; from++) {
        for (int length = 0; from + length <= bytes.length; length++) {
          CRC32C expected = new CRC32C();
          expected.update(bytes, from, length);
          int split = random.nextInt(length + 1);
          int crc = (int) update.invokeExact(-1, memory.asSlice(from), split);
          crc = (int) update.invokeExact(crc, memory.asSlice(from + split), length - split);
          assertThat(~crc)
              .as("%d bytes from %d", length, from)
              .isEqualTo((int) expected.getValue());
        }
      }
    }
  }
}
