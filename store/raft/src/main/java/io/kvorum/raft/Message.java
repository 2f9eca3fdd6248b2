package io.kvorum.raft;

import java.util.List;

/**
 * What members say to each other. Field use by type is that of the Raft paper and thesis.
 *
 * @param type which message
 * @param from sender's member id
 * @param to receiver's member id
 * @param term sender's term (PRE_VOTE and a granting answer to it: the term that the candidate would campaign for); 0 in PROPOSE, READ_INDEX, its response, TRANSFER_LEADER and the REPAIR messages,
 *     except for a REPAIR_RESPONSE whose sender has reached the {@link #requesterTerm}
 * @param logTerm APPEND: term of the entry before the first; votes: term of the candidate's last entry, in their answers term at {@code commit}; APPEND_RESPONSE:
 *     term at {@code index}, or 0 from a release before 0.7.0, and in a rejection term of the hint; READ_INDEX: the sender's term, or 0 from a release that does not send it; HEARTBEAT: term at {@code commit}, or 0 if unknown;
 *     READ_INDEX_RESPONSE: term at {@code index}, or 0 if unknown
 * @param index APPEND: index before the first entry; APPEND_RESPONSE: last index now matched, or the rejected index; votes: candidate's last index; READ_INDEX_RESPONSE: the read index
 * @param commit sender's commit index, which in the answer to a vote may lie beyond the sender's log; see also {@link #candidateCommit} and {@link #requesterTerm}
 * @param wireFlag only for copying a message; see {@link #isRejected}, {@link #isSenderSlow} and {@link #isBeyondLeadersLog}
 * @param wireHint only for copying a message; see {@link #candidateCommit}, {@link #lastWantedIndex}, {@link #rejectHint}, {@link #isConditionalVote} and {@link #senderSnapshotIndex}
 * @param wireContext only for copying a message; see {@link #readId}, {@link #isTransferElection}, {@link #transferee}, {@link #wantsSnapshot} and {@link #termAtRequestedIndex}
 * @param entries APPEND: the entries; PROPOSE: forwarded proposals (term and index 0)
 * @param snapshot SNAPSHOT and REPAIR_SNAPSHOT: what is being installed, else null
 */
