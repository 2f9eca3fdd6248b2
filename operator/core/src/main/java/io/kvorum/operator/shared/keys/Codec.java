package io.kvorum.operator.shared.keys;

import io.kvorum.operator.crd.Api;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts between the text of a label or annotation and its value.
 *
 * @param type describes the valid texts, and completes the sentence "The value must be ..."
 * @param decoder returns empty for an invalid text
 */
public record Codec<T>(
    String type, Function<String, Optional<T>> decoder, Function<T, String> encoder) {
  static final Codec<String> TEXT = text("text");

  /** The class that owns such a record maps it, because this package knows no feature. */
  static final Codec<String> JSON = text("JSON");

  /** Any text but {@code true} is false. */
  static final Codec<Boolean> MARK =
      new Codec<>("true or false", text -> Optional.of(text.equals("true")), String::valueOf);

  static final Codec<Boolean> BOOLEAN =
      matching("true or false", "(?i)true|false", Boolean::parseBoolean);
  static final Codec<Instant> TIME = new Codec<>("an RFC 3339 time", Codec::time, String::valueOf);
  static final Codec<Duration> DURATION =
      new Codec<>(
          "a duration such as 90s, 10m or 24h",
          text ->
              Optional.of(text).filter(_ -> text.matches("[0-9]{1,6}[smhd]")).map(Api::duration),
          Codec::seconds);
  static final Codec<Duration> UP_TO_A_DAY =
      new Codec<>("a duration of at most 24h, such as 90s or 5m", Codec::upToADay, Codec::seconds);

  /** A list that the operator writes. */
  static final Codec<List<String>> LIST =
      list(text -> text.isEmpty() ? List.of() : List.of(text.split(",")));

  /** A list that people write, which can also have line breaks, spaces and comments. */
  static final Codec<List<String>> ITEMS = list(Codec::items);

  static Codec<String> text(String type) {
    return new Codec<>(type, Optional::of, text -> text);
  }

  static <E extends Enum<E>> Codec<E> constant(E[] constants) {
    return new Codec<>(
        Stream.of(constants).map(Enum::name).collect(Collectors.joining(" or ")),
        text -> Stream.of(constants).filter(one -> one.name().equals(text)).findFirst(),
        Enum::name);
  }

  /** Returns the codec of a number, which the unit may follow. */
  static Codec<Integer> number(int min, int max, String unit) {
    String type = "a number from " + min + " to " + max;
    Codec<Integer> any =
        matching(
            type, "[0-9]{1,9}(" + unit + ")?", text -> Integer.valueOf(text.replace(unit, "")));
    return new Codec<>(
        type, text -> any.decoder.apply(text).filter(n -> n >= min && n <= max), any.encoder);
  }

  private static <T> Codec<T> matching(String type, String pattern, Function<String, T> parser) {
    return new Codec<>(
        type,
        text -> Optional.of(text.strip()).filter(value -> value.matches(pattern)).map(parser),
        String::valueOf);
  }

  private static Codec<List<String>> list(Function<String, List<String>> parser) {
    return new Codec<>("a list", parser.andThen(Optional::of), items -> String.join(",", items));
  }

  /** A {@code #} that stands alone begins a comment, which ends with its line. */
  private static List<String> items(String text) {
    return Stream.of(text.replaceAll("(?<!\\S)#(?!\\S).*", "").split("[,\\r\\n]"))
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .toList();
  }

  private static Optional<Instant> time(String text) {
    try {
      return Api.time(text);
    } catch (DateTimeParseException invalid) {
      return Optional.empty();
    }
  }

  private static Optional<Duration> upToADay(String text) {
    return Optional.of(text.strip())
        .map(value -> Map.of("0", "0s", "1d", "24h").getOrDefault(value, value))
        .filter(value -> value.matches("(?=.)([0-9]{1,5}h)?([0-9]{1,5}m)?([0-9]{1,5}s)?"))
        .map(value -> Duration.parse("PT" + value))
        .filter(duration -> duration.compareTo(Duration.ofDays(1)) <= 0);
  }

  private static String seconds(Duration duration) {
    return duration.toSeconds() + "s";
  }
}
