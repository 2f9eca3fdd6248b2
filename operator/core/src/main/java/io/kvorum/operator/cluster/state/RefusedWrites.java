package io.kvorum.operator.cluster.state;

import java.util.Arrays;

/** The reasons of the conditions Ready and Degraded while a cluster refuses writes. */
public final class RefusedWrites {
  /** The reason while a CORRUPT alarm is raised. */
  public static final String CORRUPT = "CorruptAlarm";

  /** The reason while keys and leases fill their share of a member's heap. */
  public static final String MEMORY = "MemoryQuotaExceeded";

  private RefusedWrites() {}

  /** Whether this reason of the condition Ready says that writes are refused. */
  public static boolean isReason(String reason) {
    return reason.equals(CORRUPT)
        || reason.equals(MEMORY)
        || Arrays.stream(StorageState.values())
            .anyMatch(state -> state.refusesWrites() && state.reason().equals(reason));
  }
}
