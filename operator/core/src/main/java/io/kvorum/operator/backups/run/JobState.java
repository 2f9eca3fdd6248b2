package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.job.BackupJob;
import java.util.Optional;

/**
 * A Job of one backup, as it was seen.
 *
 * @param result what its command left as termination message; empty while it runs, and when nothing legible was left
 * @param message why its pod does not run, how far it is, or the end of its log; empty when there is nothing to say
 * @param lingers its command has ended, but an injected sidecar keeps its pod running
 * @param output of a Job that has listed a repository or deleted from it: all that it printed, or the end of that
 * @param amount how much a running Job has processed, without a rate; empty if that is not known
 */
public record JobState(String name, BackupJob.Kind kind, Phase phase, Optional<JobResult> result, String message, boolean lingers, String output, String amount) {
  /** A Job without a sidecar and without output. */
  public JobState(String name, BackupJob.Kind kind, Phase phase, Optional<JobResult> result, String message) {
    this(name, kind, phase, result, message, false, "");
  }

  /** A Job that reports no progress. */
  public JobState(String name, BackupJob.Kind kind, Phase phase, Optional<JobResult> result, String message, boolean lingers, String output) {
    this(name, kind, phase, result, message, lingers, output, "");
  }

  /** Returns this running Job with the last progress in its log. Nothing else of a log is shown: more people may read a status. */
  public JobState withProgress(String log) {
    JobProgress last = JobProgress.last(log);
    return new JobState(name, kind, phase, result, last.text(), false, "", last.amount());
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
