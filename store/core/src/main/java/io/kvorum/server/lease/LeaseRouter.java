package io.kvorum.server.lease;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Kernel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Brings a question about leases to the leader: this member itself, or by forwarding. What fails because nobody leads, or because the one that was asked leads
 * no more, is tried again every {@value #RETRY_MILLIS} ms within the request limit. A forwarded question is also asked again as soon as another member leads,
 * because a leader that hangs neither answers nor fails.
 */
final class LeaseRouter {
  static final long RETRY_MILLIS = 50;

  private final Kernel kernel;
  private final ScheduledExecutorService timer;
  private final LongSupplier nanoClock;

  /** The forwarded calls without an outcome. Whoever removes a call continues its attempt. */
  private final Set<Forwarded> forwarded = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean watchingLeader = new AtomicBoolean();

  /** @param nanoClock monotonic */
  LeaseRouter(Kernel kernel, ScheduledExecutorService timer, LongSupplier nanoClock) {
    this.kernel = kernel;
    this.timer = timer;
    this.nanoClock = nanoClock;
  }

  /** Asks this member's own lessor. */
  @FunctionalInterface
  interface Local<A> {
    void ask(Completion<A> completion);
  }

  /** Asks the leader across the network. */
  @FunctionalInterface
  interface Remote<A> {
    void ask(long leader, Completion<A> completion);
  }

  <A> void ask(Local<A> local, Remote<A> remote, Completion<A> completion) {
    new Attempt<>(local, remote, completion).run();
  }

  private static boolean notPrimary(StatusRuntimeException reason) {
    return EtcdError.NOT_PRIMARY_LESSOR.text().equals(reason.getStatus().getDescription());
  }

  private void watchLeader() {
    if (!watchingLeader.get() && watchingLeader.compareAndSet(false, true)) {
      timer.schedule(this::repeatForNewLeader, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void repeatForNewLeader() {
    watchingLeader.set(false);
    if (!forwarded.isEmpty()) {
      watchLeader();
    }
    long leader = kernel.raft().get().leader();
    for (Forwarded call : forwarded) {
      if (leader != 0 && leader != call.leader() && forwarded.remove(call)) {
        call.attempt().run();
      }
    }
  }

  private record Forwarded(Runnable attempt, long leader, int number) {}

  /** One question on its way, until it is answered or out of time. */
  private final class Attempt<A> implements Runnable {
    private final Local<A> local;
    private final Remote<A> remote;
    private final Completion<A> completion;
    private final long startNanos = nanoClock.getAsLong();
    private int forwards;

    Attempt(Local<A> local, Remote<A> remote, Completion<A> completion) {
      this.local = local;
      this.remote = remote;
      this.completion = completion;
    }

    @Override
    public void run() {
      RaftStatus status = kernel.raft().get();
      if (status.isLeader()) {
        local.ask(localOutcome());
      } else if (status.leader() != 0) {
        forward(status.leader());
      } else {
        again(EtcdError.NO_LEADER);
      }
    }

    private void forward(long leader) {
      Forwarded call = new Forwarded(this, leader, ++forwards);
      forwarded.add(call);
      watchLeader();
      remote.ask(
          leader,
          Completion.of(
              answer -> {
                if (forwarded.remove(call)) {
                  completion.done(answer);
                }
              },
              _ -> {
                if (forwarded.remove(call)) {
                  again(EtcdError.TIMED_OUT);
                }
              }));
    }

    private Completion<A> localOutcome() {
      return Completion.of(
          completion::done,
          reason -> {
            if (notPrimary(reason)) {
              again(EtcdError.NOT_PRIMARY_LESSOR);
            } else {
              completion.failed(reason);
            }
          });
    }

    /** @param last what to answer when time is up */
    void again(EtcdError last) {
      long spent = TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - startNanos);
      if (spent + RETRY_MILLIS > kernel.limits().requestMillis()) {
        completion.failed(last.exception());
      } else {
        timer.schedule(this, RETRY_MILLIS, TimeUnit.MILLISECONDS);
      }
    }
  }
}
