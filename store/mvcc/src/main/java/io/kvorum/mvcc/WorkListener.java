package io.kvorum.mvcc;

/** Receives the progress of long work, on the thread that does the work. */
public interface WorkListener {
  WorkListener NONE = (step, bytes) -> {};

  /** A step begins. The total is 0 if it is unknown. */
  default void begin(WorkStep step, long totalBytes) {}

  /** A step has processed this many more bytes. */
  void advance(WorkStep step, long bytes);
}
