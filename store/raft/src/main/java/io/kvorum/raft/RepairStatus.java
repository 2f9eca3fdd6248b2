package io.kvorum.raft;

/**
 * What a member with a damaged log needs from its peers.
 *
 * @param missingIndex the lowest unapplied entry that it cannot read, or 0
 * @param lostTerm see {@link LogView#lostTerm}
 * @param fetchedBytes the size of the entries that it has fetched for repairs since it started
 * @param missingCommit the newest committed entry that it knows of, if its log ends before it and
 *     it has no leader
 */
public record RepairStatus(
    long missingIndex, long lostTerm, long fetchedBytes, EntryId missingCommit) {
  public static final RepairStatus NONE = new RepairStatus(0, 0, 0, EntryId.NONE);
}
