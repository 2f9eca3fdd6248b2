package io.kvorum.server.propose;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmResponse;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.LogRequestHeader;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.ReadCallback;
import io.kvorum.server.apply.PutCost;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Limits;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Proposes requests to the Raft log. A request is rejected at once by the first of these checks that fails:
 *
 * <ol>
 *   <li>The server is stopping (SERVER_STOPPED).
 *   <li>This member has stopped replicating, so it would never apply the request (UNAVAILABLE).
 *   <li>The space quota is exceeded (NO_SPACE, after the alarm was raised through the log; TOO_MANY_REQUESTS if a checkpoint is about to free space).
 *   <li>Apply lags by more than 5,000 entries (TOO_MANY_REQUESTS).
 *   <li>The disk cannot take the request; see {@link DiskAdmission}.
 *   <li>Too many calls are waiting (TOO_MANY_REQUESTS).
 *   <li>The request is too large (REQUEST_IS_TOO_LARGE).
 * </ol>
 *
 * <p>A request is serialized once, on the calling thread. This member recognizes it by its id when it is applied, or gives up after the request timeout.
 */
public final class LogProposals implements Proposals, MetricSource, AutoCloseable {
  private static final Log LOG = Log.of(LogProposals.class);
  private static final long APPLY_LAG_MAX = 5_000;

  /** For revocations of leases, which relieve the cluster, where they have priority. */
  private static final long PRIORITY_LAG_MAX = 2 * APPLY_LAG_MAX;

  /** An entry of a standby has a batch of rows beside the largest value that its source accepts. */
  private static final long STANDBY_EXTRA_BYTES = 1 << 20;

  private static final long SWEEP_MILLIS = 200;
  private static final long SPACE_MILLIS = 200;
  private static final long MEMBERSHIP_RETRY_MILLIS = 50;

  private final long memberId;
  private final RaftNode node;
  private final PendingCalls calls;
  private final SpaceQuota quota;
  private final int requestBytesMax;
  private final ScheduledExecutorService timer;
  private final long revocationLagMax;
  private final AtomicBoolean raisingAlarm = new AtomicBoolean();
  private final LongAdder refused = new LongAdder();
  private final Route anyLeader;
  private final Supplier<Optional<Status>> stopped;
  private final AtomicBoolean clearingAlarm = new AtomicBoolean();
  private volatile boolean closed;

  /** The cause was logged and the alarm is not raised yet: further attempts are not logged. */
  private volatile boolean alarmLogged;

  /** Hands a serialized request to consensus. */
  private interface Route {
    RaftNode.ProposeResult propose(byte[] data, PendingCalls.Call call);
  }

  /**
   * @param memberId this member, for the alarms that it raises
   * @param node consensus
   * @param calls the same instance that the state machine completes
   * @param quota whether there is room
   * @param limits for the request size
   * @param timer shared; its owner ends it, after this was closed
   */
  public LogProposals(long memberId, RaftNode node, PendingCalls calls, SpaceQuota quota, Limits limits, ScheduledExecutorService timer) {
    this(memberId, node, calls, quota, limits, timer, false, Optional::empty);
  }

  /**
   * As the other constructor.
   *
   * @param priority whether leases may still be revoked when too much waits to be applied for other requests
   * @param stopped the error while this member has stopped replicating
   */
  public LogProposals(
      long memberId, RaftNode node, PendingCalls calls, SpaceQuota quota, Limits limits, ScheduledExecutorService timer, boolean priority,
      Supplier<Optional<Status>> stopped) {
    this.stopped = stopped;
    this.revocationLagMax = priority ? PRIORITY_LAG_MAX : APPLY_LAG_MAX;
    this.memberId = memberId;
    this.node = node;
    this.anyLeader = (data, _) -> node.propose(data);
    this.calls = calls;
    this.quota = quota;
    this.requestBytesMax = limits.maxRequestBytes();
    this.timer = timer;
  }

  /** Begins to give up calls that wait too long and to watch the disk's reserve. */
  public LogProposals start(Duties duties) {
    duties.every("request-timeouts", SWEEP_MILLIS, () -> calls.sweep(node::status));
    duties.every("space-alarm", SPACE_MILLIS, this::followDiskSpace);
    return this;
  }

