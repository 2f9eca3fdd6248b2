package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.LostEntriesException;
import io.kvorum.raft.core.Simulation.Storage;
import io.kvorum.raft.log.SimulatedWal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Each rule beyond the Raft paper must decide something in the simulator. One that never does is
 * either untested or needless.
 */
@Tag("exhaustive")
class RuleCountTest {
  private static final System.Logger LOG = System.getLogger("io.kvorum.raft.simulator");
  private static final int ROUNDS_MIN = 30;
  private static final int ROUNDS_MAX = 1_000;

  /** The rules that are no {@link Rule}, because their effect shows outside the core. */
  private enum Effect {
    SALVAGE_WITH_STATE_COPY,
    LOST_END,
    OLDER_WAL,
    OLDER_DATA_DIRECTORY,
    ENTRY_FROM_PEER,
    SNAPSHOT_FROM_PEER,
    STOP_BY_HEARTBEAT,
    ACKNOWLEDGEMENT_COMPARED,
    STOP_BY_READ_INDEX,
    STOP_BY_HISTORY_CHECK,
    STOP_BY_OTHER_CONTENT,
    EXCLUSION,
    READMISSION
  }

  private final CountedRules rules = CountedRules.without();
  private final Map<Effect, Long> effects = new EnumMap<>(Effect.class);

  @Test
  void eachRuleDecidesAnOutcome() {
    Logger walLogger = Logger.getLogger("io.kvorum.raft.log");
    walLogger.setLevel(Level.OFF);
    long first = Long.getLong("raft.sim.first", 1);
    int rounds = 0;
    try {
      for (; rounds < ROUNDS_MIN || (rounds < ROUNDS_MAX && !idle().isEmpty()); rounds++) {
        round(first + rounds);
      }
    } finally {
      walLogger.setLevel(null);
    }
    String report = rounds + " rounds from seed " + first + ": " + rules.counts + " " + effects;
    LOG.log(System.Logger.Level.INFO, report);
    assertThat(idle()).as(report).isEmpty();
  }

  private List<Object> idle() {
    List<Object> idle = new ArrayList<>(List.of(Rule.values()));
    idle.addAll(List.of(Effect.values()));
    idle.removeAll(rules.counts.keySet());
    idle.removeAll(effects.keySet());
    return idle;
  }

  private void round(long seed) {
    long events = RestoreSimulatorTest.EVENTS_PER_SEED;
    run(new Simulation(seed, events, rules, true));
    run(new Simulation(seed, events, rules, true, Storage.WAL));
    run(new Simulation(seed, events, rules, false, Storage.WAL).withRestores());
    for (long more = 5 * seed; more < 5 * seed + 5; more++) {
      run(new Simulation(more, events, rules).withRestores());
      var rollback = new Simulation(more, SimulatorTest.EVENTS_PER_ROLLBACK, rules).withRollback();
      // Without entries and the checks of a start, the other messages must reveal the rollback.
      rollback.rollback.cutsBulk = more % 5 > 1;
      run(rollback.rollback.cutsBulk ? rollback.withoutChecksAtStart() : rollback);
    }
    for (var environment : SlowSimulation.Environment.values()) {
      new SlowSimulation(1 + seed % 300, environment, rules).run();
    }
  }

  private void run(Simulation simulation) {
    simulation.run();
    long[] repairs = simulation.damage.coverage();
    add(Effect.ENTRY_FROM_PEER, repairs[0]);
    add(Effect.SNAPSHOT_FROM_PEER, repairs[1]);
    add(Effect.SALVAGE_WITH_STATE_COPY, walEvents(simulation, SimulatedWal.Event.SALVAGE));
    add(Effect.LOST_END, walEvents(simulation, SimulatedWal.Event.LOST_END));
    add(Effect.OLDER_WAL, walEvents(simulation, SimulatedWal.Event.OLDER_WAL));
    add(
        Effect.OLDER_DATA_DIRECTORY,
        walEvents(simulation, SimulatedWal.Event.OLDER_DATA_DIRECTORY));
    add(Effect.ACKNOWLEDGEMENT_COMPARED, simulation.partialAcknowledgements);
    var rollback = simulation.rollback.events;
    add(Effect.EXCLUSION, rollback.contains(SimRollback.Event.DIVERGED_AGAIN) ? 1 : 0);
    add(Effect.READMISSION, rollback.contains(SimRollback.Event.READMITTED) ? 1 : 0);
    simulation.rollback.stops.stream().distinct().forEach(this::count);
  }

  private void count(RuntimeException stop) {
    if (stop instanceof LostEntriesException) {
      add(Effect.STOP_BY_HEARTBEAT, 1);
    } else if (isFrom(stop, ReadRounds.class, "onReadIndexResponse")) {
      add(Effect.STOP_BY_READ_INDEX, 1);
    } else if (stop.getMessage().contains("has other content")) {
      add(Effect.STOP_BY_OTHER_CONTENT, 1);
    } else if (isFrom(stop, HistoryCheck.class, "onResponse")) {
      add(Effect.STOP_BY_HISTORY_CHECK, 1);
    }
  }

  private static boolean isFrom(RuntimeException stop, Class<?> type, String method) {
    return Arrays.stream(stop.getStackTrace())
        .anyMatch(
            at -> at.getClassName().equals(type.getName()) && at.getMethodName().equals(method));
  }

  private static long walEvents(Simulation simulation, SimulatedWal.Event event) {
    return simulation.walMembers.stream()
        .flatMap(member -> member.wal.events().stream())
        .filter(event::equals)
        .count();
  }

  private void add(Effect effect, long count) {
    if (count > 0) {
      effects.merge(effect, count, Long::sum);
    }
  }
}
