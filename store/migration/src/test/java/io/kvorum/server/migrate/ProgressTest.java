package io.kvorum.server.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProgressTest {
  private final ByteArrayOutputStream told = new ByteArrayOutputStream();
  private final PrintStream out = new PrintStream(told, true, UTF_8);
  private final AtomicLong now = new AtomicLong();

  /** Returns the progress lines for work that processes one megabyte per step. */
  private List<String> lines(Progress progress, int steps, long stepSeconds) {
    for (int i = 0; i < steps; i++) {
      now.addAndGet(TimeUnit.SECONDS.toNanos(stepSeconds));
      progress.advance(1_000_000);
    }
    progress.end();
    return told.toString(UTF_8).lines().toList();
  }

  @Test
  void a_line_every_two_seconds_tells_bytes_rate_and_time_left() {
    assertThat(lines(new Progress(out, "segments", 5_000_000, now::get), 5, 1))
        .containsExactly(
            "segments: 2.0 MB of 5.0 MB, 1.0 MB/s, 3 s left",
            "segments: 4.0 MB of 5.0 MB, 1.0 MB/s, 1 s left",
            "segments: 5.0 MB in 5.0 s");
  }

  @Test
  void an_estimated_total_gives_a_time_left_and_a_long_one_is_in_minutes() {
    Progress progress = new Progress(out, "log", 0, now::get);
    progress.expect(601_000_000);
    assertThat(lines(progress, 1, 2))
        .startsWith("log: 1.0 MB of 601.0 MB, 500.0 kB/s, 20 min left");
  }

  @Test
  void unattended_work_of_unknown_size_has_a_line_within_ten_seconds() {
    assertThat(lines(Progress.unattended(out, "log", 0, now::get), 1, 10))
        .containsExactly("log: 1.0 MB, 100.0 kB/s", "log: 1.0 MB in 10.0 s");
  }

  @Test
  void a_line_of_json_has_the_amount_in_a_field_of_its_own() {
    assertThat(lines(new Progress(out, "log", 0, now::get, 1, true), 1, 10))
        .startsWith(
            "{\"progress\":{\"amount\":\"log: 1.0 MB\",\"text\":\"log: 1.0 MB, 100.0 kB/s\"}}");
  }
}
