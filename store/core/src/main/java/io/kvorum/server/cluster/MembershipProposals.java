package io.kvorum.server.cluster;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Limits;
import io.kvorum.server.kernel.Proposals;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Puts membership changes into the log. A change that consensus refuses for now (another one is under way, no entry of this term is committed yet)
 * is tried again every 50 ms until the request limit; everything else is the caller's to hear.
 */
public final class MembershipProposals {
  private static final long RETRY_MILLIS = 50;

  private final Proposals proposals;
  private final ScheduledExecutorService timer;
  private final Limits limits;

  public MembershipProposals(Proposals proposals, ScheduledExecutorService timer, Limits limits) {
    this.proposals = proposals;
    this.timer = timer;
    this.limits = limits;
  }

  /**
   * Completes with null once the change is applied here, or fails with what apply refused it with or with the time-out family.
   *
   * @param context what is known of the member; its id is set, the request id is set here
   */
  void propose(MembershipChange.Kind kind, MemberContext.Builder context, Completion<Void> completion) {
    begin(applied -> proposals.proposeMembership(kind, context.getId(), context, applied), completion);
  }

  /** As {@link #propose}, but it fails with NOT_LEADER unless this member can append the change at once as the leader of {@code term}. */
  void proposeAsLeader(long term, MembershipChange.Kind kind, MemberContext.Builder context, Completion<Void> completion) {
    begin(applied -> proposals.proposeMembershipAsLeader(term, kind, context, applied), completion);
  }

  private void begin(Consumer<Completion<ResponseHeader>> proposal, Completion<Void> completion) {
    attempt(proposal, completion, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(limits.requestMillis()));
  }

  private void attempt(Consumer<Completion<ResponseHeader>> proposal, Completion<Void> completion, long deadlineNanos) {
    proposal.accept(
        Completion.of(
            _ -> completion.done(null),
            reason -> {
              boolean notNow = EtcdError.TOO_MANY_REQUESTS.text().equals(reason.getStatus().getDescription());
              if (!notNow || System.nanoTime() - deadlineNanos > 0) {
                completion.failed(reason);
                return;
              }
              try {
                timer.schedule(() -> attempt(proposal, completion, deadlineNanos), RETRY_MILLIS, TimeUnit.MILLISECONDS);
              } catch (RejectedExecutionException stopping) {
                completion.failed(EtcdError.SERVER_STOPPED.exception());
              }
            }));
  }
}
