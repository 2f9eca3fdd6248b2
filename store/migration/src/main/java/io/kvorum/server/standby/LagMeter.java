package io.kvorum.server.standby;

import io.kvorum.protocol.internal.SourceContact;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Works out how far a member is behind the source, from the revisions that it has seen there and
 * here. Times are monotonic nanoseconds. Thread-safe.
 */
public final class LagMeter {
  /** With more samples, the newest is replaced, which only makes the lag look larger. */
  private static final int SAMPLES_MAX = 3_600;

  private record Sample(long askedAt, long revision) {}

  private final Deque<Sample> ahead = new ArrayDeque<>();
  private long sourceRevision;
  private long completeAt;
  private long revision;
  private long changedAt;
  private boolean wasComplete;
  private long highestRevision;

  public LagMeter(long now) {
    this.completeAt = now;
    this.changedAt = now;
  }

  /** The source had at most this revision when it was asked. */
  synchronized void sourceWasAt(long askedAt, long atRevision) {
    if (ahead.size() == SAMPLES_MAX) {
      ahead.removeLast();
    }
    ahead.add(new Sample(askedAt, atRevision));
    sourceRevision = atRevision;
  }

  synchronized void memberIsAt(long now, long atRevision) {
    if (atRevision != revision) {
      revision = atRevision;
      changedAt = now;
    }
    while (!ahead.isEmpty() && ahead.getFirst().revision() <= revision) {
      completeAt = ahead.removeFirst().askedAt();
      wasComplete = true;
    }
  }

  /** The source has reported this revision, in whichever history. */
  synchronized void sourceReported(long reported) {
    highestRevision = Math.max(highestRevision, reported);
  }

  /** Adds what this member has seen of the source to what the cluster remembers. */
  synchronized SourceContact contact(SourceContact stored, long now, long unixMillis) {
    long caughtUp = wasComplete ? unixMillis - TimeUnit.NANOSECONDS.toMillis(now - completeAt) : 0;
    return SourceContact.newBuilder()
        .setCaughtUpUnixMillis(Math.max(caughtUp, stored.getCaughtUpUnixMillis()))
        .setHighestRevision(Math.max(highestRevision, stored.getHighestRevision()))
        .build();
  }

  /**
   * A cluster that follows no source lacks nothing, so its lag starts at zero when it begins to
   * follow.
   */
  synchronized void reset(long now) {
    ahead.clear();
    sourceRevision = 0;
    completeAt = now;
    wasComplete = false;
  }

  synchronized long sourceRevision() {
    return sourceRevision;
  }

  /** Returns the last time at which the source had nothing that this member lacks now. */
  synchronized long completeAt() {
    return completeAt;
  }

  /** Returns a time at which the source already had this member's revision. */
  synchronized long changedAt() {
    return changedAt;
  }
}
