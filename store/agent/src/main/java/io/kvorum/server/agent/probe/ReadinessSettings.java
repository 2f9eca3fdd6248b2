package io.kvorum.server.agent.probe;

import java.util.Optional;

/**
 * How the agent decides whether the application is ready.
 *
 * @param startup must succeed once before the readiness probe runs
 * @param readiness without it, the application is ready as soon as it has started
 * @param successThreshold the consecutive successes that make the application ready
 * @param failureThreshold the consecutive failures that make it not ready
 */
public record ReadinessSettings(
    Optional<ProbeSettings> startup,
    Optional<ProbeSettings> readiness,
    int successThreshold,
    int failureThreshold) {
  /** The application is ready for as long as the agent runs. */
  public static final ReadinessSettings ALWAYS =
      new ReadinessSettings(Optional.empty(), Optional.empty(), 1, 1);

  /** Returns the URL of the readiness probe, or {@code none}. */
  @Override
  public String toString() {
    return readiness.map(probe -> probe.target().toString()).orElse("none");
  }
}
