package io.kvorum.operator.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UndoArgumentsTest {
  private static UndoArguments typed(String words) {
    Clock clock = Clock.fixed(Instant.parse("2026-01-02T12:00:00Z"), ZoneOffset.ofHours(1));
    return UndoArguments.of(List.of(("bin/kvorum undo " + words).split(" ")), clock);
  }

  @ParameterizedTest
  @CsvSource({
    "a --from-backup, ''",
    "a --from-backup --apply, ''",
    "--from-backup monday a, monday",
    "a --from-backup=pvc://backups/db, pvc://backups/db",
    "a --from-backup s3://safe/db,",
    "a --from-backup ./monday,",
    "-- --from-backup,",
  })
  void bucketUrlsAndDirectoriesAreNotForAJob(String words, String source) {
    assertThat(typed(words).source().orElse(null)).isEqualTo(source);
  }

  @ParameterizedTest
  @CsvSource({
    "a --plan=/scratch/p --rev=5, a --rev=5",
    "a --plan=/scratch/p --apply, a --plan=/scratch/p --apply",
  })
  void aNewPreviewIgnoresThePlanOfAnEarlierJob(String words, String passed) {
    assertThat(String.join(" ", typed(words).inJob(List.of()))).isEqualTo("kvorum undo " + passed);
  }

  @ParameterizedTest
  @CsvSource({
    "a --time 20m --from-backup monday, a --time=2026-01-02T11:40:00Z --added",
    "--time=11:07 -- --time=1h, --time=2026-01-02T10:07:00Z --added -- --time=1h",
  })
  void theJobGetsTheInstantThatTheUserMeant(String words, String passed) {
    assertThat(String.join(" ", typed(words).inJob(List.of("--added"))))
        .isEqualTo("kvorum undo " + passed);
  }
}
