package io.kvorum.server.auth;

import io.kvorum.protocol.etcdserverpb.AlarmRequest.AlarmAction;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.LogRequestHeader;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Proposals;

/** The way into the log for services: each request carries who makes the current call. What is proposed outside of a call is nobody's. */
public final class ClientProposals implements Proposals {
  private final Proposals log;
  private final Access access;

  public ClientProposals(Proposals log, Access access) {
    this.log = log;
    this.access = access;
  }

  @Override
  public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    Caller caller = access.caller();
    if (caller.refusal() != null) {
      completion.failed(caller.refusal().exception());
      return;
    }
    if (request.hasAlarm() && request.getAlarm().getAction() != AlarmAction.GET) {
      // The interceptor sees no request, so it has checked only for a login. Apply refuses what is not waived.
      LegacyAccess.waive(caller, access.admin(caller));
    }
    if (LegacyAccess.waived()) {
      // Other members may lack the option, and all must apply the entry alike.
      request.setHeader(LogRequestHeader.newBuilder().setUsername(caller.name()).setOwn(true));
    } else if (caller == Caller.NOBODY) {
      request.clearHeader();
    } else {
      request.setHeader(LogRequestHeader.newBuilder().setUsername(caller.name()).setAuthRevision(caller.revision()));
    }
    log.propose(request, completion);
  }

  /** Carries no caller: asking for permission comes before. */
  @Override
  public void proposeMembership(MembershipChange.Kind kind, long memberId, MemberContext.Builder context, Completion<ResponseHeader> completion) {
    log.proposeMembership(kind, memberId, context, completion);
  }
}
