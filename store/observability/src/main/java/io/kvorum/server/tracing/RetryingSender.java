package io.kvorum.server.tracing;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.client.Backoff;
import io.kvorum.server.logging.Log;
import io.opentelemetry.common.ComponentLoader;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.common.export.GrpcResponse;
import io.opentelemetry.sdk.common.export.GrpcSender;
import io.opentelemetry.sdk.common.export.GrpcSenderProvider;
import io.opentelemetry.sdk.common.export.GrpcStatusCode;
import io.opentelemetry.sdk.common.export.MessageWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Adds OTLP's retries, throttling and partial success to the SDK's exporter. Both transports carry
 * the same messages, so the SDK's exporter for gRPC serves both.
 *
 * <p>Sending blocks the batch processor's only thread. Therefore one batch is under way at a time,
 * and a pause also holds back the next batch.
 */
final class RetryingSender implements GrpcSender {
  private static final Log LOG = Log.of(RetryingSender.class);
  private static final long FIRST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LAST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long THROTTLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MESSAGE_CHARACTERS_MAX = 1_000;

  // These are field numbers in OTLP's trace_service.proto.
  private static final int PARTIAL_SUCCESS = 1;
  private static final int REJECTED_SPANS = 1;
  private static final int ERROR_MESSAGE = 2;

  private final Transport transport;
  private final CollectorSettings collector;
  private final Duration batchTimeout;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Map<String, Long> nextWarningNanos = new HashMap<>();
  private long nextRequestNanos = System.nanoTime();
  private long lastRejected;

  RetryingSender(Transport transport, CollectorSettings collector, Duration batchTimeout) {
    this.transport = transport;
    this.collector = collector;
    this.batchTimeout = batchTimeout;
  }

  /** Gives the exporter this sender without a ServiceLoader, which needs native metadata. */
  ComponentLoader loader() {
    GrpcSenderProvider provider = config -> this;
    return new ComponentLoader() {
      @Override
      public <T> Iterable<T> load(Class<T> type) {
        return type.isInstance(provider) ? List.of(type.cast(provider)) : List.of();
      }
    };
  }

  /** Returns how many spans the collector reported as rejected in its last successful response. */
  long lastRejected() {
    return lastRejected;
  }

  @Override
  public void send(
      MessageWriter request, Consumer<GrpcResponse> onResponse, Consumer<Throwable> onError) {
    ByteArrayOutputStream encoded = new ByteArrayOutputStream(request.getContentLength());
    try {
      request.writeMessage(encoded);
      lastRejected = readPartialSuccess(deliver(encoded.toByteArray()));
      onResponse.accept(new Success());
    } catch (IOException | DroppedBatchException e) {
      onError.accept(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      onError.accept(e);
    }
  }

  private ByteString deliver(byte[] request) throws DroppedBatchException, InterruptedException {
    awaitPause();
    long deadline = System.nanoTime() + batchTimeout.toNanos();
    for (int attempt = 1; ; attempt++) {
      long timeout = Math.min(collector.timeout().toNanos(), deadline - System.nanoTime());
      switch (transport.send(request, Duration.ofNanos(timeout))) {
        case Transport.Accepted accepted -> {
          return accepted.response();
        }
        case Transport.Failed failed -> {
          if (failed.retryable()) {
            nextRequestNanos = System.nanoTime() + pauseNanos(attempt, failed.delay());
          }
          if (!failed.retryable() || nextRequestNanos - deadline >= 0) {
            throw new DroppedBatchException(
                "a batch for the collector at %s is dropped after attempt %d (%s): %s"
                    .formatted(collector, attempt, failed.status(), forLog(failed.message())));
          }
          awaitPause();
        }
      }
    }
  }

  /** The backoff starts from the collector's delay, if any, and never falls below it. */
  static long pauseNanos(int failures, Duration delay) {
    long asked = Math.clamp(TimeUnit.NANOSECONDS.convert(delay), 0, THROTTLE_NANOS_MAX);
    long first = asked > 0 ? asked : FIRST_PAUSE_NANOS;
    long last = Math.max(asked, LAST_PAUSE_NANOS);
    return Math.max(asked, Backoff.pause(ThreadLocalRandom.current(), first, last, failures));
  }

  private void awaitPause() throws DroppedBatchException, InterruptedException {
    if (closed.await(nextRequestNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
      throw new DroppedBatchException("a batch is dropped because the member stops");
    }
  }

  /** Warns about a partial success, and returns the number of rejected spans. */
  private long readPartialSuccess(ByteString response) {
    UnknownFieldSet partial;
    try {
      partial =
          UnknownFieldSet.parseFrom(bytes(UnknownFieldSet.parseFrom(response), PARTIAL_SUCCESS));
    } catch (InvalidProtocolBufferException malformed) {
      warn("the collector's response is not OTLP; check the endpoint and the protocol", 0, "");
      return 0;
    }
    List<Long> counts = partial.getField(REJECTED_SPANS).getVarintList();
    long rejected = counts.isEmpty() ? 0 : counts.getLast();
    String message = bytes(partial, ERROR_MESSAGE).toStringUtf8();
    if (rejected > 0) {
      warn("the collector has rejected spans, which are not sent again", rejected, message);
    } else if (!message.isEmpty()) {
      warn("the collector has accepted spans with a warning", 0, message);
    }
    return rejected;
  }

  private static ByteString bytes(UnknownFieldSet message, int field) {
    return ByteString.copyFrom(message.getField(field).getLengthDelimitedList());
  }

  private void warn(String event, long rejected, String reason) {
    long now = System.nanoTime();
    if (now - nextWarningNanos.getOrDefault(event, now) >= 0) {
      nextWarningNanos.put(event, now + WARNING_INTERVAL_NANOS);
      LOG.warn(
          event, "address", collector.toString(), "rejected", rejected, "reason", forLog(reason));
    }
  }

  private String forLog(String message) {
    return Ascii.truncate(collector.redact(message), MESSAGE_CHARACTERS_MAX, "...");
  }

  /** Ends a pause or a request at once. Any thread may call this, also repeatedly. */
  @Override
  public CompletableResultCode shutdown() {
    closed.countDown();
    transport.close();
    return CompletableResultCode.ofSuccess();
  }

  /** The SDK logs this exception, at a limited rate. It needs no stack trace. */
  private static final class DroppedBatchException extends Exception {
    private static final long serialVersionUID = 1L;

    DroppedBatchException(String message) {
      super(message, null, false, false);
    }
  }

  private static final class Success implements GrpcResponse {
    @Override
    public GrpcStatusCode getStatusCode() {
      return GrpcStatusCode.OK;
    }

    @Override
    public String getStatusDescription() {
      return "";
    }

    @Override
    public byte[] getResponseMessage() {
      return new byte[0];
    }
  }
}
