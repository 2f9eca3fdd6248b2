package io.kvorum.raft.node;

import io.kvorum.raft.Stall.Operation;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Tracks which timed operation one thread is running. Any thread may sample it. It reads no clock.
 */
final class OperationTracker {
  /** One run of an operation. The number distinguishes it from the thread's other runs. */
  record Run(Operation operation, long number) {}

  private final AtomicReference<Run> current = new AtomicReference<>();
  private long count;

  void begin(Operation operation) {
    current.setRelease(new Run(operation, ++count));
  }

  void end() {
    current.setRelease(null);
  }

  /** Null while the thread runs no timed operation. */
  Run sample() {
    return current.get();
  }
}
