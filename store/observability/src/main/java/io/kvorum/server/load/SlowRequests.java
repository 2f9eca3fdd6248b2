package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.kvorum.protocol.v1.SlowRequest;
import io.kvorum.server.config.GoSyntax;
import io.kvorum.server.logging.Log;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Logs the requests that took longer than {@code --warning-unary-request-duration} with etcd's
 * message, and keeps the newest ones. Thread-safe.
 */
public final class SlowRequests {
  static final int KEPT = 256;

  private static final Log LOG = Log.of(SlowRequests.class);
  private static final int KEY_BYTES_MAX = 256;

  /** The newest comes first. */
  private final Deque<SlowRequest> recent = new ArrayDeque<>();

  private volatile long slowNanos = Long.MAX_VALUE;

  public void warnAfter(Duration duration) {
    slowNanos = duration.toNanos();
  }

  boolean isSlow(long nanos) {
    return nanos > slowNanos;
  }

  /** Returns a bounded copy of a key. */
  static ByteString cut(ByteString key) {
    return ByteString.copyFrom(key.substring(0, Math.min(key.size(), KEY_BYTES_MAX)).toByteArray());
  }

  void add(SlowRequest request, MeteredMethod method, String remote) {
    if (method.timed()) {
      synchronized (this) {
        recent.addFirst(request);
        if (recent.size() > KEPT) {
          recent.removeLast();
        }
      }
    }
    // The escapes leave only printable ASCII, so a client cannot write to a terminal.
    LOG.warn(
        "request stats",
        "start time",
        Instant.ofEpochMilli(request.getStartUnixMillis()).toString(),
        "time spent",
        text(request.getDurationMicros()),
        "time queued",
        text(request.getQueuedMicros()),
        "remote",
        remote,
        "user",
        TextFormat.escapeBytes(request.getClient().getUserBytes()),
        "response type",
        "/" + method.fullName(),
        "key",
        TextFormat.escapeBytes(request.getKey()),
        "range end",
        TextFormat.escapeBytes(request.getRangeEnd()),
        "limit",
        request.getLimit(),
        "request size",
        request.getRequestBytes(),
        "response count",
        request.getCount(),
        "response size",
        request.getResponseBytes(),
        "status",
        request.getCode());
  }

  private static String text(long micros) {
    return GoSyntax.text(Duration.of(micros, ChronoUnit.MICROS));
  }

  /** Returns the newest requests of one user or, if that is empty, of all. */
  synchronized List<SlowRequest> newest(String user, int limit) {
    return recent.stream()
        .filter(request -> user.isEmpty() || request.getClient().getUser().equals(user))
        .limit(limit)
        .toList();
  }
}
