package io.kvorum.server.kernel;

import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.base.Completion;

/**
 * Checks or records requests on their way to the log, and passes membership changes on as they are.
 */
public abstract class ForwardingProposals implements Proposals {
  protected final Proposals log;

  protected ForwardingProposals(Proposals log) {
    this.log = log;
  }

  @Override
  public void proposeMembership(
      MembershipChange.Kind kind,
      long memberId,
      MemberContext.Builder context,
      Completion<ResponseHeader> completion) {
    log.proposeMembership(kind, memberId, context, completion);
  }
}
