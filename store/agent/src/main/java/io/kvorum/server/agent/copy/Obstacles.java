package io.kvorum.server.agent.copy;

import io.grpc.Status;
import io.kvorum.server.agent.copy.LocalCopy.State;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * What keeps the {@link Follower} idle. Several obstacles can hold at once, and each ends alone.
 */
final class Obstacles {
  static final long TOO_LARGE_SECONDS = 300;

  private record Oversize(long bytes, long sinceNanos) {}

  private Optional<Status> refusal = Optional.empty();
  private Optional<Oversize> oversize = Optional.empty();

  /** Changes of history whose old content still has readers. */
  private int startsOver;

  boolean any() {
    return isStartingOver() || state().isPresent();
  }

  /** Returns the state of the copy, if an obstacle decides it. */
  Optional<State> state() {
    return refusal
        .<State>map(State.Refused::new)
        .or(() -> oversize.map(it -> new State.TooLarge(it.bytes)));
  }

  /** Returns whether this is the first refusal in a row. */
  boolean refuse(Status status) {
    boolean first = refusal.isEmpty();
    refusal = Optional.of(status);
    return first;
  }

  /** Returns whether there was a refusal. */
  boolean endRefusal() {
    boolean refused = refusal.isPresent();
    refusal = Optional.empty();
    return refused;
  }

  void tooLarge(long bytes, long nowNanos) {
    oversize = Optional.of(new Oversize(bytes, nowNanos));
  }

  /** Returns whether the wait after a content that was too large ends now. */
  boolean endTooLargeIfDue(long nowNanos) {
    boolean due =
        oversize.isPresent()
            && nowNanos - oversize.get().sinceNanos > TimeUnit.SECONDS.toNanos(TOO_LARGE_SECONDS);
    if (due) {
      oversize = Optional.empty();
    }
    return due;
  }

  void beginStartOver() {
    startsOver++;
  }

  void endStartOver() {
    startsOver--;
  }

  boolean isStartingOver() {
    return startsOver > 0;
  }
}
