package io.kvorum.server.apply;

import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.metrics.Histogram;
import io.kvorum.server.metrics.MetricsText;

/**
 * Request latencies on this member, from the call to the response, for both writes and reads. A
 * request counts as successful when the store responds, even with an error. It counts as failed
 * when it is abandoned before that.
 */
public final class RequestTimes {
  private static final double FIRST_SECONDS = 0.001;
  private static final int BOUNDS = 14;

  private final OperationTimes times =
      new OperationTimes(() -> new Histogram(FIRST_SECONDS, BOUNDS));
  private final OperationTimes.Outcomes ranges = times.named("Range");
  private final OperationTimes.Outcomes readTxns = times.named("ReadonlyTxn");

  /** Returns the histograms for a request in the Raft log, or null if it is not recorded. */
  public OperationTimes.Outcomes of(LogRequest request) {
    return times.of(RequestKind.of(request), request);
  }

  /** Returns the histograms for range requests outside transactions. */
  public OperationTimes.Outcomes ranges() {
    return ranges;
  }

  /** Returns the histograms for read-only transactions. */
  public OperationTimes.Outcomes readTxns() {
    return readTxns;
  }

  void collect(MetricsText out) {
    times.collect(
        out,
        "etcd_server_request_duration_seconds",
        "Response latency distribution in seconds for each type.",
        (operation, success) -> MetricsText.labels("success", success, "type", operation));
  }
}
