package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.kvorum.operator.api.CurrentAction.Cause;
import io.kvorum.operator.api.CurrentAction.Type;
import java.util.Arrays;

/**
 * Reads statuses written by operators that had no {@code cause} field and kept such facts in the
 * text of a reason or message. The translation runs whenever a status is read, so that a procedure
 * continues after an upgrade. The texts here are those of the old statuses, and must not follow
 * changes of today's wording.
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record LegacyStatus(Cause cause, boolean keepVolume, String successor, long revision) {
  private static final String VOLUME_KEPT_SUFFIX = ", volume kept";
  private static final String SUCCESSOR_PREFIX = "to ";
  private static final String REGROWING_MARKER = " and grows again; ";

  /** Derives the structured fields from the reason of an action that has no cause. */
  static LegacyStatus of(Type type, String operation, String reason, long term) {
    Cause requested = operation.isEmpty() ? Cause.SPECIFICATION : Cause.OPERATION;
    return switch (type) {
      case REMOVE_MEMBER, RESTART_MEMBER -> {
        Cause cause = operation.isEmpty() ? cause(reason) : requested;
        yield new LegacyStatus(cause, reason.endsWith(VOLUME_KEPT_SUFFIX), "", 0);
      }
      case TRANSFER_LEADER -> {
        String successor =
            reason.startsWith(SUCCESSOR_PREFIX) ? reason.substring(SUCCESSOR_PREFIX.length()) : "";
        yield new LegacyStatus(requested, false, successor, 0);
      }
      case COMPACT -> {
        String last = reason.substring(reason.lastIndexOf(' ') + 1);
        yield new LegacyStatus(requested, false, "", number(last));
      }
      case RESTORE_IN_PLACE -> new LegacyStatus(requested, false, "", term);
      default -> new LegacyStatus(requested, false, "", 0);
    };
  }

  private static Cause cause(String reason) {
    return Arrays.stream(Cause.values())
        .filter(cause -> Api.word(cause).equals(reason))
        .findFirst()
        .orElse(Cause.SPECIFICATION);
  }

  private static long number(String word) {
    return word.matches("[0-9]{1,18}") ? Long.parseLong(word) : 0;
  }

  /**
   * Returns the result that an operation's message reports while the cluster scales up again, or
   * the empty string for any other message.
   */
  static String reached(String message) {
    int end = message.indexOf(REGROWING_MARKER);
    return end < 0 ? "" : message.substring(0, end);
  }
}
