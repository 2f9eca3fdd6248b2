package io.kvorum.server.kernel;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.base.Completion;

/** The way into the replicated log. */
public interface Proposals {
  /**
   * Proposes one request and completes with what its apply returned on this member: the etcd response message, or the {@link EtcdError} that
   * apply refused it with. The message's header carries the revision alone; requests that etcd has no response for (cluster version, member attributes,
   * feature level, downgrade) are answered by a bare {@link ResponseHeader}. Bounds and refusals: more than 5,000 entries between committed and applied, or a full queue, is
   * TOO_MANY_REQUESTS; larger than max-request-bytes is REQUEST_IS_TOO_LARGE; no outcome within 5 s + 2 election timeouts is the time-out family
   * (DEADLINE_EXCEEDED when there was no leader to propose to).
   *
   * @param request the request, without its header id, which is set here
   * @param completion called once
   */
  <T> void propose(LogRequest.Builder request, Completion<T> completion);

  /**
   * Proposes something that only the leader may decide. The entry is appended by this member as the leader of {@code term}, or not at all; then the call
   * fails with NOT_LEADER. Otherwise as {@link #propose}. By default it is refused, because proposals made for clients never decide as the leader.
   *
   * @param term the term in which this member led when it gathered the facts for its decision
   */
  default <T> void proposeAsLeader(long term, LogRequest.Builder request, Completion<T> completion) {
    completion.failed(EtcdError.NOT_LEADER.exception());
  }

  /**
   * Proposes one membership change and completes when it was applied on this member, or with the {@link EtcdError} that the member state refused it with.
   * Bounds and time-outs as for {@link #propose}.
   *
   * @param context what the entry says about the member, without its request id, which is set here
   * @param completion the answer carries the newest revision only
   */
  void proposeMembership(MembershipChange.Kind kind, long memberId, MemberContext.Builder context, Completion<ResponseHeader> completion);

  /** As {@link #proposeAsLeader}, for a membership change. It also fails with NOT_LEADER while another change is under way. */
  default void proposeMembershipAsLeader(long term, MembershipChange.Kind kind, MemberContext.Builder context, Completion<ResponseHeader> completion) {
    completion.failed(EtcdError.NOT_LEADER.exception());
  }
}
