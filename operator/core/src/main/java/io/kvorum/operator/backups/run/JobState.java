package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.job.BackupJob;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A Job of one backup, as it was seen.
 *
 * @param result what its command left as termination message; empty while it runs, and when nothing legible was left
 * @param message why its pod does not run, how far it is, or the end of its log; empty when there is nothing to say
 * @param lingers its command has ended, but an injected sidecar keeps its pod running
 * @param output of a Job that has listed a repository or deleted from it: all that it printed, or the end of that
 */
public record JobState(String name, BackupJob.Kind kind, Phase phase, Optional<JobResult> result, String message, boolean lingers, String output) {
  /** A line in which a command says how far it is, such as {@code segments: 1.2 GB of 4.0 GB, 80.0 MB/s, 35 s left}. */
  private static final Pattern PROGRESS = Pattern.compile("[a-z][a-z ]{0,31}: [0-9.]{1,8} [kMGTP]?B[ ,][ ,./%()0-9A-Za-z]{1,100}");

  /** A Job without a sidecar and without output. */
  public JobState(String name, BackupJob.Kind kind, Phase phase, Optional<JobResult> result, String message) {
    this(name, kind, phase, result, message, false, "");
  }

  /** Returns whether this is a line in which a command reports its progress. */
  public static boolean isProgress(String line) {
    return PROGRESS.matcher(line).matches();
  }

  /** Returns the progress line of a running Job's log without its rate. */
  String amount() {
    return message.split(",", 2)[0];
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
