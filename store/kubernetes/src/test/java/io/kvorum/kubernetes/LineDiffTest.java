package io.kvorum.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LineDiffTest {
  @Test
  void theDeltasTurnTheOldLinesIntoTheNewOnesAndNeverTouch() throws Exception {
    long seed = Long.getLong("seed", 1);
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    for (int i = 0; i < 5_000; i++) {
      List<Integer> old = random.ints(random.nextInt(12), 0, 4).boxed().toList();
      List<Integer> now = random.ints(random.nextInt(12), 0, 4).boxed().toList();
      var patch = LineDiff.of(old, now);
      assertThat(patch.applyTo(old)).isEqualTo(now);
      int end = -1;
      for (var delta : patch.getDeltas()) {
        assertThat(delta.getSource().getPosition()).isGreaterThan(end);
        end = delta.getSource().getPosition() + delta.getSource().size();
      }
    }
  }

  @Test
  void aLongChangeIsOneReplacementWithoutTheCommonEnds() {
    List<Integer> old = IntStream.range(0, 200_001).boxed().toList();
    List<Integer> now = old.stream().map(line -> line % 2 == 0 ? line : -line).toList();
    assertThat(LineDiff.of(old, now).getDeltas())
        .singleElement()
        .satisfies(delta -> assertThat(delta.getSource().size()).isEqualTo(199_999));
  }
}
