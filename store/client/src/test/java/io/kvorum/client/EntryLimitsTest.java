package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EntryLimitsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("services/a/1");

  private static String withFields(String prefix, int count) {
    return new ServiceEntry(
            "a:1",
            IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> prefix + i, i -> "1")))
        .toJson();
  }

  private static String ofBytes(int bytes) {
    int empty = new ServiceEntry("a:1", Map.of("a", "é")).toJson().length() + 1;
    return new ServiceEntry("a:1", Map.of("a", "é" + "x".repeat(bytes - empty))).toJson();
  }

  private static void assertLimit(int limit, IntFunction<String> entry, String violation) {
    assertThat(ServiceEntry.parse(entry.apply(limit))).isPresent();
    EntryLimits.check(KEY, ByteString.copyFromUtf8(entry.apply(limit)));
    assertThat(ServiceEntry.parse(entry.apply(limit + 1))).isEmpty();
    assertThatThrownBy(
            () -> EntryLimits.check(KEY, ByteString.copyFromUtf8(entry.apply(limit + 1))))
        .hasMessage("cannot register services/a/1, because " + violation);
  }

  @Test
  void readersAndWritersAgreeOnEachLimit() {
    assertLimit(
        32_768, EntryLimitsTest::ofBytes, "its value has 32769 bytes, and the limit is 32768");
    assertLimit(
        256,
        count -> withFields("port.", count),
        "its metadata has 257 named ports, and the limit is 256");
    assertLimit(
        512, count -> withFields("", count), "its metadata has 513 fields, and the limit is 512");
  }

  @Test
  void aValueThatIsNoEntryMayHaveAnySize() {
    EntryLimits.check(KEY, ByteString.copyFromUtf8("x".repeat(1 << 20)));
  }

  /** {@code -Dkvorum.fuzz.seconds=120} makes a longer run. */
  @Test
  @Tag("randomized")
  void anyValueIsParsedOrSkippedWithinASmallHeap() throws Exception {
    String seed = System.getProperty("kvorum.seed", "1");
    Process fuzzer =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx24m",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                EntryFuzzer.class.getName(),
                seed,
                System.getProperty(
                    "kvorum.tries", Boolean.getBoolean("kvorum.quick") ? "3000" : "50000"),
                System.getProperty("kvorum.fuzz.seconds", "0"))
            .redirectErrorStream(true)
            .start();
    try {
      String output = new String(fuzzer.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      System.out.print("seed " + seed + ": " + output);
      assertThat(fuzzer.waitFor()).as("seed %s: %s", seed, output).isZero();
    } finally {
      fuzzer.destroyForcibly();
    }
  }
}
