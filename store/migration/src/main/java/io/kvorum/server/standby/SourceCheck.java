package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import io.kvorum.client.HistoryId;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.authpb.Role;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.SourceIdentity;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.protocol.internal.StoredStandby;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a source says about itself, and the checks of whether it continues this cluster's history.
 * {@link SnapshotEvidence} judges a source that has compacted past this cluster.
 *
 * @param revision the revision of this cluster, which was read before the source's
 */
record SourceCheck(
    LocalCluster local,
    RemoteCluster source,
    long revision,
    ResponseHeader header,
    SourceIdentity identity) {
  static final String OLDER_USERS =
      "the source lacks changes of users or roles that this cluster has";

  static SourceCheck of(LocalCluster local, RemoteCluster source) throws IOException {
    long revision = local.revision();
    ResponseHeader header = source.header();
    String history = source.historyId();
    // Clusters with the same flags have the same id, but each has its own history id.
    if (header.getClusterId() == local.clusterId()
        && !history.isEmpty()
        && history.equals(HistoryId.format(local.members().history().id()))) {
      throw new IOException(
          "--standby-of leads to this cluster itself; set it to the endpoints of the source");
    }
    local.lag().sourceReported(header.getRevision());
    return new SourceCheck(
        local,
        source,
        revision,
        header,
        SourceIdentity.newBuilder().setHistory(history).setTerm(header.getRaftTerm()).build());
  }

  /**
   * Returns true if the source has this cluster's data at this cluster's revision, and false if
   * that revision cannot be compared.
   *
   * @throws DivergedException if the source is behind or has other data
   */
  boolean proveKeys() throws DivergedException {
    requireNotBehind();
    if (local.state().getSeeding() || source.compactedAbove(revision) > revision) {
      return false;
    }
    KeyHistory.compare(source, local.history(), revision);
    return true;
  }

  void requireNotBehind() throws DivergedException {
    if (header.getRevision() < revision) {
      throw new DivergedException(
          "the source is at revision "
              + header.getRevision()
              + ", but this cluster is at "
              + revision);
    }
  }

  /** Requires the cluster and the history that the standby has followed so far. */
  void requireSameIdentity() throws DivergedException {
    StoredStandby state = local.state();
    SourceIdentity known = state.getIdentity();
    if (header.getClusterId() != state.getSourceCluster()) {
      throw DivergedException.doubt(
          "the cluster at --standby-of has the id %x instead of %x"
              .formatted(header.getClusterId(), state.getSourceCluster()));
    }
    // A member of a release without history ids sends none.
    if (!known.getHistory().isEmpty()
        && !identity.getHistory().isEmpty()
        && !known.getHistory().equals(identity.getHistory())) {
      throw DivergedException.doubt(
          "the source no longer has the history id " + known.getHistory());
    }
    if (identity.getTerm() < known.getTerm()) {
      throw DivergedException.doubt(
          "the source went back from Raft term " + known.getTerm() + " to " + identity.getTerm());
    }
  }

  /**
   * Requires users and roles that later changes can have made of ours. Each change, apart from
   * enabling authentication, raises the auth revision by one.
   */
  static void requireLaterUsers(StoredAuth ours, StoredAuth theirs) throws DivergedException {
    long changes =
        (ours.getEnabled() && !theirs.getEnabled() ? 1 : 0)
            + differences(passwords(ours), passwords(theirs))
            + differences(roles(ours), roles(theirs));
    if (Math.max(1, theirs.getRevision()) - Math.max(1, ours.getRevision()) < changes) {
      throw DivergedException.doubt(OLDER_USERS);
    }
  }

  private static Map<ByteString, ByteString> passwords(StoredAuth auth) {
    return auth.getUsersList().stream().collect(Collectors.toMap(User::getName, User::getPassword));
  }

  private static Map<ByteString, Set<Permission>> roles(StoredAuth auth) {
    return auth.getRolesList().stream()
        .collect(Collectors.toMap(Role::getName, role -> Set.copyOf(role.getKeyPermissionList())));
  }

  private static <V> long differences(Map<ByteString, V> one, Map<ByteString, V> other) {
    return Stream.concat(one.keySet().stream(), other.keySet().stream())
        .distinct()
        .filter(name -> !Objects.equals(one.get(name), other.get(name)))
        .count();
  }
}
