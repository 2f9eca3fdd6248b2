package io.kvorum.server.standby;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.apply.StandbyGate;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Proposals;

/**
 * Refuses clients' writes to a standby before they reach the log. {@link StandbyGate} refuses those
 * that were already on their way.
 */
public record StandbyProposals(Proposals log, StandbySupervisor standby) implements Proposals {
  @Override
  public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    if (standby.isStandby() && StandbyGate.changesData(request.build())) {
      completion.failed(EtcdError.READ_ONLY_STANDBY.exception());
    } else {
      log.propose(request, completion);
    }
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
