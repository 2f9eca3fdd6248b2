package io.kvorum.server.config;

import java.util.Optional;

/**
 * The settings of distributed tracing.
 *
 * @param address of the OTLP collector
 * @param samplesPerMillion for calls that bring no sampling decision
 */
public record TracingSettings(
    String address, String serviceName, String instanceId, int samplesPerMillion) {
  /** Returns nothing if tracing is off. */
  static Optional<TracingSettings> of(FlagValues values) {
    if (!values.bool("enable-distributed-tracing")) {
      return Optional.empty();
    }
    // Members that share their configuration, as on Kubernetes, must still be told apart.
    String instance = values.text("distributed-tracing-instance-id");
    return Optional.of(
        new TracingSettings(
            values.text("distributed-tracing-address"),
            values.text("distributed-tracing-service-name"),
            instance.isEmpty() ? values.text("name") : instance,
            values.intNumber("distributed-tracing-sampling-rate")));
  }
}
