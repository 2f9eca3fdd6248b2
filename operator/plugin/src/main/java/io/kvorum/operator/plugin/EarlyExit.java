package io.kvorum.operator.plugin;

/**
 * Runs an action once if a block is left before {@link #cancel}, by an exception or by a signal.
 */
final class EarlyExit implements AutoCloseable {
  private final Runnable action;
  private final Thread onSignal = new Thread(this::runOnce);
  private boolean done;

  EarlyExit(Runnable action) {
    this.action = action;
    Runtime.getRuntime().addShutdownHook(onSignal);
  }

  synchronized void cancel() {
    done = true;
  }

  /**
   * The lock makes either thread wait for the other, which still needs the process and its client.
   */
  private synchronized void runOnce() {
    if (!done) {
      done = true;
      action.run();
    }
  }

  @Override
  public void close() {
    runOnce();
    try {
      Runtime.getRuntime().removeShutdownHook(onSignal);
    } catch (IllegalStateException exiting) {
      // The hook is already running.
    }
  }
}
