package io.kvorum.server.tracing;

import static com.google.common.base.Preconditions.checkArgument;

import io.grpc.ServerInterceptor;
import io.kvorum.server.base.Version;
import io.kvorum.server.config.TracingSettings;
import io.kvorum.server.config.TracingSettings.Field;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.resources.ResourceBuilder;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A member's tracer and its exporter. By default, at most {@value #QUEUED_SPANS_MAX} spans wait for
 * the collector, and one batch is under way. Further spans are dropped, so no call waits for it.
 */
public final class Tracing implements AutoCloseable {
  static final int QUEUED_SPANS_MAX = 2_048;
  static final int BATCH_SPANS_MAX = 512;

  private static final Log LOG = Log.of(Tracing.class);
  private static final int CONFIGURED_SPANS_MAX = 1 << 20;
  private static final int EXPORT_INTERVAL_MILLIS = 5_000;
  private static final long FLUSH_SECONDS = 5;
  private static final long FLUSH_SECONDS_IF_UNREACHABLE = 1;
  private static final double MILLION = 1_000_000;

  private final CollectorExporter exporter;
  private final SpanCounts counts;
  private final SdkTracerProvider provider;
  private final Tracer tracer;

  private Tracing(TracingSettings flags, OtelVariables variables, CollectorSettings collector)
      throws IOException {
    this.exporter = new CollectorExporter(collector);
    this.counts = new SpanCounts();
    this.provider =
        SdkTracerProvider.builder()
            .setResource(resource(flags, variables))
            .setSampler(sampler(flags, variables))
            .addSpanProcessor(counts)
            .addSpanProcessor(batching(exporter, collector.timeout(), variables))
            .build();
    this.tracer = provider.get("io.kvorum", Version.kvorum());
  }

  /**
   * Starts tracing, unless a variable disables it. As in etcd, a member serves even if the
   * collector's settings are unusable; it then logs an error, and this returns nothing.
   *
   * @param environment has the {@code OTEL_} variables, which explicit flags override
   */
  public static Optional<Tracing> start(TracingSettings flags, Map<String, String> environment) {
    OtelVariables variables = new OtelVariables(environment);
    if (variables.isTrue("OTEL_SDK_DISABLED")
        || variables.oneOf("OTEL_TRACES_EXPORTER", "otlp", "none").equals(Optional.of("none"))) {
      if (!flags.explicit().contains(Field.ADDRESS)) {
        LOG.warn("tracing is off because of OTEL_SDK_DISABLED or OTEL_TRACES_EXPORTER");
        return Optional.empty();
      }
      LOG.warn(
          "tracing stays on because --distributed-tracing-address overrides OTEL_SDK_DISABLED and"
              + " OTEL_TRACES_EXPORTER");
    }
    try {
      CollectorSettings collector = CollectorSettings.of(flags, variables);
      Tracing tracing = new Tracing(flags, variables, collector);
      LOG.info(
          "distributed tracing setup enabled",
          "address",
          collector.toString(),
          "protocol",
          collector.endpoint().protocol(),
          "sampling-rate",
          flags.samplesPerMillion(),
          "sampler",
          tracing.provider.getSampler().getDescription());
      return Optional.of(tracing);
    } catch (IOException | IllegalArgumentException unusable) {
      LOG.error(
          "tracing is off; correct --distributed-tracing-address or the TLS files in the"
              + " OTEL_EXPORTER_OTLP_ variables",
          "error",
          unusable.getMessage());
      return Optional.empty();
    }
  }

  static Resource resource(TracingSettings flags, OtelVariables variables) {
    Map<String, String> attributes =
        variables
            .parse(
                "OTEL_RESOURCE_ATTRIBUTES", "percent-encoded KEY=VALUE,...", OtelVariables::pairs)
            .orElse(Map.of());
    ResourceBuilder resource =
        Resource.builder()
            .put("service.name", flags.serviceName())
            .put("service.instance.id", flags.instanceId());
    attributes.forEach(resource::put);
    variables.text("OTEL_SERVICE_NAME").ifPresent(name -> resource.put("service.name", name));
    if (flags.explicit().contains(Field.SERVICE_NAME)) {
      resource.put("service.name", flags.serviceName());
    }
    if (flags.explicit().contains(Field.INSTANCE_ID)) {
      resource.put("service.instance.id", flags.instanceId());
    }
    return resource.build();
  }

