package io.kvorum.client;

import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PointInTimeTest {
  private static final Clock BERLIN =
      Clock.fixed(Instant.parse("2026-12-31T12:00:00Z"), ZoneId.of("Europe/Berlin"));

  @ParameterizedTest
  @CsvSource({
    "20m, 2026-12-31T11:40:00Z",
    "1h30m ago, 2026-12-31T10:30:00Z",
    "20min, 2026-12-31T11:40:00Z",
    "1d2h, 2026-12-30T10:00:00Z",
    "2 hours 5 minutes ago, 2026-12-31T09:55:00Z",
    "11:07, 2026-12-31T10:07:00Z",
    "9:07:02 UTC, 2026-12-31T09:07:02Z",
    "2026-12-31 11:07 UTC, 2026-12-31T11:07:00Z",
    "2026-12-31T11:07:02+0100, 2026-12-31T10:07:02Z",
    "2026-12-31 11:07:02 -03, 2026-12-31T14:07:02Z",
    "1798715222, 2026-12-31T11:07:02Z",
    "@1798715222, 2026-12-31T11:07:02Z",
    "2d, 2026-12-29T12:00:00Z",
    "24h1.5s, 2026-12-30T11:59:58.500Z",
    "2026-12-31 11:07, 2026-12-31T10:07:00Z",
    "2026-07-01T11:07:09, 2026-07-01T09:07:09Z",
    "2026-12-31 11:07Z, 2026-12-31T11:07:00Z",
    "2026-12-31t11:07:00.25z, 2026-12-31T11:07:00.250Z",
    "2026-10-25T02:30:00-05:00, 2026-10-25T07:30:00Z"
  })
  void readsEachFormAndWhatItPrints(String text, Instant expected) {
    assertThat(PointInTime.parse("--time", text, BERLIN)).isEqualTo(expected);
    String printed = PointInTime.format(expected, ZoneId.of("Asia/Kolkata"));
    assertThat(PointInTime.parse("--time", printed, BERLIN)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "'', must be",
    "20, must be",
    "-20m, must be",
    "20xm, must be",
    "25:07, must be",
    "2 months, must be",
    "2026-12-31 11:07 CST, must be",
    "2026-12-31, must be",
    "2026-02-30 11:07, must be",
    "2026-10-25 02:30, occurs twice",
    "2026-03-29 02:30, does not exist"
  })
  void refusesWhatIsNotExactlyOneInstant(String text, String problem) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PointInTime.parse("--time", text, BERLIN))
        .withMessageStartingWith("--time ")
        .withMessageContaining(problem);
  }

  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 10:00",
    ":/usr/share/zoneinfo/Europe/Berlin, 10:00",
    "EST, 17:00",
    "MST, 19:00",
    ":/usr/share/zoneinfo/HST, 22:00",
    "GMT+3, 15:00",
    "IST-5:30, 06:30",
    "<-03>3, 15:00",
    "<+0530>-5:30, 06:30",
    "UTC0, 12:00",
    "'', 12:00"
  })
  void aLocalTimeMeansWhatDateMeans(String variable, String utc) {
    Clock clock = BERLIN.withZone(PointInTime.zone(variable, ZoneId.of("GMT+01:00")));
    assertThat(PointInTime.parse("--time", "2026-07-15 12:00", clock))
        .isEqualTo("2026-07-15T" + utc + ":00Z");
  }

  @Test
  void aZoneFileMayBeALinkOrACopy(@TempDir Path etc) throws IOException {
    Path database = etc.resolve("zoneinfo");
    Path europe = Files.createDirectories(database.resolve("Europe"));
    Files.writeString(europe.resolve("Athens"), "the rules of Athens");
    Path berlin = Files.writeString(europe.resolve("Berlin"), "the rules of Berlin");
    Files.createSymbolicLink(etc.resolve("link"), berlin);
    Files.copy(berlin, etc.resolve("copy"));
    Files.writeString(etc.resolve("foreign"), "other rules");
    Files.copy(berlin, Files.createDirectory(database.resolve("posix")).resolve("Berlin"));
    Files.createSymbolicLink(database.resolve("localtime"), etc.resolve("copy"));

    assertThat(new String[] {"link", "copy", "foreign", "missing", "zoneinfo"})
        .extracting(name -> PointInTime.zone(":" + etc.resolve(name), UTC, database).getId())
        .containsExactly("Europe/Berlin", "Europe/Berlin", "UT", "UT", "UT");
    assertThat(new String[] {"posix/Berlin", ":localtime", "posix", "US/Eastern"})
        .extracting(name -> PointInTime.zone(name, UTC, database).getId())
        .containsExactly("Europe/Berlin", "Europe/Berlin", "UT", "US/Eastern");
  }

  @ParameterizedTest
  @CsvSource(
      value = {":/etc/unknown", "'CET-1CEST,M3.5.0,M10.5.0/3'", "PST", "unset"},
      nullValues = "unset")
  void aZoneWithUnknownRulesNeedsAnOffset(String variable) {
    Clock clock = BERLIN.withZone(PointInTime.zone(variable, ZoneId.of("GMT+01:00")));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PointInTime.parse("--time", "12:00", clock))
        .withMessageContaining("needs an offset");
    assertThat(PointInTime.parse("--time", "12:00Z", clock)).isEqualTo(BERLIN.instant());
  }
}
