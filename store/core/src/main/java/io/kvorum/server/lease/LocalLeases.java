package io.kvorum.server.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesResponse;
import io.kvorum.protocol.etcdserverpb.LeaseStatus;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/** Answers of the primary lessor. The usual renewal runs through on the calling thread, without a lock. */
public final class LocalLeases implements LeaseLeader, MetricSource {
  /** How long to wait for what is committed to be applied. */
  static final long APPLY_WAIT_MILLIS = 1_000;

  /** How long the renewal of a known lease waits for that. */
  static final long RENEWAL_WAIT_MILLIS = 200;

  /** After one renewal has waited in vain, the others do not wait for this long: a keep-alive stream has only so many renewals in progress. */
  private static final long NO_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long APPLY_POLL_MILLIS = 5;

  private final Lessor lessor;
  private final LeaseKeeper keeper;
  private final Kernel kernel;
  private final ScheduledExecutorService timer;
  private final LeaseSource source;
  private final LongAdder renewals = new LongAdder();
  private volatile long noWaitUntil;

  /**
   * @param timer for waits; its threads run short tasks only
   */
  public LocalLeases(Lessor lessor, LeaseKeeper keeper, Kernel kernel, ScheduledExecutorService timer) {
    this(lessor, keeper, kernel, timer, LeaseSource.NONE);
  }

  /**
   * @param source receives the renewals while the cluster is a standby
   */
  public LocalLeases(Lessor lessor, LeaseKeeper keeper, Kernel kernel, ScheduledExecutorService timer, LeaseSource source) {
    this.source = source;
    this.lessor = lessor;
    this.keeper = keeper;
    this.kernel = kernel;
    this.timer = timer;
  }

  @Override
  public void renew(LeaseKeepAliveRequest request, Completion<LeaseKeepAliveResponse> completion) {
    ResponseHeader header = kernel.header();
    Runnable answer = () -> renewNow(header, request.getID(), completion);
    Lease lease = lessor.find(request.getID());
    if (lease == null) {
      whenCurrent(true, completion, answer);
      return;
    }
    RaftStatus status = kernel.raft().get();
    if (status.applied() >= status.commit() || lessor.now() < noWaitUntil) {
      whenLeading(false, completion, answer);
    } else {
      whenLeading(false, completion, () -> renewAfterApply(lease, () -> whenLeading(false, completion, answer)));
    }
  }

  /**
   * Waits briefly for apply, in case it revokes the lease. If apply or the disk is slow, the lease is renewed regardless, as in etcd: its session must
   * survive that.
   */
  private void renewAfterApply(Lease lease, Runnable answer) {
    // The lease must not expire while its renewal waits.
    lessor.renew(lease);
    Runnable late =
        () -> {
          noWaitUntil = lessor.now() + NO_WAIT_NANOS;
          answer.run();
        };
    whenApplied(RENEWAL_WAIT_MILLIS, answer, late);
  }

  private void renewNow(ResponseHeader header, long id, Completion<LeaseKeepAliveResponse> completion) {
    // A promotion ends the primary's term before it ends the suspension, so this order never sees a stale deadline.
    boolean standby = lessor.suspended();
    if (!lessor.primary()) {
      completion.failed(EtcdError.NOT_PRIMARY_LESSOR.exception());
      return;
    }
    Lease lease = lessor.find(id);
    if (standby) {
      forward(header, id, completion);
    } else if (lease == null) {
      completion.done(renewed(header, id, 0));
    } else if (!lessor.renew(lease)) {
      waitForRevocation(header, lease, completion);
    } else if (lease.isCheckpointed()) {
      // Looked at after the deadline was moved: a checkpoint that begins later sees the new one.
      clearThenRenew(header, id, completion);
    } else {
      renewals.increment();
      completion.done(renewed(header, id, lease.ttlSeconds()));
    }
  }

  /**
   * The source's answer also holds after a promotion, which starts the lease again later than this request came. An ended lease is reported even if this cluster
   * still has its keys: waiting for their deletion would hold back every later response of the stream. NOT_PRIMARY_LESSOR makes the router ask again.
   */
  private void forward(ResponseHeader header, long id, Completion<LeaseKeepAliveResponse> completion) {
    Lease lease = lessor.find(id);
    if (lease != null) {
      lease.forwarded(lessor.now());
    }
    source.renew(
        id,
        Completion.of(
            ttlSeconds -> {
              if (!lessor.suspended()) {
                completion.failed(EtcdError.NOT_PRIMARY_LESSOR.exception());
              } else {
                completion.done(renewed(header, id, ttlSeconds));
              }
            },
            reason -> completion.failed(lessor.suspended() ? reason : EtcdError.NOT_PRIMARY_LESSOR.exception())));
  }

  @Override
  public void collect(MetricsText out) {
    out.counter("etcd_debugging_lease_renewed_total", "The number of renewed leases seen by the leader.", renewals.sum());
  }

  /** The answer promises the full TTL, so the log must forget the remainder before it is given: the next leader would go by it. */
  private void clearThenRenew(ResponseHeader header, long id, Completion<LeaseKeepAliveResponse> completion) {
    keeper.clearCheckpoint(
        id,
        Completion.of(
            _ -> whenLeading(false, completion, () -> renewNow(header, id, completion)),
            reason -> {
              boolean notLeader = EtcdError.NOT_LEADER.text().equals(reason.getStatus().getDescription());
              completion.failed(notLeader ? EtcdError.NOT_PRIMARY_LESSOR.exception() : reason);
            }));
  }

