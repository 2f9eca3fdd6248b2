package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link MistakeHistory} describes what each history checks. */
@Tag("randomized")
class MistakeHistoriesTest {
  private static final List<PlannedWork> WORK = List.of(PlannedWork.values());
  private static final List<Mistake> MISTAKES = List.of(Mistake.values());

  /** So many consecutive seeds combine each kind of work with each kind of mistake. */
  private static final int COMBINATIONS = WORK.size() * MISTAKES.size();

  private static final int HISTORIES =
      Integer.getInteger(
          "kvorum.histories", Boolean.getBoolean("kvorum.quick") ? WORK.size() : COMBINATIONS);
  private static final long FIRST = Long.getLong("kvorum.seed", 1);

  private final Map<PlannedWork, Integer> steps = new EnumMap<>(PlannedWork.class);

  @Test
  void oneMistakeCostsNeitherTheQuorumNorData() {
    assertThat(failures(false)).isEmpty();
  }

  @Test
  void twoMistakesCostNoDataAndTheQuorumReturns() {
    assertThat(failures(true)).isEmpty();
  }

  /** With these seeds, the member stops being a voter between the deletion and the reconcile. */
  @ParameterizedTest
  @CsvSource({"QUORUM_RECOVERY, 159380915", "RESTORE_IN_PLACE, 98"})
  void statusNeedNotNameThePvcOfFormerVoter(PlannedWork work, long seed) {
    MistakeHistory run = new MistakeHistory(seed, work, List.of(Mistake.DELETED_PVC));
    run.begin();
    run.err(stepsWithoutMistake(work));
    assertThat(run.votersWithDeletedPvc).isEmpty();
  }

  private List<String> failures(boolean two) {
    List<String> failures = new ArrayList<>();
    for (long seed = FIRST; seed < FIRST + HISTORIES; seed++) {
      PlannedWork work = WORK.get(Math.floorMod(seed, WORK.size()));
      List<Mistake> mistakes = new ArrayList<>();
      mistakes.add(
          MISTAKES.get(Math.floorMod(seed / WORK.size() + WORK.indexOf(work), MISTAKES.size())));
      if (two) {
        mistakes.add(MISTAKES.get(new SplittableRandom(seed).nextInt(MISTAKES.size())));
      }
      MistakeHistory run = new MistakeHistory(seed, work, mistakes);
      try {
        run.begin();
        run.err(steps.computeIfAbsent(work, MistakeHistoriesTest::stepsWithoutMistake));
      } catch (RuntimeException | AssertionError e) {
        failures.add(
            "%nseed %d, %s with %s: %s%n%s"
                .formatted(
                    seed,
                    work,
                    mistakes,
                    e,
                    run.history.tail(Integer.getInteger("kvorum.tail", 40))));
      }
    }
    return failures;
  }

  private static int stepsWithoutMistake(PlannedWork work) {
    MistakeHistory run = new MistakeHistory(0, work, List.of());
    run.begin();
    return run.finish();
  }
}
