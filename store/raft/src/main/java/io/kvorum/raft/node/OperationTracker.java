package io.kvorum.raft.node;

import io.kvorum.raft.Stall.Operation;
import java.util.concurrent.atomic.AtomicReference;

/** The timed operation that one thread is running. Any thread may sample it; no clock is read. */
final class OperationTracker {
  /** One run of an operation; the number tells it from the thread's other runs. */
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
