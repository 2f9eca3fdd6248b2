/**
 * Decides whether the application is ready, by the rules of the kubelet's probes.
 *
 * <p>{@link io.kvorum.server.agent.probe.ReadinessMonitor} runs the probes that a {@link
 * io.kvorum.server.agent.probe.ReadinessSettings} describes.
 */
package io.kvorum.server.agent.probe;
