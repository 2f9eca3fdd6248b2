package io.kvorum.raft;

/**
 * What a member with a damaged log needs from its peers.
 *
 * @param missingIndex the lowest unapplied entry that it cannot read, or 0
 * @param lostTerm see {@link LogView#lostTerm}
 * @param fetchedBytes the size of the entries that it has fetched for repairs since it started
 */
public record RepairStatus(long missingIndex, long lostTerm, long fetchedBytes) {
  public static final RepairStatus NONE = new RepairStatus(0, 0, 0);
}
