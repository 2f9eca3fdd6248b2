package io.kvorum.server.agent;

import io.kvorum.server.agent.probe.ProbeHeaders;
import io.kvorum.server.agent.probe.ProbeSettings;
import io.kvorum.server.agent.probe.ProbeTarget;
import io.kvorum.server.agent.probe.ReadinessSettings;
import io.kvorum.server.config.GoSyntax;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The flags of the readiness and startup probes. They mirror the fields of a pod's probes. */
final class ProbeOptions {
  private static final Duration PERIOD_MIN = Duration.ofMillis(100);
  private static final Duration TIMEOUT_MIN = Duration.ofMillis(1);

  /** A pod's probe has its times as 32-bit numbers of seconds. */
  private static final Duration TIME_MAX = Duration.ofSeconds(Integer.MAX_VALUE);

  @Option(
      names = "--readiness",
      paramLabel = "PROBE",
      description = {
        "how to check whether the application is ready: http://HOST:PORT/PATH (or https, h2c),"
            + " tcp://HOST:PORT, grpc://HOST:PORT[/SERVICE] (or grpcs), or none; an empty HOST is"
            + " the registered one",
        "(default: tcp at the registered address, or none if that is a host name)"
      })
  private String readiness;

  @Option(
      names = "--readiness-header",
      paramLabel = "NAME:VALUE",
      description = "a header of the HTTP readiness probe; repeat the flag for each header")
  private List<String> readinessHeaders = new ArrayList<>();

  @Option(
      names = "--readiness-initial-delay",
      paramLabel = "TIME",
      defaultValue = "0s",
      description = "time before the first readiness probe (default: ${DEFAULT-VALUE})")
  private String readinessInitialDelay;

  @Option(
      names = "--readiness-period",
      paramLabel = "TIME",
      defaultValue = "1s",
      description = "time between two readiness probes (default: ${DEFAULT-VALUE})")
  private String readinessPeriod;

  @Option(
      names = "--readiness-timeout",
      paramLabel = "TIME",
      defaultValue = "1s",
      description = "time after which a readiness probe fails (default: ${DEFAULT-VALUE})")
  private String readinessTimeout;

  @Option(
      names = "--readiness-success-threshold",
      paramLabel = "N",
      defaultValue = "1",
      description = "successes in a row that register the instance (default: ${DEFAULT-VALUE})")
  private int successThreshold;

  @Option(
      names = "--readiness-failure-threshold",
      paramLabel = "N",
      defaultValue = "3",
      description = "failures in a row that remove the instance (default: ${DEFAULT-VALUE})")
  private int failureThreshold;

  @Option(
      names = "--startup",
      paramLabel = "PROBE",
      defaultValue = "none",
      description =
          "a probe that must pass once before the readiness probe runs, in the form of --readiness"
              + " (default: ${DEFAULT-VALUE})")
  private String startup;

  @Option(
      names = "--startup-header",
      paramLabel = "NAME:VALUE",
      description = "a header of the HTTP startup probe; repeat the flag for each header")
  private List<String> startupHeaders = new ArrayList<>();

  @Option(
      names = "--startup-initial-delay",
      paramLabel = "TIME",
      defaultValue = "0s",
      description = "time before the first startup probe (default: ${DEFAULT-VALUE})")
  private String startupInitialDelay;

  @Option(
      names = "--startup-period",
      paramLabel = "TIME",
      defaultValue = "1s",
      description = "time between two startup probes (default: ${DEFAULT-VALUE})")
  private String startupPeriod;

  @Option(
      names = "--startup-timeout",
      paramLabel = "TIME",
      defaultValue = "1s",
      description = "time after which a startup probe fails (default: ${DEFAULT-VALUE})")
  private String startupTimeout;

  /**
   * Returns the probes of an application.
   *
   * @param address the registered HOST:PORT
   * @throws IllegalArgumentException if a flag is wrong
   */
  ReadinessSettings settings(String address) {
    String host = address.substring(0, address.lastIndexOf(':'));
    String byDefault =
        ProbeTarget.literal(host).isPresent()
            ? "tcp://" + address.substring(host.length())
            : "none";
    ProbeFlags startupFlags =
        new ProbeFlags(
            "--startup",
            startup,
            startupHeaders,
            startupInitialDelay,
            startupPeriod,
            startupTimeout);
    ProbeFlags readinessFlags =
        new ProbeFlags(
            "--readiness",
            readiness == null ? byDefault : readiness,
            readinessHeaders,
            readinessInitialDelay,
            readinessPeriod,
            readinessTimeout);
    return new ReadinessSettings(
        startupFlags.settings(host),
        readinessFlags.settings(host),
        threshold("--readiness-success-threshold", successThreshold),
        threshold("--readiness-failure-threshold", failureThreshold));
  }

  private static int threshold(String flag, int value) {
    if (value < 1) {
      throw new IllegalArgumentException(flag + " must be at least 1");
    }
    return value;
  }

  /** The flags that both probes have, each of which begins with {@code flag}. */
  private record ProbeFlags(
      String flag,
      String url,
      List<String> headers,
      String initialDelay,
      String period,
      String timeout) {
    Optional<ProbeSettings> settings(String defaultHost) {
      Optional<ProbeTarget> target = ProbeTarget.parse(flag, url, defaultHost);
      if (!headers.isEmpty() && target.filter(it -> it.protocol().isHttp()).isEmpty()) {
        throw new IllegalArgumentException(flag + "-header needs an HTTP probe in " + flag);
      }
      ProbeHeaders parsedHeaders = ProbeHeaders.parse(flag + "-header", headers);
      Duration parsedDelay = time("-initial-delay", initialDelay, Duration.ZERO);
      Duration parsedPeriod = time("-period", period, PERIOD_MIN);
      Duration parsedTimeout = time("-timeout", timeout, TIMEOUT_MIN);
      return target.map(
          it -> new ProbeSettings(it, parsedHeaders, parsedDelay, parsedPeriod, parsedTimeout));
    }

    private Duration time(String suffix, String text, Duration min) {
      String message =
          "%s%s must be a time from %dms to %ds, such as 5s"
              .formatted(flag, suffix, min.toMillis(), TIME_MAX.toSeconds());
      Duration time;
      try {
        time = GoSyntax.duration(text);
      } catch (IllegalArgumentException malformed) {
        throw new IllegalArgumentException(message, malformed);
      }
      if (time.compareTo(min) < 0 || time.compareTo(TIME_MAX) > 0) {
        throw new IllegalArgumentException(message);
      }
      return time;
    }
  }
}