public record Message(
    Type type,
    long from,
    long to,
    long term,
    long logTerm,
    long index,
    long commit,
    boolean wireFlag,
    long wireHint,
    long wireContext,
    List<Entry> entries,
    SnapshotMeta snapshot) {
  /** The {@code wireContext} that says yes in {@link #isTransferElection} and {@link #wantsSnapshot}. */
  public static final long CONTEXT_YES = 1;

  /** Whether the response to an APPEND, a vote or a READ_INDEX is no. */
  public boolean isRejected() {
    require(type == Type.APPEND_RESPONSE || type == Type.PRE_VOTE_RESPONSE || type == Type.VOTE_RESPONSE || type == Type.READ_INDEX_RESPONSE);
    return wireFlag;
  }

  /** Whether the sender of a HEARTBEAT_RESPONSE is slow or stalled, and should not take over. */
  public boolean isSenderSlow() {
    require(type == Type.HEARTBEAT_RESPONSE);
    return wireFlag;
  }

  /** Whether the sender of a REPAIR_RESPONSE leads {@code term}, and its log ends before {@code index}. */
  public boolean isBeyondLeadersLog() {
    require(type == Type.REPAIR_RESPONSE);
    return wireFlag;
  }

  public Message asBeyondLeadersLog() {
    require(type == Type.REPAIR_RESPONSE);
    return new Message(type, from, to, term, logTerm, index, commit, true, wireHint, wireContext, entries, snapshot);
  }

  /** Where the leader should try next after a rejected APPEND (thesis' term-skipping hint). */
  public long rejectHint() {
    require(type == Type.APPEND_RESPONSE);
    return wireHint;
  }

  /** The index of the snapshot that the sender of a REPAIR_RESPONSE has. */
  public long senderSnapshotIndex() {
    require(type == Type.REPAIR_RESPONSE);
    return wireHint;
  }

  /** The last entry that the sender of a REPAIR_REQUEST wants. Releases before 0.7.0 ignore this limit. */
  public long lastWantedIndex() {
    require(type == Type.REPAIR_REQUEST);
    return wireHint == 0 ? Long.MAX_VALUE : wireHint;
  }

  /** The term of the sender of a REPAIR_REQUEST, or 0 if it is excluded or older than 0.7.0. Unlike {@code term}, it lets a peer of any term respond. */
  public long requesterTerm() {
    require(type == Type.REPAIR_REQUEST);
    return commit;
  }

  /** The term at {@code index} in the log of the sender of a REPAIR_RESPONSE, or 0 if it is unknown or the sender is older than 0.7.0. */
  public long termAtRequestedIndex() {
    require(type == Type.REPAIR_RESPONSE);
    return wireContext;
  }

  /** Identifies the read round of a HEARTBEAT, or the request of a READ_INDEX. The response repeats it. */
  public long readId() {
    require(type == Type.HEARTBEAT || type == Type.HEARTBEAT_RESPONSE || type == Type.READ_INDEX || type == Type.READ_INDEX_RESPONSE);
    return wireContext;
  }

  /** Whether the leader has asked for the election of a VOTE or PRE_VOTE. */
  public boolean isTransferElection() {
    require(type == Type.VOTE || type == Type.PRE_VOTE);
    return wireContext == CONTEXT_YES;
  }

  /** The voter that a TRANSFER_LEADER names, or 0 for the one that is furthest ahead. */
  public long transferee() {
    require(type == Type.TRANSFER_LEADER);
    return wireContext;
  }

  /** Whether the sender of a REPAIR_REQUEST would also take a snapshot that covers the entry. */
  public boolean wantsSnapshot() {
    require(type == Type.REPAIR_REQUEST);
    return wireContext == CONTEXT_YES;
  }

  private void require(boolean hasField) {
    if (!hasField) {
      throw new IllegalStateException("a message of the type " + type + " has no such field");
    }
  }

  public Message withRequesterTerm(long requesterTerm) {
    require(type == Type.REPAIR_REQUEST);
    return withCommit(requesterTerm);
  }

  public Message withTerm(long newTerm) {
    return new Message(type, from, to, newTerm, logTerm, index, commit, wireFlag, wireHint, wireContext, entries, snapshot);
  }

  public Message withCommit(long newCommit) {
    return new Message(type, from, to, term, logTerm, index, newCommit, wireFlag, wireHint, wireContext, entries, snapshot);
  }

  /** Gives all entries this time. Their data is shared, not copied. */
  public Message withEntryTime(long timeMillis) {
    List<Entry> stamped = entries.stream().map(entry -> new Entry(entry.term(), entry.index(), entry.type(), timeMillis, entry.data())).toList();
    return new Message(type, from, to, term, logTerm, index, commit, wireFlag, wireHint, wireContext, stamped, snapshot);
  }

  public Message withoutEntries() {
    return new Message(type, from, to, term, logTerm, index, commit, wireFlag, wireHint, wireContext, List.of(), snapshot);
  }

  /** The newest entry that the sender of a PRE_VOTE knows to be committed. Releases before 0.8.0 name none. */
  public EntryId candidateCommit() {
    require(type == Type.PRE_VOTE);
    return new EntryId(commit, wireHint);
  }

  public Message withCandidateCommit(EntryId entry) {
    return new Message(type, from, to, term, logTerm, index, entry.index(), wireFlag, entry.term(), wireContext, entries, snapshot);
  }

  /** Whether this refusal of a vote or pre-vote counts as a grant if no voter refuses otherwise. */
  public boolean isConditionalVote() {
    require(type == Type.VOTE_RESPONSE || type == Type.PRE_VOTE_RESPONSE);
    return wireHint == 1;
  }

  public Message asConditionalVote() {
    return new Message(type, from, to, term, logTerm, index, commit, true, 1, wireContext, entries, snapshot);
  }

  /** The ordinals are part of the peer format. */
  public enum Type {
    APPEND,
    APPEND_RESPONSE,
    HEARTBEAT,
    HEARTBEAT_RESPONSE,
    PRE_VOTE,
    PRE_VOTE_RESPONSE,
    VOTE,
    VOTE_RESPONSE,
    /** Announces a snapshot; the transport carries its files with it. */
    SNAPSHOT,
    /** A follower hands proposals to the leader. */
    PROPOSE,
    READ_INDEX,
    READ_INDEX_RESPONSE,
    /** The leader tells a caught-up follower to campaign at once. */
    TIMEOUT_NOW,
    /** A follower forwards a transfer request to the leader. */
    TRANSFER_LEADER,
    /** Asks for entry {@code index} of term {@code logTerm} and its successors. */
    REPAIR_REQUEST,
    /** Has those entries, or none. {@code logTerm} is the term at {@code commit}. */
    REPAIR_RESPONSE,
    /** A snapshot that a REPAIR_REQUEST has asked for. Its sender need not be the leader. */
    REPAIR_SNAPSHOT;

    /** Whether the transport carries the files of a snapshot with the message. */
    public boolean isSnapshot() {
      return this == SNAPSHOT || this == REPAIR_SNAPSHOT;
    }
  }
}
