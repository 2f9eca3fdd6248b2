package io.kvorum.server.apply;

import io.kvorum.mvcc.Change;
import java.util.List;

/** Hears of applied changes, on the raft thread, right after they were published. Must not block. */
public interface ChangeListener {
  /**
   * One apply batch is visible now.
   *
   * @param revision the newest revision
   * @param changes all changes of the batch in revision order; empty when only other state changed
   */
  void published(long revision, List<Change> changes);

  /** One apply batch is visible now, but its changes were too many to keep in memory. They can be read from the history. */
  default void publishedToHistory(long revision) {
    replaced(revision);
  }

  /** A lease whose revocation this member waits for has lost these keys. They are visible as deleted once the batch is published. */
  default void revoked(long lease, List<byte[]> keys) {}

  /** Whether a snapshot is being loaded. The history must not be read meanwhile: it may be incomplete, or newer than the permissions. */
  default void held(boolean held) {}

  /** The floor moved. */
  void compacted(long compactRevision);

  /** The whole state was replaced by a snapshot: anything may have changed, revisions included. */
  void replaced(long revision);
}