  private void waitForRevocation(ResponseHeader header, Lease lease, Completion<LeaseKeepAliveResponse> completion) {
    AtomicBoolean answered = new AtomicBoolean();
    lease.whenGone(
        revoked -> {
          if (!answered.compareAndSet(false, true)) {
            return;
          }
          if (revoked) {
            completion.done(renewed(header, lease.id(), 0));
          } else {
            completion.failed(EtcdError.NOT_PRIMARY_LESSOR.exception());
          }
        });
    if (!answered.get()) {
      timer.schedule(
          () -> {
            if (answered.compareAndSet(false, true)) {
              completion.failed(EtcdError.TIMED_OUT.exception());
            }
          },
          kernel.limits().requestMillis(),
          TimeUnit.MILLISECONDS);
    }
  }

  private static LeaseKeepAliveResponse renewed(ResponseHeader header, long id, long ttlSeconds) {
    return LeaseKeepAliveResponse.newBuilder().setHeader(header).setID(id).setTTL(ttlSeconds).build();
  }

  @Override
  public void timeToLive(LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> completion) {
    whenCurrent(
        !lessor.contains(request.getID()),
        completion,
        () -> {
          if (!lessor.primary()) {
            completion.failed(EtcdError.NOT_PRIMARY_LESSOR.exception());
            return;
          }
          LeaseTimeToLiveResponse.Builder answer = LeaseTimeToLiveResponse.newBuilder().setHeader(kernel.header()).setID(request.getID());
          Lease lease = lessor.find(request.getID());
          if (lease == null) {
            answer.setTTL(-1);
          } else {
            answer.setTTL(lessor.suspended() ? lease.secondsLeftOnStandby(lessor.now()) : lease.secondsLeft(lessor.now())).setGrantedTTL(lease.ttlSeconds());
            if (request.getKeys()) {
              answer.addAllKeys(keys(lease));
            }
          }
          if (lessor.primary()) {
            completion.done(answer.build());
          } else {
            completion.failed(EtcdError.LEADER_CHANGED.exception());
          }
        });
  }

  private static List<ByteString> keys(Lease lease) {
    return lease.keys().stream().map(UnsafeByteOperations::unsafeWrap).toList();
  }

  @Override
  public void leases(LeaseLeasesRequest request, Completion<LeaseLeasesResponse> completion) {
    whenCurrent(
        false,
        completion,
        () -> {
          if (lessor.primary()) {
            completion.done(list());
          } else {
            completion.failed(EtcdError.NOT_PRIMARY_LESSOR.exception());
          }
        });
  }

  /** This member's own copy of the list, in the order of the deadlines it knows of. */
  LeaseLeasesResponse list() {
    record Due(long deadline, long id) {}
    LeaseLeasesResponse.Builder answer = LeaseLeasesResponse.newBuilder().setHeader(kernel.header());
    // The objects for sorting are garbage before those of the response exist. Both together would exceed what the caller has reserved.
    long[] ids =
        lessor.all().stream()
            .map(lease -> new Due(lease.deadline(), lease.id()))
            .sorted(Comparator.comparingLong(Due::deadline).thenComparingLong(Due::id))
            .mapToLong(Due::id)
            .toArray();
    for (long id : ids) {
      answer.addLeases(LeaseStatus.newBuilder().setID(id));
    }
    return answer.build();
  }

  /**
   * Runs the action once leadership is certain enough and all that is committed is applied; usually at once.
   *
   * @param confirm as for {@link #whenLeading}
   */
  private void whenCurrent(boolean confirm, Completion<?> completion, Runnable action) {
    Runnable late = () -> completion.failed(EtcdError.TIMED_OUT_WAITING_FOR_APPLIED_INDEX.exception());
    whenLeading(confirm, completion, () -> whenApplied(APPLY_WAIT_MILLIS, action, late));
  }

  /**
   * @param confirm ask a quorum even if one was asked recently: before saying that a lease does not exist, which a successor may have granted
   */
  private void whenLeading(boolean confirm, Completion<?> completion, Runnable action) {
    if (!lessor.primary()) {
      completion.failed(EtcdError.NOT_PRIMARY_LESSOR.exception());
      return;
    }
    if (!confirm && keeper.confirmed()) {
      action.run();
      return;
    }
    keeper.confirm(
        Completion.of(_ -> action.run(), _ -> completion.failed(EtcdError.NOT_PRIMARY_LESSOR.exception())));
  }

  private void whenApplied(long waitMillis, Runnable action, Runnable late) {
    RaftStatus status = kernel.raft().get();
    if (status.applied() >= status.commit()) {
      action.run();
    } else {
      pollApplied(status.commit(), lessor.now() + TimeUnit.MILLISECONDS.toNanos(waitMillis), action, late);
    }
  }

  private void pollApplied(long index, long until, Runnable action, Runnable late) {
    timer.schedule(
        () -> {
          if (kernel.raft().get().applied() >= index) {
            action.run();
          } else if (lessor.now() < until) {
            pollApplied(index, until, action, late);
          } else {
            late.run();
          }
        },
        APPLY_POLL_MILLIS,
        TimeUnit.MILLISECONDS);
  }
}