  @Override
  public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    // The source's quota bounds a standby, which needs room for two copies while it seeds.
    boolean limited = !request.hasStandby();
    // A member repeats its announcement at once after a failure, so that one may wait.
    Optional<Status> refusal = request.hasClusterMemberAttrSet() ? Optional.empty() : stopped.get();
    if (closed) {
      completion.failed(EtcdError.SERVER_STOPPED.exception());
    } else if (refusal.isPresent()) {
      completion.failed(refusal.get().asRuntimeException());
    } else if (!quota.hasRoomFor(PutCost.of(request), limited)) {
      refuseForSpace(PutCost.of(request), limited, completion);
    } else {
      send(request, completion);
    }
  }

  /** What a leader decides adds no data, so the quota does not apply. */
  @Override
  public <T> void proposeAsLeader(long term, LogRequest.Builder request, Completion<T> completion) {
    if (closed) {
      completion.failed(EtcdError.SERVER_STOPPED.exception());
    } else {
      send(request, completion, (data, call) -> node.proposeAsLeader(term, data, () -> call.givenUp(EtcdError.NOT_LEADER)));
    }
  }

  private <T> void send(LogRequest.Builder request, Completion<T> completion) {
    send(request, completion, anyLeader);
  }

  private <T> void send(LogRequest.Builder request, Completion<T> completion, Route route) {
    if (lags(request.hasLeaseRevoke() || request.hasLeaseExpiries() ? revocationLagMax : APPLY_LAG_MAX)) {
      completion.failed(EtcdError.TOO_MANY_REQUESTS.exception());
      return;
    }
    Completion<T> admitted = quota.admit(request, completion);
    if (admitted == null) {
      return;
    }
    PendingCalls.Call call = calls.register(admitted);
    if (call == null) {
      admitted.failed(EtcdError.TOO_MANY_REQUESTS.exception());
      return;
    }
    byte[] data;
    try {
      LogRequest whole = request.setHeader(LogRequestHeader.newBuilder(request.getHeader()).setId(call.id())).build();
      call.asks(whole);
      data = whole.toByteArray();
    } catch (RuntimeException broken) {
      call.givenUp(EtcdError.REQUEST_CANCELLED);
      throw broken;
    }
    if (data.length > requestBytesMax + (request.hasStandby() ? STANDBY_EXTRA_BYTES : 0)) {
      call.givenUp(EtcdError.REQUEST_IS_TOO_LARGE);
      return;
    }
    if (request.hasClusterMemberAttrSet()) {
      call.repeatWith(() -> handOver(node.propose(data), call));
    }
    handOver(route.propose(data, call), call);
  }

  @Override
  public void proposeMembership(MembershipChange.Kind kind, long member, MemberContext.Builder context, Completion<ResponseHeader> completion) {
    sendMembership(kind, member, context, completion, this::proposeMembership);
  }

  @Override
  public void proposeMembershipAsLeader(long term, MembershipChange.Kind kind, MemberContext.Builder context, Completion<ResponseHeader> completion) {
    sendMembership(
        kind, context.getId(), context, completion,
        (change, call) -> handOver(node.proposeMembershipAsLeader(term, change, () -> call.givenUp(EtcdError.NOT_LEADER)), call));
  }

  private void sendMembership(
      MembershipChange.Kind kind, long member, MemberContext.Builder context, Completion<ResponseHeader> completion,
      BiConsumer<MembershipChange, PendingCalls.Call> route) {
    if (closed) {
      completion.failed(EtcdError.SERVER_STOPPED.exception());
      return;
    }
    PendingCalls.Call call = lags(APPLY_LAG_MAX) ? null : calls.register(completion);
    if (call == null) {
      completion.failed(EtcdError.TOO_MANY_REQUESTS.exception());
      return;
    }
    byte[] encoded = context.setRequestId(call.id()).build().toByteArray();
    route.accept(new MembershipChange(kind, member, encoded), call);
  }

  /** Consensus takes one change at a time, and none before it has committed an entry of its term: what it refuses is tried again until the call is given up. */
  private void proposeMembership(MembershipChange change, PendingCalls.Call call) {
    if (calls.find(call.id()) == null) {
      return;
    }
    switch (node.proposeMembership(change)) {
      case ACCEPTED -> {
        // Completed by apply, or by the sweep.
      }
      case REFUSED -> retryMembership(change, call);
      case STOPPED -> call.givenUp(EtcdError.SERVER_STOPPED);
    }
  }

  private void retryMembership(MembershipChange change, PendingCalls.Call call) {
    try {
      timer.schedule(() -> proposeMembership(change, call), MEMBERSHIP_RETRY_MILLIS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopping) {
      call.givenUp(EtcdError.SERVER_STOPPED);
    }
  }

  private void handOver(RaftNode.ProposeResult result, PendingCalls.Call call) {
    switch (result) {
      case ACCEPTED -> {
        // Completed by apply, or by the sweep.
      }
      case REFUSED -> {
        refused.increment();
        call.givenUp(EtcdError.TOO_MANY_REQUESTS);
      }
      case STOPPED -> call.givenUp(EtcdError.SERVER_STOPPED);
    }
  }

  private boolean lags(long most) {
    RaftStatus status = node.status();
    return status.commit() - status.applied() > most;
  }

  /** The caller hears of it when the alarm is raised, so that it finds the alarm listed. */
  private void refuseForSpace(long cost, boolean limited, Completion<?> completion) {
    if (quota.hasRoomSoon(cost, limited)) {
      completion.failed(EtcdError.TOO_MANY_REQUESTS.exception());
      return;
    }
    if (quota.isAlarmed() || !raisingAlarm.compareAndSet(false, true)) {
      completion.failed(EtcdError.NO_SPACE.exception());
      return;
    }
    raiseAlarm(limited ? cost : 0, () -> completion.failed(EtcdError.NO_SPACE.exception()));
  }

  /** Raises and clears the alarm of the disk reserve. A member that has stopped replicating does not know which alarms are active. */
  void followDiskSpace() {
    if (closed || stopped.get().isPresent()) {
      return;
    }
    if (quota.mustWarn() && raisingAlarm.compareAndSet(false, true)) {
      raiseAlarm(0, () -> {});
    }
    if (alarmToClear().isPresent() && clearingAlarm.compareAndSet(false, true)) {
      // On a member that lags, the quota's alarm may have replaced this one long ago.
      node.readIndex(
          new ReadCallback() {
            @Override
            public void ready() {
              alarmToClear().ifPresentOrElse(LogProposals.this::clearAlarm, () -> clearingAlarm.set(false));
            }

            @Override
            public void failed(Failure reason) {
              clearingAlarm.set(false);
            }
          });
    }
  }

  private Optional<Long> alarmToClear() {
    return quota.alarmToClear(node.status().isLeader());
  }

  private void clearAlarm(long member) {
    send(
        alarm(AlarmRequest.AlarmAction.DEACTIVATE, member, false),
        Completion.of(
            (AlarmResponse answer) -> {
              if (answer.getAlarmsCount() > 0) {
                LOG.info("cleared the NOSPACE alarm, because a quorum has disk space again", "member-id", Long.toHexString(member));
              }
              clearingAlarm.set(false);
            },
            _ -> clearingAlarm.set(false)));
  }

  private static LogRequest.Builder alarm(AlarmRequest.AlarmAction action, long member, boolean diskReserve) {
    return LogRequest.newBuilder()
        .setHeader(LogRequestHeader.newBuilder().setOwn(true).setDiskReserve(diskReserve))
        .setAlarm(AlarmRequest.newBuilder().setAction(action).setAlarm(AlarmType.NOSPACE).setMemberID(member));
  }

  private void raiseAlarm(long cost, Runnable whenRaised) {
    if (!alarmLogged) {
      alarmLogged = true;
      quota.logAlarm(cost);
    }
    send(
        alarm(AlarmRequest.AlarmAction.ACTIVATE, memberId, !quota.exceedsQuota(cost)),
        new Completion<AlarmResponse>() {
          @Override
          public void done(AlarmResponse answer) {
            alarmLogged = false;
            end();
          }

          @Override
          public void failed(StatusRuntimeException reason) {
            end();
          }

          private void end() {
            raisingAlarm.set(false);
            whenRaised.run();
          }
        });
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge("etcd_server_proposals_pending", "The current number of pending proposals to commit.", calls.waiting())
        .counter("etcd_server_proposals_failed_total", "The total number of failed proposals seen.", calls.timedOut() + refused.sum());
  }

  /** Refuses what comes and fails what waits with SERVER_STOPPED. Call it before consensus is closed; the timer is its owner's. */
  @Override
  public void close() {
    closed = true;
    calls.close();
  }
}
