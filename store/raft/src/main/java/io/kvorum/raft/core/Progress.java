package io.kvorum.raft.core;

import io.kvorum.raft.RaftStatus;

/**
 * What a leader knows of one follower, and how much it may send it.
 *
 * <ol>
 *   <li>PROBE: where the logs part is not known; one message, then wait for its answer or for the next heartbeat's.
 *   <li>REPLICATE: messages follow each other without waiting, bounded in number and bytes; {@code next} runs ahead of {@code match}.
 *   <li>SNAPSHOT: the follower needs entries that were cut; nothing is sent until the transfer is reported or the follower turns out to
 *       have caught up.
 * </ol>
 *
 * <p>From the start of a snapshot until the follower has caught up, the leader keeps the entries that it will need next ({@link #firstNeeded}).
 * Otherwise steady writes could make it need one snapshot after another.
 */
final class Progress {
  enum State {
    PROBE,
    REPLICATE,
    SNAPSHOT
  }

  /** A follower that is catching up keeps its entries through this many election timeouts of silence. */
  static final int SILENT_CHECKS_MAX = 60;

  /** A probe up to this size is simply sent again, which saves a round trip if it was lost. */
  static final int SMALL_PROBE_BYTES = 512;

  final long id;
  private final Window window;
  private State state = State.PROBE;
  private long match;
  private long next;
  private long pendingSnapshot;
  /** The index of the snapshot that the follower is catching up from, 0 for none. */
  private long catchesUpFrom;
  private int silentChecks;
  private boolean probeSent;
  /** The first index of the last large probe, 0 for none. */
  private long probedFrom;
  private RaftStatus.FollowerProgress picture;
  boolean recentlyActive;
  /** Highest commit index that was sent along. */
  long sentCommit;
  /** Newest read round that the follower confirmed. */
  long confirmedRound;
  /** The follower seems to miss something though nothing new is to be sent: say where we are. */
  boolean poke;
  /** The follower's last heartbeat response said that its {@link Health} is not good. */
  boolean slow;
  /** For this many more ticks the follower's last heartbeat response counts as recent. */
  int recentTicks;

  /** For this many more ticks the leader does not try again to read the entry {@link #unreadable}. */
  int readPauseTicks;

  /** The last entry that the leader could not read for this follower, and how often it has tried. */
  private long unreadable;

  private int failedReads;

  Progress(long id, long next, int maxMessages, long maxBytes) {
    this.id = id;
    this.next = next;
    this.window = new Window(maxMessages, maxBytes);
  }

  State state() {
    return state;
  }

  long match() {
    return match;
  }

  long next() {
    return next;
  }

  /** Nothing may be sent now. */
  boolean isPaused() {
    if (readPauseTicks > 0 && unreadable == next) {
      return true;
    }
    return switch (state) {
      case PROBE -> probeSent;
      case REPLICATE -> window.isFull();
      case SNAPSHOT -> true;
    };
  }

  /** Heartbeats overtake entries, so those of an unanswered probe may still be on their way, and should not be sent again. */
  boolean repeatsLargeProbe() {
    return state == State.PROBE && probedFrom == next;
  }

  void sent(long lastIndex, int entries, long bytes) {
    switch (state) {
      case PROBE -> {
        probeSent = true;
        probedFrom = bytes > SMALL_PROBE_BYTES ? next : probedFrom;
      }
      case REPLICATE -> {
        if (entries > 0) {
          next = lastIndex + 1;
          window.add(lastIndex, bytes);
        }
      }
      case SNAPSHOT -> throw new IllegalStateException("append sent during a snapshot");
    }
    poke = false;
  }

  /** The follower's log matches up to {@code index}; returns whether that is news. */
  boolean matched(long index, long firstIndex) {
    boolean news = index > match;
    if (news) {
      match = index;
      next = Math.max(next, index + 1);
      probeSent = false;
      picture = null;
    }
    switch (state) {
      case PROBE -> {
        if (index >= match) {
          toReplicate();
        }
      }
      case REPLICATE -> window.freeTo(index);
      case SNAPSHOT -> {
        if (match + 1 >= firstIndex) {
          toReplicate();
        }
      }
    }
    return news;
  }

