package io.kvorum.server.tracing;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.server.kv.TxnKind;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.Tracer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The spans that etcd 3.7 makes below the span of a call. They name keys, and never values. */
final class OperationSpans {
  static final int KEY_BYTES_MAX = 512;

  private OperationSpans() {}

  /**
   * Returns the span for a request, if etcd has one.
   *
   * @param streamed whether the response comes in several messages
   */
  static Optional<SpanBuilder> of(Tracer tracer, Object request, boolean streamed) {
    return Optional.ofNullable(
        switch (request) {
          case RangeRequest range when streamed ->
              range(tracer.spanBuilder("range_streaming"), range);
          case RangeRequest range ->
              range(tracer.spanBuilder("range"), range)
                  .setAttribute("keys_only", range.getKeysOnly());
          case PutRequest put -> tracer.spanBuilder("put").setAttribute("key", text(put.getKey()));
          case DeleteRangeRequest delete ->
              tracer
                  .spanBuilder("delete_range")
                  .setAttribute("range_begin", text(delete.getKey()))
                  .setAttribute("range_end", text(delete.getRangeEnd()));
          case TxnRequest txn -> txn(tracer.spanBuilder("txn"), txn);
          case CompactionRequest compaction ->
              tracer
                  .spanBuilder("compact")
                  .setAttribute("is_physical", compaction.getPhysical())
                  .setAttribute("rev", compaction.getRevision());
          case LeaseGrantRequest grant ->
              tracer
                  .spanBuilder("lease_grant")
                  .setAttribute("id", grant.getID())
                  .setAttribute("ttl", grant.getTTL());
          case LeaseRevokeRequest revoke ->
              tracer.spanBuilder("lease_revoke").setAttribute("id", revoke.getID());
          case LeaseKeepAliveRequest renewal ->
              tracer.spanBuilder("lease_renew").setAttribute("id", renewal.getID());
          default -> null;
        });
  }

  static SpanBuilder watch(Tracer tracer, WatchCreateRequest watch) {
    return tracer
        .spanBuilder("watch")
        .setAttribute("key", text(watch.getKey()))
        .setAttribute("range_end", text(watch.getRangeEnd()))
        .setAttribute("start_rev", watch.getStartRevision())
        .setAttribute("progress_notify", watch.getProgressNotify())
        .setAttribute("prev_kv", watch.getPrevKv())
        .setAttribute("fragment", watch.getFragment());
  }

  private static SpanBuilder range(SpanBuilder span, RangeRequest range) {
    return span.setAttribute("range_begin", text(range.getKey()))
        .setAttribute("range_end", text(range.getRangeEnd()))
        .setAttribute("rev", range.getRevision())
        .setAttribute("limit", range.getLimit())
        .setAttribute("count_only", range.getCountOnly());
  }

  private static SpanBuilder txn(SpanBuilder span, TxnRequest txn) {
    List<RequestOp> success = txn.getSuccessList();
    long firstLease =
        success.stream()
            .filter(RequestOp::hasRequestPut)
            .map(op -> op.getRequestPut().getLease())
            .findFirst()
            .orElse(-1L);
    return span.setAttribute(
            "compare_first_key", firstKey(txn.getCompareList().stream().map(Compare::getKey)))
        .setAttribute("success_first_key", firstKey(success.stream().map(OperationSpans::key)))
        .setAttribute("success_first_type", success.isEmpty() ? "" : type(success.getFirst()))
        .setAttribute("success_first_lease", firstLease)
        .setAttribute("compare_len", txn.getCompareCount())
        .setAttribute("success_len", txn.getSuccessCount())
        .setAttribute("failure_len", txn.getFailureCount())
        .setAttribute("read_only", TxnKind.of(txn) != TxnKind.WRITE);
  }

  private static String firstKey(Stream<ByteString> keys) {
    return text(keys.filter(key -> !key.isEmpty()).findFirst().orElse(ByteString.EMPTY));
  }

  private static ByteString key(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_PUT -> op.getRequestPut().getKey();
      case REQUEST_RANGE -> op.getRequestRange().getKey();
      case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange().getKey();
      case REQUEST_TXN, REQUEST_NOT_SET -> ByteString.EMPTY;
    };
  }

  private static String type(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_PUT -> "put";
      case REQUEST_RANGE -> "range";
      case REQUEST_DELETE_RANGE -> "delete_range";
      case REQUEST_TXN -> "txn";
      case REQUEST_NOT_SET -> "";
    };
  }

  /** Bytes that are not UTF-8 become U+FFFD, because a collector would refuse the whole batch. */
  private static String text(ByteString key) {
    return key.substring(0, Math.min(key.size(), KEY_BYTES_MAX)).toStringUtf8();
  }
}
