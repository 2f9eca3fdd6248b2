package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class InstanceBudgetTest {
  private static final long BYTES = 1_000_000;

  @Test
  void neighboursWithAnyNamesNeverEvictThoseWhoTakeLessThanTheirShare() {
    long seed = Long.getLong("kvorum.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 20; round++) {
      InstanceBudget budget = new InstanceBudget(BYTES);
      Map<String, Long> held = new HashMap<>();
      // With two neighbours, the others are safe below a third.
      List<String> neighbours = round % 2 == 0 ? List.of("s/b") : List.of("s/a-", "s/c/");
      long share = BYTES / (neighbours.size() + 1);
      for (int step = 0; step < 3_000; step++) {
        boolean modest = random.nextInt(4) == 0;
        String key =
            modest
                ? List.of("s/a/", "s/c-/", "s/\0/", "s/a").get(random.nextInt(4))
                    + random.nextInt(10)
                : neighbours.get(random.nextInt(neighbours.size())) + name(random);
        if (random.nextInt(5) == 0) {
          budget.remove(key);
          held.remove(key);
        } else {
          held.put(key, modest ? share / 40 - 1 : 10 + random.nextLong(30_000));
          for (String evicted : budget.put(key, held.get(key))) {
            assertThat(held.remove(evicted)).as("seed %d", seed).isNotNull();
            assertThat(neighbours).as("seed %d", seed).anyMatch(evicted::startsWith);
          }
        }
        assertThat(budget.usedBytes())
            .as("seed %d", seed)
            .isEqualTo(held.values().stream().mapToLong(Long::longValue).sum())
            .isLessThanOrEqualTo(BYTES);
      }
    }
  }

  private static String name(Random random) {
    StringBuilder name = new StringBuilder();
    for (int i = random.nextInt(6); i > 0; i--) {
      name.append("ab/\0\uffff".charAt(random.nextInt(5)));
    }
    return name.toString();
  }

  @Test
  void exactlyTheMaximumOfSmallInstancesFits() {
    InstanceBudget budget = new InstanceBudget(64 << 20);
    assertThat(
            IntStream.range(0, InstanceBudget.INSTANCES_MAX + 7)
                .map(i -> budget.put("s/a/" + i, 1).size())
                .sum())
        .isEqualTo(7);
  }
}
