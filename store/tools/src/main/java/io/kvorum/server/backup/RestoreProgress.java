package io.kvorum.server.backup;

import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.server.migrate.Progress;
import java.io.PrintStream;
import java.util.Optional;
import java.util.Set;

/** Prints the progress of the long steps that the store runs during a restore. */
final class RestoreProgress implements WorkListener {
  private static final Set<WorkStep> PRINTED = Set.of(WorkStep.INDEX, WorkStep.HASH);

  private record Running(WorkStep step, Progress progress) {}

  private final PrintStream err;
  private final WorkListener next;
  private volatile Optional<Running> running = Optional.empty();

  /** The next listener hears of all steps too. */
  RestoreProgress(PrintStream err, WorkListener next) {
    this.err = err;
    this.next = next;
  }

  @Override
  public void begin(WorkStep step, long totalBytes) {
    end();
    if (PRINTED.contains(step) && totalBytes > 0) {
      Progress progress =
          Progress.unattended(err, step.description(), totalBytes, System::nanoTime);
      running = Optional.of(new Running(step, progress));
    }
    next.begin(step, totalBytes);
  }

  @Override
  public void advance(WorkStep step, long bytes) {
    Optional<Running> now = running;
    if (now.isPresent() && now.get().step() == step) {
      now.get().progress().advance(bytes);
    }
    next.advance(step, bytes);
  }

  /** Prints the last line of the step that is running. */
  void end() {
    running.ifPresent(step -> step.progress().end());
    running = Optional.empty();
  }
}
