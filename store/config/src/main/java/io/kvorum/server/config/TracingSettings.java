package io.kvorum.server.config;

import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings of distributed tracing.
 *
 * @param address of the OTLP collector
 * @param samplesPerMillion for calls that bring no sampling decision
 * @param explicit the settings that the user gave, which override the {@code OTEL_} variables
 */
public record TracingSettings(
    String address,
    String serviceName,
    String instanceId,
    int samplesPerMillion,
    Set<Field> explicit) {
  /** A setting that has both a flag and an {@code OTEL_} variable. */
  public enum Field {
    ADDRESS("distributed-tracing-address"),
    SERVICE_NAME("distributed-tracing-service-name"),
    INSTANCE_ID("distributed-tracing-instance-id"),
    SAMPLING_RATE("distributed-tracing-sampling-rate");

    private final String flag;

    Field(String flag) {
      this.flag = flag;
    }

    private boolean isGiven(FlagValues values) {
      return (values.isGiven(flag) || values.isGiven("experimental-" + flag))
          && !values.text(flag).isEmpty();
    }
  }

  /** Returns nothing if tracing is off. */
  static Optional<TracingSettings> of(FlagValues values) {
    if (!values.bool("enable-distributed-tracing")) {
      return Optional.empty();
    }
    // Members that share their configuration, as on Kubernetes, must still be told apart.
    String instance = values.text(Field.INSTANCE_ID.flag);
    return Optional.of(
        new TracingSettings(
            values.text(Field.ADDRESS.flag),
            values.text(Field.SERVICE_NAME.flag),
            instance.isEmpty() ? values.text("name") : instance,
            values.intNumber(Field.SAMPLING_RATE.flag),
            Stream.of(Field.values())
                .filter(field -> field.isGiven(values))
                .collect(Collectors.toUnmodifiableSet())));
  }
}
