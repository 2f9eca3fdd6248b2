package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Probe;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.objects.ContainerArguments;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Gives a readiness probe to an agent before 0.4.0. Such an agent takes only a period and a plain
 * URL. Without a URL, it checks that the registered port is open.
 */
final class LegacyProbeArguments {
  /** These agents have no thresholds, and react to the first result. */
  private static final int PERIOD_SECONDS_MAX = 5;

  private static final Pattern URL =
      Pattern.compile(
          "none|(http|tcp|grpc)://(127\\.0\\.0\\.1|localhost|\\[::1]):[0-9]+"
              + "(/([-A-Za-z0-9._~!$&'()*+,;=:@/?]|%[0-9A-Fa-f]{2})*+)?");

  private LegacyProbeArguments() {}

  /**
   * Returns the arguments.
   *
   * @param annotated the URL that replaces the readiness probe's handler, or empty
   */
  static List<String> of(
      RegisteredPort port, String annotated, AgentVersion version, Consumer<String> warnings) {
    Optional<Probe> probe = port.container().map(Container::getReadinessProbe);
    Optional<String> url = Optional.of(annotated).filter(URL.asMatchPredicate());
    if (url.isEmpty() && !annotated.isEmpty()) {
      warnings.accept(version.ignores("this value of " + InjectionKeys.REGISTER_READINESS));
    }
    if (url.isEmpty() && probe.isPresent()) {
      Container container = port.container().orElseThrow();
      url = url(probe.get(), container);
      if (url.isEmpty()) {
        warnings.accept(
            ("the readinessProbe of the container %s cannot be run by an agent of version %s; the"
                    + " pod is registered while port %d is open. To check something else, set %s")
                .formatted(
                    container.getName(),
                    version.text(),
                    port.number(),
                    InjectionKeys.REGISTER_READINESS.name()));
      } else if (probe.map(Probe::getTimeoutSeconds).orElse(1) > 1) {
        warnings.accept(version.ignores("timeoutSeconds of the readinessProbe"));
      }
    }
    int period = Math.clamp(probe.map(Probe::getPeriodSeconds).orElse(1), 1, PERIOD_SECONDS_MAX);
    return Stream.concat(
            url
                .filter(text ->
                    !text.equals("tcp://127.0.0.1:" + port.number()) || text.equals(annotated))
                .stream()
                .map(text -> "--readiness=" + ContainerArguments.literal(text)),
            Stream.of("--readiness-period=" + period + "s"))
        .toList();
  }

  private static Optional<String> url(Probe probe, Container container) {
    if (!ProbeUrls.isRequest(probe)
        || ProbeUrls.mistake(probe, container).isPresent()
        || !ProbeUrls.headers(probe).isEmpty()) {
      return Optional.empty();
    }
    String url = ProbeUrls.url(probe, container);
    return url.matches("(?s)[a-z]+://:.*")
        ? Optional.of(url.replaceFirst("://:", "://127.0.0.1:")).filter(URL.asMatchPredicate())
        : Optional.empty();
  }
}