  static Sampler sampler(TracingSettings flags, OtelVariables variables) {
    Sampler ofFlag =
        Sampler.parentBased(Sampler.traceIdRatioBased(flags.samplesPerMillion() / MILLION));
    if (flags.explicit().contains(Field.SAMPLING_RATE)) {
      return ofFlag;
    }
    return variables
        .parse(
            "OTEL_TRACES_SAMPLER",
            "always_on, always_off or traceidratio, optionally after parentbased_",
            name -> namedSampler(name.toLowerCase(Locale.ROOT), variables))
        .orElse(ofFlag);
  }

  private static Sampler namedSampler(String name, OtelVariables variables) {
    String rootName = name.replaceFirst("^parentbased_", "");
    Sampler root =
        switch (rootName) {
          case "always_on" -> Sampler.alwaysOn();
          case "always_off" -> Sampler.alwaysOff();
          case "traceidratio" ->
              Sampler.traceIdRatioBased(
                  variables
                      .parse("OTEL_TRACES_SAMPLER_ARG", "a number from 0 to 1", Tracing::ratio)
                      .orElse(1.0));
          default -> throw new IllegalArgumentException("unknown sampler");
        };
    return rootName.equals(name) ? root : Sampler.parentBased(root);
  }

  private static double ratio(String text) {
    double ratio = Double.parseDouble(text);
    checkArgument(ratio >= 0 && ratio <= 1);
    return ratio;
  }

  private static BatchSpanProcessor batching(
      SpanExporter exporter, Duration timeout, OtelVariables variables) {
    int queue =
        variables
            .number("OTEL_BSP_MAX_QUEUE_SIZE", 1, CONFIGURED_SPANS_MAX)
            .orElse(QUEUED_SPANS_MAX);
    int batch =
        variables
            .number("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 1, CONFIGURED_SPANS_MAX)
            .orElse(BATCH_SPANS_MAX);
    int delayMillis =
        variables
            .number("OTEL_BSP_SCHEDULE_DELAY", 0, Integer.MAX_VALUE)
            .orElse(EXPORT_INTERVAL_MILLIS);
    return BatchSpanProcessor.builder(exporter)
        // The exporter must give up first, so that only one batch is under way.
        .setExporterTimeout(timeout.plusSeconds(1))
        .setMaxQueueSize(queue)
        .setMaxExportBatchSize(Math.min(batch, queue))
        // Without any delay, the SDK's thread would spin while it is idle.
        .setScheduleDelay(Duration.ofMillis(Math.max(1, delayMillis)))
        .build();
  }

  /**
   * Returns the interceptor that makes spans. It must run before all that can delay a call.
   *
   * @param metrics receives the tracer's source
   */
  public ServerInterceptor interceptor(List<MetricSource> metrics) {
    metrics.add(counts);
    metrics.add(exporter);
    return new TracingInterceptor(tracer);
  }

  Tracer tracer() {
    return tracer;
  }

  /** Marks in a call's span when its request is proposed, and when the result arrives. */
  public Proposals marking(Proposals proposals) {
    return new TracedProposals(proposals);
  }

  /** Sends the remaining spans, for at most {@value #FLUSH_SECONDS} seconds. */
  @Override
  public void close() {
    long seconds = exporter.isUnreachable() ? FLUSH_SECONDS_IF_UNREACHABLE : FLUSH_SECONDS;
    if (!provider.shutdown().join(seconds, TimeUnit.SECONDS).isSuccess()) {
      LOG.warn("the last spans have not reached the collector");
    }
    exporter.shutdown();
  }
}
