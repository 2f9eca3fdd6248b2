package io.kvorum.client.registration;

import io.kvorum.client.Backoff;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Knows the last state of an instance's keys, and whether they must be read again.
 *
 * <p>The watch only says that something has changed, and a read then says what. Each new watch is
 * followed by a read, so neither a compaction nor a restored backup needs special treatment.
 */
final class KeyTracker implements EntryStore.WatchListener {
  private static final long PAUSE_FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(Backoff.FIRST_MILLIS);
  private static final long PAUSE_LAST_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final EntryStore store;
  private final Schedule schedule;
  private final RandomGenerator random;
  private final Runnable onChange;

  private InstanceState state;
  private boolean invalid = true;
  private boolean readRequested;
  private long requests;
  private long changedRevision;

  private Optional<Runnable> cancelWatch = Optional.empty();
  private boolean watching;
  private long watchFailures;
  private long watchAt;

  KeyTracker(
      InstanceKeys keys,
      EntryStore store,
      Schedule schedule,
      RandomGenerator random,
      Runnable onChange) {
    this.store = store;
    this.schedule = schedule;
    this.random = random;
    this.onChange = onChange;
    this.state = new InstanceState(keys, 0, List.of());
    this.watchAt = schedule.now();
  }

  InstanceState state() {
    return state;
  }

  /** Whether there is evidence that the keys differ from {@link #state}. */
  boolean isOutdated() {
    return invalid || changedRevision > state.revision();
  }

  boolean mustRead() {
    return readRequested || isOutdated();
  }

  /** Asks for a read, because a change may have gone unnoticed. */
  void requestRead() {
    readRequested = true;
    requests++;
  }

  /** Asks for a read, because the keys have probably changed. */
  void invalidate() {
    invalid = true;
    requestRead();
  }

  /** Takes the state after an unconditional write, until a read confirms it. */
  void assume(InstanceState written) {
    state = written;
    invalid = false;
    changedRevision = 0;
    requestRead();
  }

  /** Returns what takes the result of a read that begins now. Later changes stay pending. */
  Consumer<InstanceState> beginRead() {
    long coveredRequests = requests;
    long coveredRevision = changedRevision;
    return result -> {
      state = result;
      if (requests == coveredRequests) {
        invalid = false;
        readRequested = false;
      }
      if (changedRevision == coveredRevision) {
        changedRevision = 0;
      }
    };
  }

  /** Opens the watch if there is none. It waits for a read, which shows that the store responds. */
  void watch(Access access) {
    if (cancelWatch.isEmpty() && !mustRead() && schedule.isDue(watchAt)) {
      cancelWatch = Optional.of(store.watch(access, this));
    }
  }

  /** Without a working watch, the keys are read after each renewal. */
  void leaseRenewed() {
    if (watching) {
      watchFailures = 0;
    } else {
      requestRead();
    }
  }

  /** Cancels the watch, which may be at a member that has failed. */
  void unwatch() {
    cancelWatch.ifPresent(cancel -> {
      cancel.run();
      forgetWatch();
    });
  }

  private void forgetWatch() {
    cancelWatch = Optional.empty();
    watching = false;
    watchAt =
        schedule.now()
            + Backoff.pause(random, PAUSE_FIRST_NANOS, PAUSE_LAST_NANOS, ++watchFailures);
    requestRead();
  }

  @Override
  public void started() {
    watching = true;
    requestRead();
    onChange.run();
  }

  @Override
  public void changed(long revision) {
    changedRevision = revision;
    onChange.run();
  }

  @Override
  public void ended() {
    forgetWatch();
    onChange.run();
  }
}
