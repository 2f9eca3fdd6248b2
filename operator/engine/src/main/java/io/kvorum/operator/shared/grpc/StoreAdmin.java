package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.StoreState;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The store as its operator uses it. Every call has a bound of {@link #TIMEOUT} unless said otherwise, and none is retried inside.
 * The implementation over gRPC speaks etcd's API and kvorum.v1.Admin with the operator's own credentials; tests use a model of the membership rules.
 */
public interface StoreAdmin {

  /** Bound of one call. A login, and any other call that hashes a password, has ten seconds. */
  Duration TIMEOUT = Duration.ofSeconds(2);

  /** Where a member is reached. */
  record Endpoint(String member, String clientUrl) {}

  /** Asks all members at the same time, and one linearizable member list and the alarms of whichever answers first; takes at most five seconds without a login. Never throws. */
  StoreState observe(List<Endpoint> members);

  /** As {@link #observe} with fewer calls, to confirm that there is nothing to do. It may leave out the members' error texts, and the comparison of their own member lists. */
  default StoreState observeIdle(List<Endpoint> members) {
    return observe(members);
  }

  /** Asks members for their progress. Both maps are by member name, and the first has the URLs of their metrics ports. */
  default Map<String, ProgressReport> progress(Map<String, String> urls) {
    return Map.of();
  }

  /** Adds a learner and returns its id; a peer URL that is already registered answers the id that it has. */
  long addLearner(List<Endpoint> through, String peerUrl) throws StoreException;

  /** Promotes a learner. "Not in sync" is {@link StoreException.Reason#NOT_READY}; already a voter is success. */
  void promote(List<Endpoint> through, long memberId) throws StoreException;

  /** Removes a member; not found is success. */
  void removeMember(List<Endpoint> through, long memberId) throws StoreException;

  /** Asks the leader, at this endpoint, to hand over to another voter. */
  void moveLeader(Endpoint leader, long to) throws StoreException;

  /** Compacts up to a revision; already compacted is success. */
  void compact(List<Endpoint> through, long revision) throws StoreException;

  /**
   * Reclaims the space of one member, which may take ten minutes. After a few seconds it throws with the reason {@code RUNNING}, and is to be called again.
   *
   * @param run tells the calls of one procedure from those of an earlier one
   */
  void defragment(Endpoint member, String run) throws StoreException;

  /** Disarms an alarm; absent is success. */
  void disarm(List<Endpoint> through, StoreState.ActiveAlarm alarm) throws StoreException;

  /** Has a member re-read its configuration and certificate files. */
  void reload(Endpoint member) throws StoreException;

  /** Creates user and role root when absent, gives root this password, and enables authentication; already enabled is success. */
  void enableAuth(List<Endpoint> through, String password) throws StoreException;

  /** Has root take this password, with whatever still lets the operator in; false when it had it already. */
  boolean setRootPassword(List<Endpoint> through, String password) throws StoreException;

  /** Switches authentication off; already off is success. Users and roles stay. */
  void disableAuth(List<Endpoint> through) throws StoreException;

  /**
   * Begins to hash the data of these members at a revision, one after the other, each in five minutes at most, and returns at once. What came of it is the
   * comparison of later observations. While one is under way another is not begun.
   */
  void compareData(List<Endpoint> members, long revision);

  /** Sets and removes quotas, as {@link QuotaAdmin#changeQuotas} does. Observations have the quotas. */
  void changeQuotas(List<Endpoint> through, List<QuotaChange> changes) throws StoreException;

  /** Starts to promote a standby through the first of these members, and returns at once. Later observations have the result for this request. */
  void promoteStandby(List<Endpoint> through, String request, boolean force, boolean skipLeaseCheck);

  /** Starts to turn the cluster into a standby, in the same way. */
  void followSource(List<Endpoint> through, String request, boolean acceptSource);

  /** A call to the store that failed, with what may be done about it. */
  final class StoreException extends Exception {
    private final Reason reason;

    public StoreException(Reason reason, String message) {
      super(message);
      this.reason = reason;
    }

    public Reason reason() {
      return reason;
    }

    /** Why a call failed. */
    public enum Reason {
      /** No answer: nothing is known of the effect. */
      UNAVAILABLE,
      /** The call has not ended yet; the same request in a later pass goes on waiting for it. */
      RUNNING,
      /** The cluster is not in the state for it yet; a later pass tries again. */
      NOT_READY,
      /** Refused for good. */
      REFUSED
    }
  }
}
