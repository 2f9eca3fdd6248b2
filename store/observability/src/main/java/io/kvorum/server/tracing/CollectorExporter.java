package io.kvorum.server.tracing;

import com.google.common.base.Ascii;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.kvorum.server.base.Version;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.tls.ClientChannels;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.exporter.otlp.internal.GrpcExporter;
import io.opentelemetry.exporter.otlp.internal.HttpExporter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.IOException;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.logging.Logger;
import javax.net.ssl.X509TrustManager;

/** Configures OpenTelemetry's exporter for the collector, and counts the results of its batches. */
final class CollectorExporter implements SpanExporter, MetricSource {
  private static final Log LOG = Log.of(CollectorExporter.class);
  private static final List<String> EXPORTER_LOGGERS =
      List.of(GrpcExporter.class.getName(), HttpExporter.class.getName());
  private static final int MESSAGE_CHARACTERS_MAX = 1_000;

  /** The sender for gRPC leaves retries to its channel. */
  private static final Map<String, ?> GRPC_RETRIES =
      Map.of(
          "maxAttempts",
          5.0,
          "initialBackoff",
          "1s",
          "maxBackoff",
          "5s",
          "backoffMultiplier",
          2.0,
          "retryableStatusCodes",
          List.of(
              "CANCELLED",
              "DEADLINE_EXCEEDED",
              "ABORTED",
              "OUT_OF_RANGE",
              "UNAVAILABLE",
              "DATA_LOSS"));

  private final Optional<ManagedChannel> channel;
  private final SpanExporter exporter;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final LongAdder exported = new LongAdder();
  private final LongAdder failed = new LongAdder();

  CollectorExporter(CollectorSettings collector) throws IOException {
    Optional<URI> url = collector.endpoint().httpUrl();
    channel = url.isPresent() ? Optional.empty() : Optional.of(channel(collector));
    exporter = url.isPresent() ? http(url.get(), collector) : grpc(channel.get(), collector);
    // The exporters quote the collector's messages, which may repeat a token.
    for (String name : EXPORTER_LOGGERS) {
      Logger.getLogger(name)
          .setFilter(entry -> {
            String cause = entry.getThrown() == null ? "" : " " + entry.getThrown();
            String error = collector.redact(entry.getMessage() + cause);
            LOG.warn(
                "cannot send spans to the collector",
                "address",
                collector.toString(),
                "error",
                Ascii.truncate(error, MESSAGE_CHARACTERS_MAX, "..."));
            return false;
          });
    }
  }

  private static ManagedChannel channel(CollectorSettings collector) throws IOException {
    Map<String, ?> everyMethod =
        Map.of("name", List.of(Map.of()), "waitForReady", true, "retryPolicy", GRPC_RETRIES);
    ManagedChannel channel =
        ClientChannels.builder(collector.endpoint().address(), collector.tls())
            .userAgent("kvorum/" + Version.kvorum())
            .defaultServiceConfig(Map.of("methodConfig", List.of(everyMethod)))
            .enableRetry()
            .build();
    // This starts to connect in the background.
    channel.getState(true);
    return channel;
  }

  @SuppressWarnings("deprecation") // Only a channel of our own has Unix sockets and our TLS rules.
  private static SpanExporter grpc(ManagedChannel channel, CollectorSettings collector) {
    return OtlpGrpcSpanExporter.builder()
        .setChannel(channel)
        .setHeaders(collector::headers)
        .setCompression(collector.gzip() ? "gzip" : "none")
        .setTimeout(collector.timeout())
        .build();
  }

  private static SpanExporter http(URI url, CollectorSettings collector) throws IOException {
    X509TrustManager trust = (X509TrustManager) collector.tls().trustManager();
    SslContextBuilder context =
        SslContextBuilder.forClient().sslProvider(SslProvider.JDK).trustManager(trust);
    collector.tls().keyManager().ifPresent(context::keyManager);
    return OtlpHttpSpanExporter.builder()
        .setEndpoint(url.toString())
        .setSslContext(((JdkSslContext) context.build()).context(), trust)
        .setHeaders(collector::headers)
        .setCompression(collector.gzip() ? "gzip" : "none")
        .setTimeout(collector.timeout())
        .build();
  }

  /** Returns whether the last attempt to connect with gRPC has failed. */
  boolean isUnreachable() {
    return channel.isPresent()
        && channel.get().getState(false) == ConnectivityState.TRANSIENT_FAILURE;
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    if (isUnreachable()) {
      // After a long outage, gRPC would wait up to two minutes before it connects again.
      channel.ifPresent(ManagedChannel::resetConnectBackoff);
    }
    int count = spans.size();
    CompletableResultCode result = exporter.export(spans);
    return result.whenComplete(() -> (result.isSuccess() ? exported : failed).add(count));
  }

  @Override
  public CompletableResultCode flush() {
    return exporter.flush();
  }

  /** Also ends a request that is under way. It may be called repeatedly. */
  @Override
  public CompletableResultCode shutdown() {
    CompletableResultCode result =
        closed.getAndSet(true) ? CompletableResultCode.ofSuccess() : exporter.shutdown();
    channel.ifPresent(ManagedChannel::shutdownNow);
    return result;
  }

  @Override
  public void collect(MetricsText out) {
    out.counter(
            "kvorum_tracing_exported_spans_total",
            "Spans that the collector has accepted.",
            exported.sum())
        .counter(
            "kvorum_tracing_failed_spans_total",
            "Spans that were dropped after a permanent error or the last retry.",
            failed.sum());
  }
}
