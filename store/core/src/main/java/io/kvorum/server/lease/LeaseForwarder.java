package io.kvorum.server.lease;

import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.server.base.Completion;

/**
 * Asks another member, the leader, one attempt per call. Every call completes within the request limit, on any thread, with the leader's answer or with
 * whatever status came back; the caller decides what to try again.
 */
public interface LeaseForwarder {
  /** The longest time that a renewal waits for others, to share one call with them. */
  long BATCH_MILLIS = 50;

  /**
   * The answer may lack its header.
   *
   * @param leader member id of the leader as last known
   * @param mayWait whether the renewal may wait for a batch
   */
  void renew(long leader, LeaseKeepAliveRequest request, boolean mayWait, Completion<LeaseKeepAliveResponse> completion);

  void timeToLive(long leader, LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> completion);
}
