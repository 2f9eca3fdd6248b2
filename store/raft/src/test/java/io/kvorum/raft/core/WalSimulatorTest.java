package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.raft.core.Simulation.Storage;
import io.kvorum.raft.log.SimulatedWal.Event;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the simulator on the real WAL. It takes the properties of {@link SimulatorTest}. */
@Tag("randomized")
class WalSimulatorTest {
  private static final System.Logger LOG = System.getLogger("io.kvorum.raft.simulator");
  private static final long EVENTS_PER_SEED = 10_000;
  private static final long EVENTS = Boolean.getBoolean("kvorum.quick") ? 200_000 : 3_000_000;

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
  void crashesLoseNothingAndAreNeverTakenForDamage() {
    simulate(
        false, Event.KILL, Event.POWER_CUT, Event.INTERRUPTED_WRITE, Event.INTERRUPTED_OPENING);
  }

  @Test
  void damagedFilesAreSalvagedAndNeverRefused() {
    simulate(true, EnumSet.range(Event.KILL, Event.FINISHED_REPAIR).toArray(Event[]::new));
  }

  @Test
  void aSeedGivesTheSameRun() {
    Simulation first = run(7, true, Storage.WAL);
    Simulation second = run(7, true, Storage.WAL);
    assertThat(events(second)).contains(Event.POWER_CUT).isEqualTo(events(first));
    assertThat(second.checker.coverage()).isEqualTo(first.checker.coverage());
    assertThat(second.now()).isEqualTo(first.now());
  }

  @Test
  void aDiskThatLosesAVoteIsCaughtWithADoubleVote() {
    var seed = LongStream.rangeClosed(1, 500).filter(WalSimulatorTest::votesTwice).findFirst();
    assertThat(seed).as("a seed that finds the double vote").isPresent();
    run(seed.getAsLong(), false, Storage.WAL);
  }

  private static boolean votesTwice(long seed) {
    Throwable found = catchThrowable(() -> run(seed, false, Storage.WAL_WITH_UNSYNCED_VOTES));
    return found != null && found.getMessage().contains("double vote");
  }

  private static void simulate(boolean damages, Event... expected) {
    Long only = Long.getLong("raft.sim.seed");
    if (only != null) {
      run(only, damages, Storage.WAL);
      return;
    }
    long first = Long.getLong("raft.sim.first", 1);
    long seeds = Long.getLong("raft.sim.events", EVENTS) / EVENTS_PER_SEED;
    Map<Event, Integer> counts = new EnumMap<>(Event.class);
    for (long seed = first; seed < first + seeds; seed++) {
      events(run(seed, damages, Storage.WAL)).forEach(e -> counts.merge(e, 1, Integer::sum));
    }
    LOG.log(System.Logger.Level.INFO, seeds + " seeds from " + first + ": " + counts);
    assertThat(counts).containsKeys(expected);
  }

  private static Simulation run(long seed, boolean damages, Storage storage) {
    try {
      Simulation simulation = new Simulation(seed, EVENTS_PER_SEED, Rules.RAFT, damages, storage);
      simulation.run();
      return simulation;
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("-Draft.sim.seed=" + seed + ": " + e.getMessage(), e);
    }
  }

  private static List<Event> events(Simulation simulation) {
    return simulation.walMembers.stream().flatMap(m -> m.wal.events().stream()).toList();
  }
}
