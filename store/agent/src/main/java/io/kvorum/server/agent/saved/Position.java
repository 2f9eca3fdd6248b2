package io.kvorum.server.agent.saved;

import java.time.Duration;

/**
 * The state of the cluster that saved pairs are equal to.
 *
 * @param clusterId 0 if it is unknown
 * @param term the Raft term, or 0 if it is unknown
 * @param historyId empty if it is unknown
 * @param age the time since the cluster last confirmed the pairs
 */
public record Position(long revision, long clusterId, long term, String historyId, Duration age) {}
