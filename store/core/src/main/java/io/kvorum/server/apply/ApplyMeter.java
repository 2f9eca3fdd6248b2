package io.kvorum.server.apply;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.config.GoSyntax;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.Histogram;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/**
 * What requests did to the history and how long that took, from the log and from reads alike; requests that took longer than {@code --warning-apply-duration} are logged. Counts are
 * this member's own since its start.
 */
public final class ApplyMeter implements MetricSource {
  private static final Log LOG = Log.of(ApplyMeter.class);
  private static final int SHOWN_KEY_BYTES = 256;
  private static final double FIRST_SECONDS = 0.0001;
  private static final int BOUNDS = 20;
  private static final String APPLY_HELP = "The latency distributions of v2 apply called by backend.";
  private static final String APPLY = "etcd_server_apply_duration_seconds";

  private volatile long slowNanos;
  private final LongAdder puts = new LongAdder();
  private final LongAdder putBytes = new LongAdder();
  private final LongAdder deletions = new LongAdder();
  private final LongAdder ranges = new LongAdder();
  private final LongAdder txns = new LongAdder();
  private final LongAdder slow = new LongAdder();
  private final Histogram rangeSucceeded = histogram();
  private final Histogram rangeFailed = histogram();
  private final OperationTimes applied = new OperationTimes(ApplyMeter::histogram);
  private final RequestTimes requests = new RequestTimes();
  private volatile boolean installing;

  /**
   * @param slow what takes longer is logged
   */
  public ApplyMeter(Duration slow) {
    this.slowNanos = slow.toNanos();
  }

  /** What callers waited for, of which this is a part. */
  public RequestTimes requests() {
    return requests;
  }

  /** What takes longer is logged from now on; any thread. */
  public void warnAfter(Duration slow) {
    slowNanos = slow.toNanos();
  }

  private static Histogram histogram() {
    return new Histogram(FIRST_SECONDS, BOUNDS);
  }

  void put(int bytes) {
    puts.increment();
    putBytes.add(bytes);
  }

  void deletion() {
    deletions.increment();
  }

  void range() {
    ranges.increment();
  }

  /** A received snapshot is being installed, or no longer. */
  void installing(boolean now) {
    installing = now;
  }

  /** A transaction of more than one operation, as etcd counts them. */
  public void txn(int operations) {
    if (operations > 1) {
      txns.increment();
    }
  }

  /** One request of the log is applied. */
  void applied(RequestKind kind, LogRequest request, Result result, long nanos) {
    OperationTimes.Outcomes outcomes = applied.of(kind, request);
    if (outcomes != null) {
      outcomes.record(!(result instanceof Result.Refusal || result instanceof Result.Rejection), nanos);
    }
    if (nanos > slowNanos) {
      String error = result instanceof Result.Refusal(var reason) ? reason.text() : result instanceof Result.Rejection(var status) ? status.getDescription() : "";
      slow(nanos, "", describe(kind, request), error);
    }
  }

  /** A read of a range from a view. */
  public void range(long nanos, boolean succeeded, RangeRequest request) {
    ranges.increment();
    (succeeded ? rangeSucceeded : rangeFailed).record(nanos);
    if (nanos > slowNanos) {
      String what = "key:\"" + shown(request.getKey()) + "\" range_end:\"" + shown(request.getRangeEnd()) + "\" limit:" + request.getLimit();
      slow(nanos, "read-only range ", what, "");
    }
  }

  /** A transaction that only read. */
  public void readTxn(long nanos, int operations, int requestBytes) {
    ranges.add(operations);
    txn(operations);
    if (nanos > slowNanos) {
      slow(nanos, "read-only txn ", "txn:<size:" + requestBytes + ">", "");
    }
  }

  private void slow(long nanos, String prefix, String request, String error) {
    slow.increment();
    LOG.warn(
        "apply request took too long", "took", text(nanos), "expected-duration", text(slowNanos), "prefix", prefix, "request", request, "error", error);
  }

  private static String text(long nanos) {
    return GoSyntax.text(Duration.ofNanos(nanos));
  }

  /** A key can fill a request, and its escaped form in a log line is several times as long. */
  private static String shown(ByteString key) {
    return key.size() <= SHOWN_KEY_BYTES ? key.toStringUtf8() : key.substring(0, SHOWN_KEY_BYTES).toStringUtf8() + "...";
  }

  /** Without values: they may be secrets. */
  private static String describe(RequestKind kind, LogRequest request) {
    if (kind == RequestKind.PUT || kind == RequestKind.PUT_WITH_LEASE) {
      PutRequest put = kind == RequestKind.PUT ? request.getPut() : request.getPutWithLease().getPut();
      return "put:<key:\"" + shown(put.getKey()) + "\" value_size:" + put.getValue().size() + " >";
    }
    return OperationTimes.name(kind) + ":<size:" + request.getSerializedSize() + " >";
  }

  @Override
  public void collect(MetricsText out) {
    out.counter("etcd_mvcc_put_total", "Total number of puts seen by this member.", puts.sum())
        .counter("etcd_mvcc_delete_total", "Total number of deletes seen by this member.", deletions.sum())
        .counter("etcd_mvcc_range_total", "Total number of ranges seen by this member.", ranges.sum())
        .counter("etcd_mvcc_txn_total", "Total number of txns seen by this member.", txns.sum())
        .gauge("etcd_debugging_mvcc_total_put_size_in_bytes", "The total size of put kv pairs seen by this member.", putBytes.sum())
        .gauge(
            "etcd_server_snapshot_apply_in_progress_total", "1 if the server is applying the incoming snapshot. 0 if none.", installing ? 1 : 0)
        .counter("etcd_server_slow_apply_total", "The total number of slow apply requests (likely overloaded from slow disk).", slow.sum());
    applied.collect(out, APPLY, APPLY_HELP, (operation, success) -> MetricsText.labels("op", operation, "success", success, "version", "v3"));
    requests.collect(out);
    String help = "The latency distributions of txn.Range";
    out.histogram("etcd_server_range_duration_seconds", help, MetricsText.labels("success", "true"), rangeSucceeded)
        .histogram("etcd_server_range_duration_seconds", help, MetricsText.labels("success", "false"), rangeFailed);
  }
}
