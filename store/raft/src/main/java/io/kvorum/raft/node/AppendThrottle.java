package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Message;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.log.LogVolume;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps a follower from filling its volume with entries that arrive faster than it can use them. A
 * waiting APPEND is not acknowledged, so the leader stops sending when its window is full. To Raft,
 * this is a slow network. Only the holder of the {@link CoreLock} calls this class.
 *
 * <ol>
 *   <li>Entries wait while the unapplied ones exceed their share of the volume and some of those
 *       are committed. Uncommitted ones alone cause no wait, because they may need further entries
 *       to commit.
 *   <li>Committed entries also wait while a compaction frees space on a nearly full volume. Others
 *       do not, because the quorum may need this member, and a compaction can take minutes.
 *   <li>Later entries wait behind earlier ones. All are dropped when the leader or term changes.
 * </ol>
 */
final class AppendThrottle {
  /** Twice the leader's window. Further messages are dropped, and the leader sends them again. */
  static final long WAITING_BYTES_MAX = 32 << 20;

  /** Unapplied entries may take one of so many parts of the spare space, and at least one file. */
  private static final int SPARE_PARTS = 4;

  private final LogVolume volume;
  private final Supplier<RaftStatus> status;
  private final LongSupplier applied;
  private final UnappliedEntries unapplied = new UnappliedEntries();
  private final Deque<Message> waiting = new ArrayDeque<>();
  private long waitingBytes;

  /** The highest commit index that the sender of the waiting messages has named. */
  private long leaderCommit;

  /** The size of the entries that the core has got and not yet handed out for the WAL. */
  private long admittedBytes;

  /**
   * @param applied the index of the last applied entry; cheaper than the status
   */
  AppendThrottle(LogVolume volume, Supplier<RaftStatus> status, LongSupplier applied) {
    this.volume = volume;
    this.status = status;
    this.applied = applied;
  }

  /** Records all that the core has handed out for the WAL, which may be nothing. */
  void appended(List<Entry> entries) {
    admittedBytes = 0;
    if (!entries.isEmpty()) {
      unapplied.applied(applied.getAsLong());
      unapplied.appended(entries);
    }
  }

  /** Returns whether the core may have this message now. If not, {@link #poll} may return it. */
  boolean admits(Message message) {
    if (message.type() != Message.Type.APPEND) {
      return true;
    }
    dropIfLeaderChanged();
    if ((waiting.isEmpty() && !mustWait(message, message.commit())) || !isFromLeader(message)) {
      count(message);
      return true;
    }
    leaderCommit = waiting.isEmpty() ? message.commit() : Math.max(leaderCommit, message.commit());
    if (!message.entries().isEmpty() && waitingBytes < WAITING_BYTES_MAX) {
      waiting.add(message);
      waitingBytes += RaftDriver.sizeOf(message);
    }
    return false;
  }

  /** Whether the oldest waiting message may go to the core now. */
  boolean hasReady() {
    dropIfLeaderChanged();
    return !waiting.isEmpty() && !mustWait(waiting.getFirst(), leaderCommit);
  }

  /**
   * Returns the oldest waiting message if it is ready, or null. It carries the leader's newest
   * commit index, so that its entries can be applied before the next ones are admitted.
   */
  Message poll() {
    if (!hasReady()) {
      return null;
    }
    Message message = waiting.remove();
    waitingBytes -= RaftDriver.sizeOf(message);
    count(message);
    return message.withCommit(leaderCommit);
  }

  private boolean mustWait(Message message, long commit) {
    if (message.entries().isEmpty()) {
      return false;
    }
    boolean committed = message.entries().getLast().index() <= commit;
    return hasBacklog()
        || (committed && volume.compacting().getAsBoolean() && volume.nearlyFull().getAsBoolean());
  }

  /** Whether new entries must wait until earlier ones are applied. A leader asks this too. */
  boolean hasBacklog() {
    unapplied.applied(applied.getAsLong());
    long bytes = unapplied.bytes() + admittedBytes;
    if (bytes < volume.checkpointBytes()) {
      return false;
    }
    RaftStatus now = status.get();
    return now.applied() < now.commit() && bytes >= volume.heldBytesMax().getAsLong() / SPARE_PARTS;
  }

  private void count(Message message) {
    for (Entry entry : message.entries()) {
      admittedBytes += entry.sizeBytes();
    }
  }

  /** Entries of a leader that is gone would restart the election timeout. */
  private void dropIfLeaderChanged() {
    if (!waiting.isEmpty() && !isFromLeader(waiting.getFirst())) {
      waiting.clear();
      waitingBytes = 0;
    }
  }

  private boolean isFromLeader(Message message) {
    RaftStatus now = status.get();
    return message.from() == now.leader() && message.term() == now.term();
  }
}
