package io.kvorum.server.runtime.directory;

import io.kvorum.files.WriteGuard;
import io.kvorum.raft.DivergedLogException;
import java.io.UncheckedIOException;
import java.util.Locale;

/**
 * What a failure proves about a member's data. The operator decides by it whether a volume may be
 * deleted. It is the last field of a record, because the kubelet keeps only the end of a log.
 */
public enum DataState {
  /** The data is damaged beyond repair, or absent. */
  DAMAGED,
  /** The files may be intact, but contradict each other, are foreign or cannot be used. */
  REFUSED,
  /** The member has committed entries that its cluster lacks. */
  DIVERGED,
  UNKNOWN;

  public static final String FIELD = "data-state";

  public static DataState of(Throwable failure) {
    return switch (failure) {
      case StartException start -> start.dataState();
      case DataDirectory.RefusedException refused -> refused.state;
      case WriteGuard.ReplacedException _ -> REFUSED;
      case DivergedLogException _ -> DIVERGED;
      case UncheckedIOException unchecked -> of(unchecked.getCause());
      default -> UNKNOWN;
    };
  }

  public String value() {
    return name().toLowerCase(Locale.ROOT);
  }
}
