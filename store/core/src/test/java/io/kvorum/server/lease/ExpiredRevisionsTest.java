package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ExpiredRevisionsTest {
  private final ExpiredRevisions expiries = new ExpiredRevisions();

  private List<String> between(long first, long last) {
    return expiries.between(first, last).stream()
        .map(range -> range.getFirst() + "-" + range.getLast())
        .toList();
  }

  @Test
  void adjacentRevisionsFormRangesThatAreCutToTheQuestion() {
    LongStream.of(3, 4, 5, 7, 10, 11).forEach(expiries::add);
    assertThat(between(0, 100)).containsExactly("3-5", "7-7", "10-11");
    assertThat(between(4, 10)).containsExactly("4-5", "7-7", "10-10");
    assertThat(between(8, 9)).isEmpty();
    assertThat(between(5, 4)).isEmpty();
  }

  @Test
  void theOldestRangesAreForgotten() {
    LongStream.rangeClosed(1, ExpiredRevisions.RANGES_MAX + 1).forEach(n -> expiries.add(2 * n));
    assertThat(between(0, Long.MAX_VALUE)).hasSize(ExpiredRevisions.RANGES_MAX).startsWith("4-4");
  }
}
