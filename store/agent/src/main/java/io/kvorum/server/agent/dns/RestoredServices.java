package io.kvorum.server.agent.dns;

import io.kvorum.client.EntryLimits;
import io.kvorum.client.InstanceBudget;
import io.kvorum.server.agent.saved.Position;
import io.kvorum.server.agent.saved.SavedState;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What {@link SavedServices} has saved in the agent's previous run.
 *
 * @param keptFor for each expired instance in the table, how much longer it may be served
 */
record RestoredServices(ServiceMap table, Position position, Map<String, Duration> keptFor) {
  private static final int ENTRY_BYTES_MAX = 4 << 20;

  /**
   * Reads the saved state into an empty table, or returns nothing if there is no usable one.
   *
   * @param keepExpired the longest time for which this run keeps an expired instance
   */
  static Optional<RestoredServices> load(SavedState state, ServiceMap table, Duration keepExpired) {
    Instant now = state.now();
    Map<String, Duration> keptFor = new HashMap<>();
    // The file has every change, also of entries for which the previous run had no room.
    InstanceBudget budget = new InstanceBudget(ServiceMap.budgetBytes());
    Consumer<String> drop =
        key -> {
          budget.remove(key);
          table.delete(key);
          keptFor.remove(key);
        };
    Optional<Position> position =
        state.load(
            ENTRY_BYTES_MAX,
            (keyBytes, value) -> {
              String key = keyBytes.toStringUtf8();
              drop.accept(key);
              Optional<KeptEntry> kept = KeptEntry.parse(value);
              Optional<Duration> left =
                  kept.map(entry -> Duration.between(now, entry.until()))
                      .map(time -> time.compareTo(keepExpired) < 0 ? time : keepExpired);
              if (keyBytes.size() > EntryLimits.KEY_BYTES_MAX
                  || !left.map(Duration::isPositive).orElse(true)) {
                return;
              }
              table
                  .parse(key, kept.map(KeptEntry::entry).orElse(value))
                  .ifPresent(instance -> {
                    table.put(key, instance);
                    left.ifPresent(time -> keptFor.put(key, time));
                    budget.put(key, ServiceMap.heapBytes(key, instance)).forEach(drop);
                  });
            });
    return position.map(found -> new RestoredServices(table, found, keptFor));
  }
}
