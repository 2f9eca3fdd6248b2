package io.kvorum.mvcc.store;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Removes files from the page cache of Linux. */
final class PageCache {
  private static final int MADV_DONTNEED = 4;

  private PageCache() {}

  /** Evicts the pages that no process has mapped. */
  static void evict(Path file) throws Exception {
    var evict = new ProcessBuilder("dd", "if=" + file, "iflag=nocache", "count=0");
    assertThat(evict.start().waitFor()).isZero();
  }

  /** Evicts the files with this suffix that this process has mapped from a directory. */
  @SuppressWarnings("restricted")
  static void evictMapped(Path directory, String suffix) throws Throwable {
    Linker linker = Linker.nativeLinker();
    MethodHandle madvise =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("madvise"),
            FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
    String prefix = directory.toRealPath().toString();
    List<String> mappings =
        Files.readAllLines(Path.of("/proc/self/maps")).stream()
            .filter(line -> line.contains(prefix) && line.endsWith(suffix))
            .toList();
    assertThat(mappings).isNotEmpty();
    for (String mapping : mappings) {
      String[] addresses = mapping.split("[- ]");
      long start = Long.parseLong(addresses[0], 16);
      long length = Long.parseLong(addresses[1], 16) - start;
      assertThat((int) madvise.invokeExact(start, length, MADV_DONTNEED)).isZero();
      evict(Path.of(mapping.substring(mapping.indexOf(prefix))));
    }
  }
}
