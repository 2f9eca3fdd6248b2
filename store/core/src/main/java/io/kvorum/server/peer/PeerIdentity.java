package io.kvorum.server.peer;

import io.grpc.Metadata;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.History;
import io.kvorum.server.cluster.MemberIds;
import java.util.List;
import java.util.function.Supplier;

/**
 * Who this member is to others, and what every call between members says about it.
 *
 * @param clusterId unsigned
 * @param memberId unsigned
 * @param peerUrls where it is reached now
 * @param initialState see {@link Genesis#initialState}
 * @param history the history that its files hold now
 */
public record PeerIdentity(long clusterId, long memberId, Supplier<List<String>> peerUrls, long initialState, Supplier<History> history) {
  static final Metadata.Key<String> CLUSTER = key("kvorum-cluster-id");
  static final Metadata.Key<String> FROM = key("kvorum-from");
  static final Metadata.Key<String> TO = key("kvorum-to");
  static final Metadata.Key<String> INITIAL_STATE = key("kvorum-initial-state");
  static final Metadata.Key<String> HISTORY = key("kvorum-history-id");
  static final Metadata.Key<String> URLS = key("kvorum-peer-urls");

  /** Present on the stream of the control connection. Members of 0.8 use it as a {@link ReturnPath} only with this header. */
  static final Metadata.Key<String> RETURN_PATH = key("kvorum-return-path");

  /** How often the caller wants keepalives on its stream ({@link SilenceWatch}). */
  static final Metadata.Key<String> KEEP_ALIVE_MILLIS = key("kvorum-keepalive-millis");

  /** Present on the stream of the bulk connection. */
  static final Metadata.Key<String> BULK = key("kvorum-bulk");

  static final String CLUSTER_MISMATCH = "cluster ID mismatch";
  static final String MEMBER_MISMATCH = "member ID mismatch";
  static final String STATE_MISMATCH =
      "the members began with different data; restore or import all of them from the same backup, to the same point and with the same options";
  static final String HISTORY_MISMATCH =
      "the members hold different histories, because one of them was emptied, restored or forced into a new cluster. Stop all members, and choose the data to keep"
          + " (docs/troubleshooting.md)";
  /** Members of 0.6 and 0.7 call exactly as those of 0.8 do, so only earlier ones can be recognized. */
  static final String TOO_OLD =
      "one of the members runs a release before 0.8, from which there is no rolling upgrade. Stop all members, and start them with the new release (docs/upgrade-older.md)";
  static final String REMOVED = "the member has been permanently removed from the cluster";

  /** Raft takes equal log positions for equal data, and all restored members begin at the same position. */
  boolean contradicts(long otherInitialState) {
    return initialState != Genesis.UNKNOWN_STATE && otherInitialState != Genesis.UNKNOWN_STATE && initialState != otherInitialState;
  }

  /** Explains {@link #CLUSTER_MISMATCH}. The id of the peer's cluster is hexadecimal, or null if the refusal does not name it. */
  String clusterMismatch(long peer, String peerCluster) {
    return CLUSTER_MISMATCH + ": this member belongs to cluster " + MemberIds.hex(clusterId) + ", but member " + MemberIds.hex(peer) + " belongs to "
        + (peerCluster == null ? "another one" : "cluster " + peerCluster)
        + ". Usually the members first started with different values of --initial-cluster or --initial-cluster-token, an added member started without"
        + " --initial-cluster-state=existing, or a data directory comes from another cluster or restore. Correct the flags of the wrong member and restart it."
        + " If it has had a leader, it keeps its cluster id: move its data directory aside, and replace the member. After a recovery with"
        + " force-new-cluster, the wrong members are those that did not take part in it, even if they are the majority (docs/troubleshooting.md)";
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /** Headers of a call to a member. */
  Metadata headers(long to) {
    Metadata headers = new Metadata();
    headers.put(CLUSTER, MemberIds.hex(clusterId));
    headers.put(FROM, MemberIds.hex(memberId));
    headers.put(TO, MemberIds.hex(to));
    headers.put(INITIAL_STATE, MemberIds.hex(initialState));
    headers.put(HISTORY, MemberIds.hex(history.get().id()));
    headers.put(URLS, String.join(",", peerUrls.get()));
    return headers;
  }
}
