package io.kvorum.server.agent.dns;

import io.kvorum.server.agent.saved.Position;
import io.kvorum.server.agent.saved.SavedState;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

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
    Optional<Position> position =
        state.load(
            ENTRY_BYTES_MAX,
            (key, value) -> {
              keptFor.remove(key.toStringUtf8());
              Optional<KeptEntry> kept = KeptEntry.parse(value);
              if (kept.isEmpty()) {
                table.put(key, value);
                return;
              }
              Duration left = Duration.between(now, kept.get().until());
              left = left.compareTo(keepExpired) < 0 ? left : keepExpired;
              if (left.isPositive() && table.put(key, kept.get().entry())) {
                keptFor.put(key.toStringUtf8(), left);
              }
            });
    return position.map(found -> new RestoredServices(table, found, keptFor));
  }
}
