package io.kvorum.server.kernel;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Tracks the long work of one process, so that probes and the operator can tell slow from stuck. It
 * is thread-safe. Counting reads no clock: an advance is dated when it is first sampled.
 */
public final class WorkProgress implements WorkListener {
  /** Work that has not advanced for this long is stuck. */
  public static final Duration STUCK_AFTER = Duration.ofMinutes(10);

  private static final long FAIL_POINT_BYTES = 64 << 10;

  /** Why the process does not serve. If several apply, the last one is reported. */
  public enum Activity {
    STARTING("Starting"),
    CONVERTING("Converting"),
    RESTORING("Restoring"),
    INSPECTING("Inspecting"),
    RECEIVING_SNAPSHOT("ReceivingSnapshot"),
    INSTALLING_SNAPSHOT("InstallingSnapshot");

    private final String word;

    Activity(String word) {
      this.word = word;
    }
  }

  /**
   * The progress at one moment.
   *
   * @param activity empty if there is none
   * @param totalBytes of the step, or 0 if it is unknown
   * @param workBytes the sum of all steps since the process started
   * @param idle how long that sum has not changed
   */
  public record Sample(
      String activity,
      WorkStep step,
      long doneBytes,
      long totalBytes,
      long workBytes,
      Duration idle) {
    public boolean isStuck() {
      return idle.compareTo(STUCK_AFTER) >= 0;
    }
  }

  private record CurrentStep(WorkStep step, long totalBytes, AtomicLong doneBytes) {}

  private final long startedMillis = System.currentTimeMillis();
  private final LongSupplier nanoTime;
  private final FailPoint failPoint;
  private final AtomicLong workBytes = new AtomicLong();
  private final List<Activity> activities = new ArrayList<>();
  private volatile CurrentStep current = new CurrentStep(WorkStep.PREPARE, 0, new AtomicLong());
  private long sampledBytes;
  private long advancedNanos;

  /** The fail point {@code work.advanced} is reached for every 64 KiB of an activity's steps. */
  public WorkProgress(LongSupplier nanoTime, FailPoint failPoint) {
    this.nanoTime = nanoTime;
    this.failPoint = failPoint;
    this.advancedNanos = nanoTime.getAsLong();
  }

  /** Returns a value that distinguishes this process from earlier ones of the same member. */
  public long startedMillis() {
    return startedMillis;
  }

  /** Begins an activity, which lasts until the matching {@link #leave}. */
  public synchronized void enter(Activity activity) {
    activities.add(activity);
  }

  public synchronized void leave(Activity activity) {
    activities.remove(activity);
    if (activities.isEmpty()) {
      begin(WorkStep.PREPARE, 0);
    }
  }

  @Override
  public void begin(WorkStep step, long totalBytes) {
    current = new CurrentStep(step, totalBytes, new AtomicLong());
  }

  @Override
  public void advance(WorkStep step, long bytes) {
    CurrentStep now = current;
    if (step == now.step()) {
      workBytes.addAndGet(bytes);
      long before = now.doneBytes().getAndAdd(bytes);
      for (long n = before / FAIL_POINT_BYTES; n < (before + bytes) / FAIL_POINT_BYTES; n++) {
        failPoint.reached("work.advanced");
      }
    } else if (step != WorkStep.HASH) {
      // Clients and peers request hashes at any time, also from a member that is stuck.
      workBytes.addAndGet(bytes);
    }
  }

  public synchronized Sample sample() {
    long now = nanoTime.getAsLong();
    long bytes = workBytes.get();
    if (bytes != sampledBytes) {
      sampledBytes = bytes;
      advancedNanos = now;
    }
    CurrentStep step = current;
    return new Sample(
        activities.isEmpty() ? "" : Collections.max(activities).word,
        step.step(),
        step.doneBytes().get(),
        step.totalBytes(),
        bytes,
        Duration.ofNanos(now - advancedNanos));
  }
}
