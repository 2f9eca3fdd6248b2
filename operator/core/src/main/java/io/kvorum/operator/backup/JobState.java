package io.kvorum.operator.backup;

import io.kvorum.operator.desired.BackupJob;
import java.util.Optional;

/**
 * A Job of one backup, as it was seen.
 *
 * @param result what its command left as termination message; empty while it runs, and when nothing legible was left
 * @param message why its pod does not run, how far it is, or the end of its log; empty when there is nothing to say
 * @param lingers its command has ended, but an injected sidecar keeps its pod running
 * @param output of a Job that has listed a repository: all that it printed, or the end of that
 */
public record JobState(String name, BackupJob.Kind kind, Phase phase, Optional<JobResult> result, String message, boolean lingers, String output) {

  /** A Job without a sidecar and without output. */
  public JobState(String name, BackupJob.Kind kind, Phase phase, Optional<JobResult> result, String message) {
    this(name, kind, phase, result, message, false, "");
  }

  /** Where a Job is in its life. */
  public enum Phase {
    /** Its pod does not run yet. */
    WAITING,
    RUNNING,
    SUCCEEDED,
    FAILED
  }
}
