package io.kvorum.server.backup.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.kvorum.files.WriteGuard;
import io.kvorum.raft.log.LogHolds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChainMarksTest {
  @TempDir Path temp;

  private long now = 1_000_000;

  private ChainMarks marks() {
    return assertDoesNotThrow(() -> new ChainMarks(temp.resolve("chains"), WriteGuard.NONE, new LogHolds(), () -> now, Runnable::run));
  }

  private void assertKept(String... lines) throws IOException {
    assertThat(Files.readAllLines(temp.resolve("chains"))).containsExactly(lines);
  }

  @Test
  void of_five_chains_the_one_that_was_heard_of_longest_ago_goes() throws IOException {
    ChainMarks marks = marks();
    for (int i = 1; i <= 4; i++) {
      now += 10;
      marks.set("chain-" + i, i * 100);
    }
    now += 10;
    marks.set("chain-1", 110);
    now += 10;
    marks.set("chain-5", 500);
    assertKept("chain-5 500 1000060", "chain-1 110 1000050", "chain-4 400 1000040", "chain-3 300 1000030");
  }

  @Test
  void what_is_noted_outlives_a_restart_until_nothing_was_heard_for_long() throws IOException {
    marks().set("old", 1);
    now += ChainMarks.SILENCE_MILLIS;
    marks().set("young", 2);
    assertKept("young 2 " + now, "old 1 1000000");
    now += 1;
    marks().set("new", 3);
    assertKept("new 3 " + now, "young 2 " + (now - 1));
  }

  @Test
  void a_clock_that_is_set_back_does_not_age_a_chain_nor_keep_it_for_years() throws IOException {
    long right = 1000 * ChainMarks.SILENCE_MILLIS;
    now = right;
    ChainMarks marks = marks();
    marks.set("chain", 1);
    now -= ChainMarks.SILENCE_MILLIS;
    marks.set("chain", 2);
    now = right + ChainMarks.SILENCE_MILLIS;
    marks.set("other", 3);
    assertKept("other 3 " + now, "chain 2 " + right);

    now = 1;
    marks.set("chain", 4);
    assertThat(Files.readAllLines(temp.resolve("chains"))).contains("chain 4 " + (now + ChainMarks.SILENCE_MILLIS));
  }

  @Test
  void a_damaged_file_counts_as_empty_and_strange_names_do_not_count() throws IOException {
    Files.writeString(temp.resolve("chains"), "half a li");
    ChainMarks marks = marks();
    marks.set("two words", 4);
    marks.set("good", 5);
    assertKept("good 5 1000000");
  }

  @Test
  void a_place_has_one_name() {
    assertThat(ChainMarks.nameOf("s3://b/p")).isEqualTo(ChainMarks.nameOf("s3://b/p")).isNotEqualTo(ChainMarks.nameOf("s3://b/q"));
    assertThat(ChainMarks.isName(ChainMarks.nameOf("s3://b/p"))).isTrue();
  }
}
