package io.kvorum.server.process;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.kvorum.server.base.ProcessLimits;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Gives a member that was sized for a large store the G1 collector, whose pauses do not grow with
 * the keys. With a small store, G1 would take more CPU time and twice the memory.
 *
 * <p>A JVM cannot change its collector, and the image has no shell to choose one first. The JVM
 * therefore replaces itself before it reads its configuration, and keeps its process id.
 */
public final class LargeMember {
  /** Only this variable overrides the options on the command line. */
  private static final String VARIABLE = "_JAVA_OPTIONS";

  /** Options that choose the collector or the young generation, or that must not run twice. */
  private static final String FIXED =
      "-XX:[+-](Use\\w+GC|AggressiveHeap)|-Xmn.*|-XX:(Max)?New(Size|Ratio)=.*|-XX:(Flags|AOTCacheOutput)=.*"
          + "|-(javaagent|agentlib|agentpath|Xrun|Dcom.sun.management|XX:StartFlightRecording).*";

  private LargeMember() {}

  /**
   * Returns whether the heap exceeds 2 GiB on purpose. Without an option or a memory limit, it is
   * half of the machine, which says nothing about the store.
   */
  public static boolean isLarge(ProcessLimits limits, boolean heapIsSet) throws IOException {
    Path meminfo = Path.of("/proc/meminfo");
    if (limits.heapBytes() <= 2L << 30 || limits.processors() < 2 || !Files.exists(meminfo)) {
      return false;
    }
    // The first line is MemTotal, in KiB.
    String total = Files.readAllLines(meminfo).getFirst().replaceAll("\\D", "");
    return heapIsSet || limits.memoryBytes() >> 20 < Long.parseLong(total) >> 10;
  }

  /** Returns only if this JVM stays as it is. */
  @SuppressWarnings("SystemOut") // The log is not configured yet.
  static void restartWithG1(ProcessLimits limits) {
    List<String> given = ManagementFactory.getRuntimeMXBean().getInputArguments();
    // These come from jvm.options and from the launcher. The new JVM has more.
    boolean launched = System.getProperty("kvorum.launcher") != null;
    List<String> own = launched ? List.of("-Xmn32m", "-XX:+UseSerialGC") : List.of("-Xmn32m");
    boolean free =
        given.stream().filter(option -> option.matches(FIXED)).toList().equals(own)
            && launched == Boolean.getBoolean("kvorum.collector.default");
    boolean heapIsSet = given.stream().anyMatch(o -> o.matches("-Xmx.*|-XX:Max(HeapSize|RAM)=.*"));
    // G1 copies with all cores, and returns memory only after a concurrent cycle.
    long youngMib = Math.min(Math.ceilDiv(limits.heapBytes(), 16 << 20), 128L * limits.cores());
    String g1 = "-XX:+UseG1GC -Xmn" + youngMib + "m -XX:G1PeriodicGCInterval=300000";
    // Under the ratios of jvm.options, G1 would shrink the heap and mark it all the time.
    if (given.stream().filter(option -> option.contains("HeapFreeRatio=")).count() == 2) {
      g1 += " -XX:MaxHeapFreeRatio=70 -XX:MinHeapFreeRatio=40";
    }
    try {
      if (free && isLarge(limits, heapIsSet)) {
        execute("-XX:-UseSerialGC " + g1 + " " + System.getenv().getOrDefault(VARIABLE, ""));
      }
    } catch (Throwable failure) {
      System.err.println("cannot restart with G1 (" + failure + "); set the JVM options " + g1);
    }
  }

  /** Repeats this process's command line with more options. */
  private static void execute(String options) throws Throwable {
    byte[] line = Files.readAllBytes(Path.of("/proc/self/cmdline"));
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment words = arena.allocateFrom(JAVA_BYTE, line);
      // Each word ends with a zero byte, and the array ends with a null pointer.
      MemorySegment argv = arena.allocate(ADDRESS, line.length + 1L);
      for (int i = 0, count = 0; i < line.length; i++) {
        if (i == 0 || line[i - 1] == 0) {
          argv.setAtIndex(ADDRESS, count++, words.asSlice(i));
        }
      }
      MemorySegment name = arena.allocateFrom(VARIABLE);
      MemorySegment java = arena.allocateFrom(System.getProperty("java.home") + "/bin/java");
      call("setenv", List.of(ADDRESS, ADDRESS, JAVA_INT), name, arena.allocateFrom(options), 1);
      call("execv", List.of(ADDRESS, ADDRESS), java, argv);
    }
  }

  @SuppressWarnings("restricted") // The launcher enables native access.
  private static void call(String name, List<MemoryLayout> types, Object... values)
      throws Throwable {
    Linker linker = Linker.nativeLinker();
    var type = FunctionDescriptor.of(JAVA_INT, types.toArray(MemoryLayout[]::new));
    var function = linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type);
    if ((int) function.invokeWithArguments(values) != 0) {
      throw new IOException(name + " has failed");
    }
  }
}
