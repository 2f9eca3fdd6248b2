package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Millions of events under faults. {@code -Draft.sim.seed=N} runs one seed again, {@code -Draft.sim.events=N} more events than usual,
 * {@code -Draft.sim.first=N} from another seed on.
 */
@Tag("randomized")
class SimulatorTest {
  private static final System.Logger LOG = System.getLogger("io.kvorum.raft.simulator");
  private static final long EVENTS_PER_SEED = 20_000;
  static final long EVENTS_PER_ROLLBACK = 8_000;
  static final int ROLLBACK_SEEDS_MIN = 300;
  private static final long EVENTS = Boolean.getBoolean("kvorum.quick") ? 500_000 : 20_000_000;

  @Test
  void nothingThatMustHoldIsEverBroken() {
    simulate(false, EVENTS);
  }

  @Test
  void damagedLogsAreRepairedAndBreakNothing() {
    long[] repairs = simulate(true, EVENTS / 2);
    if (Long.getLong("raft.sim.seed") == null) {
      assertThat(repairs).as("responses with entries, snapshots for repairs, lost log ends").doesNotContain(0);
    }
  }

  /** The events that begin with UNDETECTABLE name the rollbacks that no file or message of Raft reveals. */
  @Test
  void afterARollbackNoMemberClaimsWhatItDoesNotHave() {
    Long only = Long.getLong("raft.sim.seed");
    long first = only == null ? Long.getLong("raft.sim.first", 1) : only;
    long seeds = only == null ? Long.getLong("raft.sim.events", Math.max(EVENTS / 2, ROLLBACK_SEEDS_MIN * EVENTS_PER_ROLLBACK)) / EVENTS_PER_ROLLBACK : 1;
    Map<SimRollback.Event, Integer> counts = new EnumMap<>(SimRollback.Event.class);
    Set<SimRollback.Event> expected = only == null ? EnumSet.range(SimRollback.Event.DIVERGED, SimRollback.Event.UNDETECTABLE_REUSED_TERM) : Set.of();
    // An undo that a diverged member can prove is rare, so a short run goes on until it has met each common event.
    for (long seed = first; seed < first + seeds || (!counts.keySet().containsAll(expected) && seed < first + 20 * seeds); seed++) {
      Simulation simulation = new Simulation(seed, EVENTS_PER_ROLLBACK, Rules.RAFT).withRollback();
      try {
        simulation.run();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("-Draft.sim.seed=" + seed + ": " + e.getMessage(), e);
      }
      simulation.rollback.events.forEach(event -> counts.merge(event, 1, Integer::sum));
    }
    LOG.log(System.Logger.Level.INFO, seeds + " rollbacks from seed " + first + ": " + counts);
    assertThat(counts.keySet()).containsAll(expected);
  }

  private static long[] simulate(boolean damages, long defaultEvents) {
    long[] repairs = new long[3];
    Long only = Long.getLong("raft.sim.seed");
    long wanted = only == null ? Long.getLong("raft.sim.events", defaultEvents) : 1;
    long seed = only == null ? Long.getLong("raft.sim.first", 1) : only;
    long events = 0;
    long reads = 0;
    long longestHeal = 0;
    long[] coverage = new long[4];
    long begin = System.nanoTime();
    // A lost end of a log is rare, so a short run goes on until it has met each kind of repair.
    long limit = damages && only == null ? 20 * wanted : wanted;
    for (; events < wanted || (events < limit && Arrays.stream(repairs).anyMatch(count -> count == 0)); seed++) {
      Simulation simulation = new Simulation(seed, EVENTS_PER_SEED, Rules.RAFT, damages);
      try {
        simulation.run();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed + " after " + simulation.events() + " events (-Draft.sim.seed=" + seed + "): " + e.getMessage(), e);
      }
      events += simulation.events();
      reads += simulation.reads();
      long[] run = simulation.checker.coverage();
      Arrays.setAll(coverage, i -> coverage[i] + run[i]);
      long[] repaired = simulation.damage.coverage();
      Arrays.setAll(repairs, i -> repairs[i] + repaired[i]);
      longestHeal = Math.max(longestHeal, simulation.healTicks);
    }
    long millis = (System.nanoTime() - begin) / 1_000_000;
    String passed = coverage[0] + " leaders, " + coverage[1] + " commits, " + coverage[2] + " membership changes, " + coverage[3] + " snapshots";
    String report = events + " events, " + passed + ", " + reads + " reads in " + millis + " ms, longest recovery " + longestHeal + " ticks";
    LOG.log(System.Logger.Level.INFO, report + ", repairs " + Arrays.toString(repairs));
    assertThat(reads).as(report).isPositive();
    return repairs;
  }
}
