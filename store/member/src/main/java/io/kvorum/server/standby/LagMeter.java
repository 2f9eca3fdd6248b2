package io.kvorum.server.standby;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Works out how far a member is behind the source, from the revisions that it has seen there and
 * here. Times are monotonic nanoseconds. Thread-safe.
 */
final class LagMeter {
  /** With more samples, the newest is replaced, which only makes the lag look larger. */
  private static final int SAMPLES_MAX = 3_600;

  private record Sample(long askedAt, long revision) {}

  private final Deque<Sample> ahead = new ArrayDeque<>();
  private long sourceRevision;
  private long completeAt;
  private long revision;
  private long changedAt;

  LagMeter(long now) {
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
    }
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
