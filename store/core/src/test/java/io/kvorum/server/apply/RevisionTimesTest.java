package io.kvorum.server.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RevisionTimesTest {
  private final RevisionTimes times = new RevisionTimes();
  private int revision;

  private void writeAt(long... seconds) {
    for (long second : seconds) {
      times.applied(++revision, second * 1_000);
    }
  }

  private long[] seconds() {
    return LongStream.rangeClosed(1, revision).map(times::secondOf).toArray();
  }

  private long[] revisionsBefore(long... seconds) {
    return LongStream.of(seconds).map(times::revisionBefore).toArray();
  }

  @Test
  void translatesInBothDirections() {
    writeAt(10, 10, 11, 50);
    assertThat(seconds()).containsExactly(10, 10, 11, 50);
    assertThat(revisionsBefore(-1, 10, 11, 12, 50, 51)).containsExactly(0, 0, 2, 3, 3, 4);
    assertThat(LongStream.of(-1, 0, 5).map(times::secondOf)).containsOnly(0L);
  }

  @Test
  void aSnapshotLeavesAGapThatAnyEntryEnds() {
    writeAt(10, 20);
    revision = 4;
    times.moveTo(revision);
    assertThat(revisionsBefore(20, 99)).containsExactly(1, 0);
    times.applied(revision, 40_000);
    writeAt(60, 0, 70);
    assertThat(seconds()).containsExactly(10, 20, 0, 0, 60, 0, 70);
    assertThat(revisionsBefore(21, 40, 41, 60, 65)).containsExactly(0, 0, 4, 4, 0);
  }

  @Test
  void thePeriodThatAClockRepeatsIsUnknown() {
    writeAt(10, 9, 20, 30, 40, 25, 39, 45);
    assertThat(seconds()).containsExactly(10, 10, 20, 0, 0, 0, 0, 45);
    assertThat(revisionsBefore(20, 21, 35, 45, 46)).containsExactly(2, 0, 0, 0, 8);
  }

  @Test
  void aClockThatWasFarAheadCostsAnHour() {
    writeAt(10, 99_000_000, 20, 3_619, 3_620);
    assertThat(seconds()).containsExactly(10, 0, 0, 0, 3_620);
  }

  @Test
  void aFullIndexThinsTheOldestTimes() {
    int end = 40 * 86_400;
    LongStream.rangeClosed(1, end).forEach(this::writeAt);
    assertThat(times.takeUnsaved(revision).size()).isLessThanOrEqualTo(RevisionTimes.SPANS_MAX);
    for (long second = 10_000; second < end; second += 97) {
      long error = end - second < 98_000 ? 0 : (end - second) / 1_000;
      assertThat(times.secondOf(second)).isBetween(second, second + error);
      assertThat(times.roundDown(second)).isBetween(second - error, second);
      assertThat(times.revisionBefore(second)).isEqualTo(times.roundDown(second) - 1);
    }
  }

  @Test
  void thinningGivesNoTimeToAnUnknownRevision() {
    LongStream.rangeClosed(1, 400_000).forEach(second -> writeAt(second % 5_000 == 0 ? 0 : second));
    for (long unknown = 5_000; unknown <= revision; unknown += 5_000) {
      assertThat(times.secondOf(unknown)).isZero();
      assertThat(times.secondOf(unknown - 1_000)).isPositive();
    }
  }

  @Test
  void noAnswerContradictsTheLogAfterReplaysAndClockSteps() {
    long first = Long.getLong("kvorum.seed", 1);
    for (long seed = first; seed < first + Long.getLong("kvorum.tries", 200); seed++) {
      Random random = new Random(seed);
      long[] log = new long[60];
      long clock = 1_000;
      revision = 0;
      times.reset(0);
      while (revision < log.length) {
        clock += random.nextInt(12) == 0 ? -5 * random.nextInt(6) : 5 * random.nextInt(3);
        log[revision] = clock;
        writeAt(clock);
        if (random.nextInt(8) == 0) {
          int end = revision;
          revision = random.nextInt(end + 1);
          times.moveTo(revision);
          while (revision < end) {
            writeAt(log[revision]);
          }
        }
      }
      for (int i = 0; i < log.length; i++) {
        assertThat(times.secondOf(i + 1)).as("seed %d", seed).isIn(0L, log[i]);
        long second = log[i];
        long found = times.revisionBefore(second);
        boolean divides =
            LongStream.of(log).limit(found).allMatch(time -> time < second)
                && LongStream.of(log).skip(found).allMatch(time -> time >= second);
        assertThat(found == 0 || divides).as("seed %d", seed).isTrue();
      }
    }
  }
}
