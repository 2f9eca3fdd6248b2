package io.kvorum.server.standby;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.Completion;
import io.kvorum.server.lease.LeaseSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Renews leases at the source for the clients of a standby, on the leader. During a switchover, the
 * two clusters are standbys of each other and no lease expires on either, so the renewal ends here.
 */
final class KeepAliveForwarder implements LeaseSource {
  private static final int IN_FLIGHT_MAX = 4_096;
  private static final Duration CALL_TIME = Duration.ofSeconds(3);

  private final LocalCluster local;
  private final Supplier<Optional<RemoteCluster>> connection;
  private final Executor threads;
  private final Semaphore inFlight = new Semaphore(IN_FLIGHT_MAX);

  /**
   * Creates a forwarder.
   *
   * @param connection has a value while the source responds
   */
  KeepAliveForwarder(
      LocalCluster local, Supplier<Optional<RemoteCluster>> connection, Executor threads) {
    this.local = local;
    this.connection = connection;
    this.threads = threads;
  }

  @Override
  public void renew(long id, Completion<Long> completion) {
    if (!inFlight.tryAcquire()) {
      completion.failed(unavailable("too many renewals are waiting"));
      return;
    }
    try {
      threads.execute(
          () -> {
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

  private long renew(long id) {
    RemoteCluster source =
        connection
            .get()
            .orElseThrow(
                () ->
                    Status.UNAVAILABLE
                        .withDescription("it does not follow the source at the moment")
                        .asRuntimeException());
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
