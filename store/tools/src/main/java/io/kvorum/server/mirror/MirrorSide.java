package io.kvorum.server.mirror;

import io.kvorum.client.Cluster;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.server.standby.RemoteCluster;
import java.io.IOException;

/** The source or the destination of a mirror. */
record MirrorSide(Cluster cluster, ConnectionLimits limits) {
  RemoteCluster open(int turn) throws IOException {
    return RemoteCluster.of(cluster, limits, turn);
  }
}
