package io.kvorum.server.tracing;

import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.ReadWriteSpan;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.util.Collection;
import java.util.concurrent.atomic.LongAdder;

/** Counts the spans that end, and the results of their export. */
final class SpanCounts implements SpanProcessor, MetricSource {
  private final LongAdder ended = new LongAdder();
  private final LongAdder exported = new LongAdder();
  private final LongAdder rejected = new LongAdder();
  private final LongAdder failed = new LongAdder();

  /** Wraps an exporter that uses the sender, and whose results are therefore complete at once. */
  SpanExporter counting(SpanExporter exporter, RetryingSender sender) {
    return new SpanExporter() {
      @Override
      public CompletableResultCode export(Collection<SpanData> spans) {
        int count = spans.size();
        CompletableResultCode result = exporter.export(spans);
        if (result.isSuccess()) {
          int lost = Math.clamp(sender.lastRejected(), 0, count);
          rejected.add(lost);
          exported.add(count - lost);
        } else {
          failed.add(count);
        }
        return result;
      }

      @Override
      public CompletableResultCode flush() {
        return exporter.flush();
      }

      @Override
      public CompletableResultCode shutdown() {
        return exporter.shutdown();
      }
    };
  }

  @Override
  public void onStart(Context parent, ReadWriteSpan span) {}

  @Override
  public boolean isStartRequired() {
    return false;
  }

  @Override
  public void onEnd(ReadableSpan span) {
    ended.increment();
  }

  @Override
  public boolean isEndRequired() {
    return true;
  }

  @Override
  public void collect(MetricsText out) {
    out.counter("kvorum_tracing_spans_total", "Sampled spans that have ended.", ended.sum())
        .counter(
            "kvorum_tracing_exported_spans_total",
            "Spans that the collector has accepted.",
            exported.sum())
        .counter(
            "kvorum_tracing_rejected_spans_total",
            "Spans that the collector has rejected in a partial success.",
            rejected.sum())
        .counter(
            "kvorum_tracing_failed_spans_total",
            "Spans that were dropped after a permanent error or the last retry.",
            failed.sum());
  }
}
