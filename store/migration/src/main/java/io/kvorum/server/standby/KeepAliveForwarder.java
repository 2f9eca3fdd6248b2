package io.kvorum.server.standby;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.Completion;
import io.kvorum.server.lease.LeaseSource;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionService;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Renews leases at the source for the clients of a standby, on the leader. During a switchover, the
 * two clusters are standbys of each other and no lease expires on either, so the renewal ends here.
 */
final class KeepAliveForwarder implements LeaseSource {
  private static final int IN_FLIGHT_MAX = 4_096;
  private static final Duration CALL_TIME = Duration.ofSeconds(3);
  private static final long HEDGE_MILLIS = 500;

  private final LocalCluster local;
  private final Supplier<List<RemoteCluster>> connections;
  private final Executor threads;
  private final Semaphore inFlight = new Semaphore(IN_FLIGHT_MAX);
  private volatile Optional<RemoteCluster> respondedLast = Optional.empty();

  /**
   * Creates a forwarder.
   *
   * @param connections has one for each endpoint of the source that responds
   */
  KeepAliveForwarder(
      LocalCluster local, Supplier<List<RemoteCluster>> connections, Executor threads) {
    this.local = local;
    this.connections = connections;
    this.threads = threads;
  }

  @Override
  public void renew(long id, Completion<Long> completion) {
    if (!inFlight.tryAcquire()) {
      completion.failed(unavailable("too many renewals are waiting"));
      return;
    }
    try {
      threads.execute(() -> {
        long ttlSeconds;
        try {
          ttlSeconds = renew(id);
        } catch (RuntimeException failed) {
          // The source's own status would be about the standby's login, not the client's.
          completion.failed(unavailable(Calls.reason(Status.fromThrowable(failed))));
          return;
        } finally {
          inFlight.release();
        }
        completion.done(ttlSeconds);
      });
    } catch (RejectedExecutionException stopping) {
      inFlight.release();
      completion.failed(EtcdError.SERVER_STOPPED.exception());
    }
  }

  /**
   * Asks the endpoint that responded last, and one more after each failure and after every {@value
   * #HEDGE_MILLIS} ms of silence. A lease would expire before a hung connection is given up.
   */
  private long renew(long id) {
    CompletionService<Long> finished = new ExecutorCompletionService<>(threads);
    IdentityHashMap<Future<Long>, RemoteCluster> asked = new IdentityHashMap<>();
    Status failure =
        Status.UNAVAILABLE.withDescription("it does not follow the source at the moment");
    int failures = 0;
    long deadline = System.nanoTime() + CALL_TIME.toNanos();
    try {
      while (System.nanoTime() - deadline < 0) {
        List<RemoteCluster> unasked =
            connections.get().stream().filter(source -> !asked.containsValue(source)).toList();
        if (!unasked.isEmpty()) {
          RemoteCluster next = respondedLast.filter(unasked::contains).orElse(unasked.getFirst());
          asked.put(finished.submit(() -> renewAt(next, id)), next);
        } else if (failures == asked.size()) {
          throw failure.asRuntimeException();
        }
        Future<Long> attempt = finished.poll(HEDGE_MILLIS, TimeUnit.MILLISECONDS);
        if (attempt == null) {
          continue;
        }
        if (attempt.state() == Future.State.SUCCESS) {
          respondedLast = Optional.of(asked.get(attempt));
          return attempt.resultNow();
        }
        failure = Status.fromThrowable(attempt.exceptionNow());
        failures++;
      }
      throw Status.UNAVAILABLE
          .withDescription("no endpoint responded within " + CALL_TIME.toSeconds() + " seconds")
          .asRuntimeException();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw EtcdError.SERVER_STOPPED.exception();
    } finally {
      asked.keySet().forEach(attempt -> attempt.cancel(true));
    }
  }

  private long renewAt(RemoteCluster source, long id) {
    if (!source.follows(local.clusterId())) {
      return source.renew(List.of(id), CALL_TIME).getFirst().getTTL();
    }
    long ttl = local.lessor().ttl(id);
    return ttl > 0 ? ttl : source.grantedTtls(List.of(id)).getOrDefault(id, 0L);
  }

  private static StatusRuntimeException unavailable(String reason) {
    return Status.UNAVAILABLE
        .withDescription("kvorum: this standby cannot renew the lease at its source: " + reason)
        .asRuntimeException();
  }
}
