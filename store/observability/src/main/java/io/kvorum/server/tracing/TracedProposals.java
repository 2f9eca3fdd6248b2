package io.kvorum.server.tracing;

import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Proposals;

/** Adds etcd's two events around the time that a sampled write spends in Raft. */
final class TracedProposals implements Proposals {
  private final Proposals next;

  TracedProposals(Proposals next) {
    this.next = next;
  }

  @Override
  public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    next.propose(request, traced(completion));
  }

  @Override
  public void proposeMembership(
      MembershipChange.Kind kind,
      long memberId,
      MemberContext.Builder context,
      Completion<ResponseHeader> completion) {
    next.proposeMembership(kind, memberId, context, traced(completion));
  }

  private static <T> Completion<T> traced(Completion<T> then) {
    TracedCall<?, ?> call = TracingInterceptor.CALL.get();
    if (call == null) {
      return then;
    }
    call.addEvent("Send raft proposal");
    return Completion.of(
        response -> {
          call.addEvent("Receive raft result");
          then.done(response);
        },
        then::failed);
  }
}
