package io.kvorum.server.tracing;

import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.trace.ReadWriteSpan;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SpanProcessor;
import java.util.concurrent.atomic.LongAdder;

/** Counts the spans that end. */
final class SpanCounts implements SpanProcessor, MetricSource {
  private final LongAdder ended = new LongAdder();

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
    out.counter("kvorum_tracing_spans_total", "Sampled spans that have ended.", ended.sum());
  }
}
