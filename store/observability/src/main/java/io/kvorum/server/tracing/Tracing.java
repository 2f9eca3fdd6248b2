package io.kvorum.server.tracing;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ServerInterceptor;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.kvorum.server.base.Proposals;
import io.kvorum.server.base.Version;
import io.kvorum.server.config.TracingSettings;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.tls.ClientChannels;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A member's tracer and its exporter. At most {@value #QUEUED_SPANS_MAX} spans wait for the
 * collector, and one batch is under way. Further spans are dropped, so no call waits for it.
 */
public final class Tracing implements AutoCloseable {
  static final int QUEUED_SPANS_MAX = 2_048;
  static final int BATCH_SPANS_MAX = 512;

  private static final Log LOG = Log.of(Tracing.class);
  private static final Duration EXPORT_INTERVAL = Duration.ofSeconds(5);
  private static final Duration EXPORT_TIMEOUT = Duration.ofSeconds(10);
  private static final long FLUSH_SECONDS = 5;
  private static final long FLUSH_SECONDS_IF_UNREACHABLE = 1;
  private static final double MILLION = 1_000_000;

  private final ManagedChannel collector;
  private final SpanCounts counts;
  private final SdkTracerProvider provider;
  private final Tracer tracer;

  private Tracing(TracingSettings settings, ManagedChannel collector) {
    this.collector = collector;
    this.counts = new SpanCounts();
    SpanExporter exporter =
        OtlpGrpcSpanExporter.builder()
            .setComponentLoader(ChannelSender.loader(collector))
            .setTimeout(EXPORT_TIMEOUT)
            .build();
    Resource resource =
        Resource.builder()
            .put("service.name", settings.serviceName())
            .put("service.instance.id", settings.instanceId())
            .build();
    Sampler withoutParent = Sampler.traceIdRatioBased(settings.samplesPerMillion() / MILLION);
    this.provider =
        SdkTracerProvider.builder()
            .setResource(resource)
            .setSampler(Sampler.parentBased(withoutParent))
            .addSpanProcessor(counts)
            .addSpanProcessor(
                BatchSpanProcessor.builder(counts.counting(exporter))
                    .setMaxQueueSize(QUEUED_SPANS_MAX)
                    .setMaxExportBatchSize(BATCH_SPANS_MAX)
                    .setScheduleDelay(EXPORT_INTERVAL)
                    .build())
            .build();
    this.tracer = provider.get("io.kvorum", Version.kvorum());
  }

  /**
   * Starts tracing. As in etcd, a member serves even if the collector's address is unusable; it
   * then logs an error, and this returns nothing.
   */
  public static Optional<Tracing> start(TracingSettings settings) {
    ManagedChannel collector;
    try {
      Address address = Address.parse(settings.address().replaceFirst("^dns:///", ""), false);
      collector = ClientChannels.builder(address, Tls.DEFAULT).build();
    } catch (IOException | IllegalArgumentException unusable) {
      LOG.error(
          "tracing is off because --distributed-tracing-address is unusable; set it to HOST:PORT",
          "error",
          unusable.getMessage());
      return Optional.empty();
    }
    // This starts to connect in the background.
    collector.getState(true);
    Tracing tracing = new Tracing(settings, collector);
    LOG.info(
        "distributed tracing setup enabled",
        "address",
        settings.address(),
        "sampling-rate",
        settings.samplesPerMillion());
    return Optional.of(tracing);
  }

  /**
   * Returns the interceptor that makes spans. It must run before all that can delay a call.
   *
   * @param metrics receives the tracer's source
   */
  public ServerInterceptor interceptor(List<MetricSource> metrics) {
    metrics.add(counts);
    return new TracingInterceptor(tracer);
  }

  /** Marks in a call's span when its request is proposed, and when the result arrives. */
  public Proposals marking(Proposals proposals) {
    return new TracedProposals(proposals);
  }

  /** Sends the remaining spans, for at most {@value #FLUSH_SECONDS} seconds. */
  @Override
  public void close() {
    boolean unreachable = collector.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
    long seconds = unreachable ? FLUSH_SECONDS_IF_UNREACHABLE : FLUSH_SECONDS;
    if (!provider.shutdown().join(seconds, TimeUnit.SECONDS).isSuccess()) {
      LOG.warn("the last spans have not reached the collector at --distributed-tracing-address");
    }
    collector.shutdownNow();
  }
}
