package io.kvorum.server.agent;

import io.kvorum.server.agent.upstream.UpstreamSettings;
import java.nio.file.Path;
import java.util.Optional;

/**
 * All that an agent is told.
 *
 * @param mirror null when nothing is copied
 * @param dataDirectory empty for a temporary directory, in which nothing is saved for a restart
 */
record AgentSettings(UpstreamSettings upstream, LocalSettings local, MirrorSettings mirror, DiscoverySettings discovery, Optional<Path> dataDirectory) {}
