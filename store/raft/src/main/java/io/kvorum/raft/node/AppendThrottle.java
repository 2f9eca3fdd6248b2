package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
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
 *   <li>Entries wait while the {@link DiskRoom} refuses them. It is asked again at each tick.
 *   <li>The first such message is answered as if it had no entries, so that the leader stops
 *       probing. The messages are dropped every {@value #DROP_TICKS} ticks. The leader then starts
 *       again at this log's end, with a snapshot if it can, which may need less space.
 *   <li>Later entries wait behind earlier ones. All are dropped when the leader or term changes.
 * </ol>
 */
final class AppendThrottle {
  /** Twice the leader's window. Further messages are dropped, and the leader sends them again. */
  static final long WAITING_BYTES_MAX = 32 << 20;

  /** Unapplied entries may take one of so many parts of the spare space, and at least one file. */
  private static final int SPARE_PARTS = 4;

  static final int DROP_TICKS = 50;

  /** The leader sends dropped entries again within this time, so the wait counts as unbroken. */
  private static final int RESEND_TICKS = 10;

  private final LogVolume volume;
  private final DiskRoom room;
  private final Supplier<RaftStatus> status;
  private final LongSupplier applied;
  private final UnappliedEntries unapplied = new UnappliedEntries();
  private final Deque<Message> waiting = new ArrayDeque<>();
  private long waitingBytes;

  /** The oldest waiting message did not fit on the disk since the last tick. */
  private boolean noRoom;

  private int refusedTicks;
  private int waitTicksLeft;

  /** A refused message without its entries, which the core gets next; null for none. */
  private Message emptied;

  /** The highest commit index that the sender of the waiting messages has named. */
  private long leaderCommit;

  /** The size of the entries that the core has got and not yet handed out for the WAL. */
  private long admittedBytes;

  /**
   * @param applied the index of the last applied entry; cheaper than the status
   */
  AppendThrottle(
      LogVolume volume, DiskRoom room, Supplier<RaftStatus> status, LongSupplier applied) {
    this.room = room;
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
    if (!isFromLeader(message)) {
      // If this is dropped, a heartbeat names the new leader, which then sends it again.
      boolean fits = fits(message);
      if (fits) {
        count(message);
      }
      return fits;
    }
    if (waiting.isEmpty() && !mustWait(message, message.commit())) {
      count(message);
      return true;
    }
    if (waiting.isEmpty() && noRoom) {
      if (message.index() > status.get().lastIndex()) {
        // The core rejects it, and appends nothing.
        noRoom = false;
        return true;
      }
      emptied = message.withoutEntries();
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
    if (emptied != null) {
      Message message = emptied;
      emptied = null;
      return message;
    }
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
    if (noRoom
        || hasBacklog()
        || (committed
            && volume.compacting().getAsBoolean()
            && volume.nearlyFull().getAsBoolean())) {
      return true;
    }
    noRoom = !fits(message);
    return noRoom;
  }

  private boolean fits(Message message) {
    return message.entries().isEmpty() || room.canAppend(message.entries(), pendingBytes());
  }

  /** Returns whether a leader may append this request now, and counts it if so. */
  boolean admitsProposal(byte[] request) {
    boolean fits = room.canPropose(request, pendingBytes());
    admittedBytes += fits ? request.length : 0;
    return fits;
  }

  /** Returns whether a leader may append all requests of a forwarded message now. */
  boolean admitsProposals(Message forwarded) {
    long before = admittedBytes;
    for (Entry entry : forwarded.entries()) {
      if (entry.type() == EntryType.NORMAL && !admitsProposal(entry.data())) {
        admittedBytes = before;
        return false;
      }
    }
    return true;
  }

  /**
   * Reports a wait for disk space, and returns whether this member should leave leading to others.
   */
  boolean tick() {
    waitTicksLeft = noRoom ? RESEND_TICKS : Math.max(0, waitTicksLeft - 1);
    room.entriesWait(waitTicksLeft > 0);
    refusedTicks = noRoom ? refusedTicks + 1 : 0;
    if (refusedTicks == DROP_TICKS) {
      refusedTicks = 0;
      drop();
    }
    noRoom = false;
    return room.shouldNotLead();
  }

  private long pendingBytes() {
    unapplied.applied(applied.getAsLong());
    return unapplied.bytes() + admittedBytes;
  }

  /** Whether new entries must wait until earlier ones are applied. A leader asks this too. */
  boolean hasBacklog() {
    long bytes = pendingBytes();
    if (bytes < volume.checkpointBytes()) {
      return false;
    }
    RaftStatus now = status.get();
    return now.applied() < now.commit() && bytes >= volume.heldBytesMax().getAsLong() / SPARE_PARTS;
  }

  private void count(Message message) {
    for (Entry entry : message.entries()) {
      admittedBytes += entry.sizeBytes();
      waitTicksLeft = 0;
    }
  }

  /** Entries of a leader that is gone would restart the election timeout. */
  private void dropIfLeaderChanged() {
    if (!waiting.isEmpty() && !isFromLeader(waiting.getFirst())) {
      drop();
    }
  }

  private void drop() {
    waiting.clear();
    waitingBytes = 0;
    noRoom = false;
  }

  private boolean isFromLeader(Message message) {
    RaftStatus now = status.get();
    return message.from() == now.leader() && message.term() == now.term();
  }
}
