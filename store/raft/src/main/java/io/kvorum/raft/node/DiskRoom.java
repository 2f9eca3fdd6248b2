package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import java.util.List;

/**
 * Decides which entries fit on the disks. This must happen before they enter the log, because a
 * member that cannot store a committed entry stops. Only the holder of the {@link CoreLock} calls
 * it, so no method may block.
 */
public interface DiskRoom {
  DiskRoom UNLIMITED = new DiskRoom() {};

  /**
   * Returns whether a follower may append these entries now.
   *
   * @param pendingBytes the size of the entries that it has accepted and not applied yet
   */
  default boolean canAppend(List<Entry> entries, long pendingBytes) {
    return true;
  }

  /** Returns whether the leader and a quorum can store this request after the pending entries. */
  default boolean canPropose(byte[] request, long pendingBytes) {
    return true;
  }

  /** Returns whether this member has so much less room than a quorum that it should not lead. */
  default boolean shouldNotLead() {
    return false;
  }

  /** Is told once per tick whether the leader's entries wait because they did not fit. */
  default void entriesWait(boolean waiting) {}
}
