package io.kvorum.client;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.IntFunction;

/**
 * Feeds the entry parser with random, damaged and huge values, and throws if a property does not
 * hold. Its arguments are the seed, the least number of values, and the least number of seconds.
 */
final class EntryFuzzer {
  private static final ByteString KEY = ByteString.copyFromUtf8("services/a/1");
  private static final List<String> PIECES =
      List.of(
          "{",
          "}",
          "[",
          "]",
          ",",
          ":",
          "\"",
          "\\",
          "\\u",
          "\\ud800",
          "\\u0000",
          "null",
          "true",
          "-0",
          "1e999999999",
          "\"Addr\":",
          "\"op\":",
          "\"Metadata\":",
          "\"port.a\":",
          "<",
          "é",
          "😀",
          " ",
          "//");

  private final Random random;

  private EntryFuzzer(long seed) {
    random = new Random(seed);
  }

  public static void main(String[] args) {
    EntryFuzzer fuzzer = new EntryFuzzer(Long.parseLong(args[0]));
    long end = System.nanoTime() + Duration.ofSeconds(Long.parseLong(args[2])).toNanos();
    long accepted = 0;
    long count = 0;
    for (; count < Long.parseLong(args[1]) || System.nanoTime() - end < 0; count++) {
      accepted += check(fuzzer.value()) ? 1 : 0;
    }
    require(accepted > count / 20 && accepted < count, "the values are too uniform");
    System.out.println(count + " values, of which " + accepted + " were entries");
  }

  private static boolean check(ByteString value) {
    Optional<ServiceEntry> parsed = ServiceEntry.parse(value.toStringUtf8());
    Optional<String> violation = EntryLimits.violation(KEY, value);
    require(parsed.isEmpty() || violation.isEmpty(), "an entry beyond a limit was accepted");
    if (parsed.isEmpty() && violation.isEmpty()) {
      require(
          ServiceEntry.parseAnySize(value.toStringUtf8()).isEmpty(),
          "an entry was skipped without a reason");
    }
    parsed.ifPresent(entry -> {
      require(entry.metadata().size() <= EntryLimits.METADATA_FIELDS_MAX, "too many fields");
      require(
          ServiceEntry.parseAnySize(entry.toJson()).equals(parsed),
          "an entry changes when it is written and read");
    });
    return parsed.isPresent();
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new AssertionError(otherwise);
    }
  }

  private ByteString value() {
    String metadata =
        switch (random.nextInt(400)) {
          case 0 -> "{" + repeat(90_000, i -> "\"port." + i + "\":1,") + "\"a\":1}";
          case 1 -> "[" + "{},".repeat(500_000) + "0]";
          case 2, 3, 4 ->
              "{" + repeat(random.nextInt(700), i -> "\"port." + i + "\":1,") + "\"a\":1}";
          case 5, 6, 7 -> "{" + repeat(random.nextInt(700), i -> "\"" + i + "\":1,") + "\"a\":1}";
          case 8, 9 -> nested(random.nextInt(random.nextBoolean() ? 300 : 16_000));
          case 10, 11 -> "{\"a\":\"" + piece().repeat(random.nextInt(33_000)) + "\"}";
          default -> json(3);
        };
    StringBuilder text =
        new StringBuilder("{\"Op\":0,\"Addr\":\"a:1\",\"Metadata\":" + metadata + "}");
    for (int i = random.nextInt(3); i > 0; i--) {
      int at = random.nextInt(text.length());
      text.replace(at, at + random.nextInt(3), piece());
    }
    byte[] bytes = ByteString.copyFromUtf8(text.toString()).toByteArray();
    if (random.nextInt(4) == 0) {
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
    }
    return ByteString.copyFrom(bytes);
  }

  private static String nested(int depth) {
    return "{\"a\":" + "[".repeat(depth) + "]".repeat(depth) + "}";
  }

  private String json(int depth) {
    return switch (random.nextInt(depth == 0 ? 2 : 5)) {
      case 0 -> "\"" + piece() + "\"";
      case 1 -> List.of("null", "false", "1.50", "-1e999999999").get(random.nextInt(4));
      case 2 -> "[" + repeat(random.nextInt(3), i -> json(depth - 1) + ",") + "0]";
      default ->
          "{"
              + repeat(random.nextInt(4), i -> "\"k" + i % 2 + "\":" + json(depth - 1) + ",")
              + "\"z\":0}";
    };
  }

  private String piece() {
    return PIECES.get(random.nextInt(PIECES.size()));
  }

  private static String repeat(int count, IntFunction<String> part) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < count; i++) {
      text.append(part.apply(i));
    }
    return text.toString();
  }
}
