package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.raft.core.SimRestores.Bug;
import io.kvorum.raft.core.SimRestores.Result;
import io.kvorum.raft.core.Simulation.Storage;
import java.util.EnumMap;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the simulator with {@link SimRestores}. It takes the properties of {@link SimulatorTest}.
 */
@Tag("randomized")
class RestoreSimulatorTest {
  static final long EVENTS_PER_SEED = 6_000;
  private static final System.Logger LOG = System.getLogger("io.kvorum.raft.simulator");
  private static final boolean QUICK = Boolean.getBoolean("kvorum.quick");
  private static final int PLANTED_SEEDS_MAX = 2_000;

  private final Logger walLogger = Logger.getLogger("io.kvorum.raft.log");

  @BeforeEach
  void hideWarningsAboutTornWrites() {
    walLogger.setLevel(Level.OFF);
  }

  @AfterEach
  void showWarnings() {
    walLogger.setLevel(null);
  }

  @Test
  void noLeaderLacksAnEntryThatAVoterHasOrKnows() {
    simulate(Storage.MEMORY, QUICK ? 1_000_000 : 12_000_000);
  }

  @Test
  void theRealWalNoticesEachRestoreAndRemembersItsCommits() {
    simulate(Storage.WAL, QUICK ? 500_000 : 3_000_000);
  }

  @ParameterizedTest
  @CsvSource({
    "CONDITIONAL_VOTE, leader completeness",
    "UNANIMITY, liveness",
    "UNANIMITY_DURING_CHANGE, liveness",
    "LEARNERS_AGREE, leader completeness"
  })
  void aMissingRuleIsCaught(Rule rule, String violation) {
    requireViolation(CountedRules.without(rule), Bug.NONE, violation);
  }

  @ParameterizedTest
  @CsvSource({
    "TRUSTS_THE_NEWER_DIRECTORY, acknowledgement",
    "FORGETS_THE_COMMIT_INDEX, known commit"
  })
  void aStartThatForgetsTheRestoreIsCaught(Bug bug, String violation) {
    requireViolation(Rules.RAFT, bug, violation);
  }

  private static void requireViolation(Rules rules, Bug bug, String wanted) {
    for (long seed = 1; seed <= PLANTED_SEEDS_MAX; seed++) {
      Simulation simulation = new Simulation(seed, EVENTS_PER_SEED, rules).withRestores();
      simulation.restores.bug = bug;
      try {
        simulation.run();
      } catch (Checker.Violation | IllegalStateException found) {
        if (found.getMessage().startsWith(wanted)) {
          LOG.log(System.Logger.Level.INFO, "seed " + seed + " finds the planted bug");
          return;
        }
      }
    }
    fail("no seed up to " + PLANTED_SEEDS_MAX + " violates " + wanted);
  }

  private static void simulate(Storage storage, long events) {
    Long only = Long.getLong("raft.sim.seed");
    long first = only == null ? Long.getLong("raft.sim.first", 1) : only;
    long seeds = only == null ? Long.getLong("raft.sim.events", events) / EVENTS_PER_SEED : 1;
    CountedRules rules = CountedRules.without();
    Map<Result, Integer> results = new EnumMap<>(Result.class);
    for (long seed = first; seed < first + seeds; seed++) {
      var simulation = new Simulation(seed, EVENTS_PER_SEED, rules, false, storage).withRestores();
      try {
        simulation.run();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("-Draft.sim.seed=" + seed + ": " + e.getMessage(), e);
      }
      results.merge(simulation.restores.result, 1, Integer::sum);
    }
    String report = seeds + " seeds from " + first + ": " + results + ", " + rules.counts;
    LOG.log(System.Logger.Level.INFO, report);
    if (only == null) {
      assertThat(rules.counts).as(report).containsKey(Rule.UNANIMITY);
    }
  }
}
