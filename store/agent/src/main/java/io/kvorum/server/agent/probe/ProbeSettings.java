package io.kvorum.server.agent.probe;

import java.time.Duration;

/**
 * One probe, with the fields of a pod's probe that do not depend on its purpose.
 *
 * @param initialDelay the time from the agent's start to the first probe
 * @param period the time between the starts of two probes
 * @param timeout the time for one probe, including its name lookups and redirects
 */
public record ProbeSettings(
    ProbeTarget target,
    ProbeHeaders headers,
    Duration initialDelay,
    Duration period,
    Duration timeout) {}
