package io.kvorum.server.cluster;

import io.kvorum.client.HistoryId;

/**
 * Identifies the history that a member holds. Applying other entries never depends on it, so
 * members of older releases, which skip it, still hold the same data.
 *
 * @param id see {@link HistoryId}; 0 while it is unknown
 * @param origin the id of the first history in the line of restores and forced new clusters that
 *     led to this one; the cluster id if that history began without an id; 0 while it is unknown
 */
public record History(long id, long origin) {
  public static final History UNKNOWN = new History(0, 0);

  public boolean isKnown() {
    return id != 0;
  }

  /**
   * Returns the id if the history has had it from its beginning, and otherwise 0. An id that was
   * given later proves nothing, because the log can replace any id by such a one.
   */
  public long foundingId() {
    return HistoryId.isLate(id) ? 0 : id;
  }

  /** Whether the other history is certainly not this one. */
  public boolean contradicts(long otherId) {
    return foundingId() != 0 && otherId != 0 && !HistoryId.isLate(otherId) && otherId != id;
  }

  /** Whether a checkpoint with this id may take the place of this history's data. */
  public boolean isContinuedBy(long otherId) {
    return !isKnown() || otherId == id || HistoryId.isLate(otherId);
  }

  /** Returns the history that continues this one's data under a new id. */
  History next(long newId) {
    return new History(newId, origin == 0 ? newId : origin);
  }
}