  /**
   * The follower refused the entries after {@code rejected}.
   *
   * @param hint highest index that may match
   * @return false when the refusal is an old one
   */
  boolean rejected(long rejected, long hint) {
    if (state == State.REPLICATE) {
      if (rejected <= match) {
        return false;
      }
      toProbe(match + 1);
      next = Math.max(Math.min(rejected, hint + 1), match + 1);
      return true;
    }
    if (state == State.SNAPSHOT || next - 1 != rejected) {
      return false;
    }
    next = Math.max(Math.min(rejected, hint + 1), match + 1);
    probeSent = false;
    return true;
  }

  void heartbeatAnswered(long lastIndex) {
    probeSent = false;
    poke = match < lastIndex;
  }

  /** The leader cannot read the next entry. Returns how often that has happened in a row. */
  int readFailed() {
    failedReads = unreadable == next ? failedReads + 1 : 1;
    unreadable = next;
    readPauseTicks = EntryRepair.RETRY_TICKS;
    return failedReads;
  }

  /** The next heartbeat response brings a probe that names this entry. */
  void probeAfter(long index) {
    if (state != State.SNAPSHOT) {
      toProbe(Math.max(index, match) + 1);
      probeSent = true;
    }
  }

  void unreachable() {
    if (state == State.REPLICATE) {
      toProbe(match + 1);
    }
  }

  void toSnapshot(long index) {
    state = State.SNAPSHOT;
    pendingSnapshot = index;
    catchesUpFrom = index;
    window.clear();
    picture = null;
  }

  /** The transfer ended; what comes next waits for the follower's answer or the next heartbeat. */
  void snapshotEnded(boolean installed) {
    if (state == State.SNAPSHOT) {
      catchesUpFrom = installed ? catchesUpFrom : 0;
      toProbe(installed ? Math.max(match, pendingSnapshot) + 1 : match + 1);
      probeSent = true;
    }
  }

  /** The first entry that the leader should keep for this follower, {@link Long#MAX_VALUE} unless it is catching up. */
  long firstNeeded() {
    return catchesUpFrom == 0 ? Long.MAX_VALUE : Math.max(match, catchesUpFrom) + 1;
  }

  /** Called once per election timeout. Catching up ends when the follower has all committed entries, or seems to be gone. */
  void checkCatchUp(long commit) {
    silentChecks = recentlyActive || state == State.SNAPSHOT ? 0 : silentChecks + 1;
    if (match >= commit || silentChecks > SILENT_CHECKS_MAX) {
      catchesUpFrom = 0;
    }
  }

  RaftStatus.FollowerProgress picture() {
    if (picture == null || picture.recentlyActive() != recentlyActive) {
      picture = new RaftStatus.FollowerProgress(match, recentlyActive, state == State.SNAPSHOT);
    }
    return picture;
  }

  private void toReplicate() {
    state = State.REPLICATE;
    probeSent = false;
    pendingSnapshot = 0;
    window.clear();
    next = match + 1;
    picture = null;
  }

  private void toProbe(long nextIndex) {
    state = State.PROBE;
    probedFrom = 0;
    probeSent = false;
    pendingSnapshot = 0;
    window.clear();
    next = nextIndex;
    picture = null;
  }

  /** Messages on the way: a ring of (last index, bytes). */
  private static final class Window {
    private final long maxBytes;
    private final int maxMessages;
    private long[] last = new long[8];
    private long[] bytes = new long[8];
    private int head;
    private int size;
    private long total;

    Window(int maxMessages, long maxBytes) {
      this.maxMessages = maxMessages;
      this.maxBytes = maxBytes;
    }

    boolean isFull() {
      return size >= maxMessages || total >= maxBytes;
    }

    void add(long lastIndex, long messageBytes) {
      if (size == last.length) {
        grow();
      }
      int at = (head + size++) & (last.length - 1);
      last[at] = lastIndex;
      bytes[at] = messageBytes;
      total += messageBytes;
    }

    void freeTo(long index) {
      while (size > 0 && last[head] <= index) {
        total -= bytes[head];
        head = (head + 1) & (last.length - 1);
        size--;
      }
    }

    void clear() {
      head = 0;
      size = 0;
      total = 0;
    }

    private void grow() {
      long[] largerLast = new long[last.length * 2];
      long[] largerBytes = new long[last.length * 2];
      for (int i = 0; i < size; i++) {
        largerLast[i] = last[(head + i) & (last.length - 1)];
        largerBytes[i] = bytes[(head + i) & (last.length - 1)];
      }
      last = largerLast;
      bytes = largerBytes;
      head = 0;
    }
  }
}
