package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.kvorum.operator.users.identity.Declaration;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * What a pod asks for by its label and annotations.
 *
 * @param declaration which cluster, which prefixes, which service
 * @param mirror prefixes that the agent keeps a copy of
 * @param port of the agent on loopback
 * @param metricsPort of the agent's health and metrics; absent for the first free one
 * @param resources of the agent's container
 * @param dns how the pod resolves registered services
 * @param registration present when the pod is to be found by others
 */
public record Wish(
    Declaration declaration, List<String> mirror, int port, OptionalInt metricsPort, ResourceRequirements resources, boolean staleReads, Dns dns,
    boolean continuousReadiness, Optional<Registration> registration) {

  /**
   * The DNS annotations.
   *
   * @param port the loopback port on which the agent serves DNS, if the pod names one
   * @param resolver whether the agent is to be the pod's resolver
   * @param fallback whether the previous nameservers are to follow the agent
   * @param keepExpired how long instances stay after a mass expiry, or zero
   */
  public record Dns(OptionalInt port, boolean resolver, boolean fallback, Duration keepExpired) {}

  /**
   * How the pod is registered.
   *
   * @param port number or name of a container port, empty for the only one
   * @param metadata of the entry, in the order of the annotation
   * @param readiness URL in place of the container's readinessProbe, empty for the probe
   * @param drainSeconds between the entry's end and the application's SIGTERM; absent for the default
   */
  public record Registration(String port, Map<String, String> metadata, String readiness, OptionalInt drainSeconds) {}
}
