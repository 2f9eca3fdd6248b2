package io.kvorum.client.registration;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.OpenStream;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Renews a lease with one message on a stream that stays open. After a failure or a timeout, the
 * next renewal opens a new stream, which can go to another member.
 */
final class KeepAliveStream {
  private final long timeoutNanos;
  private final SynchronizationContext context;
  private final ScheduledExecutorService timer;
  private Optional<OpenStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> stream =
      Optional.empty();
  private CompletableFuture<Long> pending = CompletableFuture.completedFuture(0L);

  KeepAliveStream(
      long timeoutNanos, SynchronizationContext context, ScheduledExecutorService timer) {
    this.timeoutNanos = timeoutNanos;
    this.context = context;
    this.timer = timer;
  }

  /** Returns the lease's TTL in seconds, or 0 if it does not exist. */
  CompletableFuture<Long> renew(Channel channel, long lease) {
    if (!pending.isDone() || stream.filter(open -> open.isOn(channel)).isEmpty()) {
      close();
      stream =
          Optional.of(
              new OpenStream<>(
                  channel,
                  LeaseGrpc.getLeaseKeepAliveMethod(),
                  CallOptions.DEFAULT,
                  "the member ended the stream",
                  context,
                  response -> pending.complete(response.getTTL()),
                  status -> pending.completeExceptionally(status.asRuntimeException())));
    }
    OpenStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> used = stream.get();
    Status late =
        Status.DEADLINE_EXCEEDED.withDescription(
            "no response to a keep-alive within "
                + TimeUnit.NANOSECONDS.toMillis(timeoutNanos)
                + " ms");
    SynchronizationContext.ScheduledHandle timeout =
        context.schedule(() -> used.fail(late), timeoutNanos, TimeUnit.NANOSECONDS, timer);
    pending = new CompletableFuture<>();
    pending.whenComplete((ttlSeconds, failure) -> timeout.cancel());
    used.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    return pending;
  }

  /** Ends the stream. A pending renewal is of a lease that has been given up, so it returns 0. */
  void close() {
    stream.ifPresent(OpenStream::cancel);
    pending.complete(0L);
  }
}
