package io.kvorum.server.runtime;

import io.kvorum.server.bootstrap.InitialMembers;
import io.kvorum.server.cluster.Bootstrap;
import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.cluster.ClusterFlags;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.config.Discovery;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.logging.Log;
import io.kvorum.server.peer.GrpcPeerDirectory;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.FirstStart;
import io.kvorum.server.runtime.directory.ForceGuard;
import io.kvorum.server.runtime.directory.LostDataGuard;
import io.kvorum.server.runtime.directory.StartException;
import java.io.IOException;
import java.util.Optional;

/**
 * Reads the genesis of a starting member, or creates it from the flags and the other members.
 *
 * <p>A member that has only waited for its cluster has promised nothing, so corrected flags replace
 * its genesis. Flags that name no other member do so only if they cannot split a cluster: they must
 * not be the default, and the first cluster must have needed this member's vote to form.
 */
final class GenesisLoader {
  private static final Log LOG = Log.of(GenesisLoader.class);
  private static final String DEFAULT_MEMBERS = "default=http://localhost:2380";

  private final ServerConfig config;
  private final DataDirectory directory;
  private final PeerNetwork network;
  private final FirstStart firstStart;
  private final GenesisFile file;

  GenesisLoader(
      ServerConfig config, DataDirectory directory, PeerNetwork network, FirstStart firstStart) {
    this.config = config;
    this.directory = directory;
    this.network = network;
    this.firstStart = firstStart;
    this.file = new GenesisFile(directory.member());
  }

  /** The result is durable. */
  Genesis load() throws StartException, IOException, DataDirectory.RefusedException {
    try {
      Genesis known = file.read();
      return known == null ? create() : confirm(known);
    } catch (BootstrapException.DataLost lost) {
      throw new StartException(StartException.DAMAGED, lost.getMessage());
    } catch (BootstrapException refused) {
      throw new StartException("failed to start", refused.getMessage());
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new StartException(
          "failed to start", "stopped while waiting for the other members of the new cluster");
    }
  }

  private Genesis create()
      throws BootstrapException, InterruptedException, StartException, IOException {
    String dataDir = config.dataDir().toString();
    LOG.info("Initialize and start etcd server", "data-dir", dataDir, "dir-type", "empty");
    Genesis genesis = bootstrapWithoutEtcd(InitialMembers.flags(config));
    if (genesis.contacts().size() > 1
        && config.cluster().forceNew()
        && !ForceGuard.isJoining(config.cluster())) {
      throw LostDataGuard.forcedWithoutData(config.dataDir());
    }
    return store(genesis);
  }

  private Genesis store(Genesis genesis) throws IOException {
    directory.logGuard().check();
    directory.guardAgainstEtcd();
    LostDataGuard.markUnannounced(directory.member());
    file.write(genesis);
    return genesis;
  }

  private Genesis confirm(Genesis known)
      throws InterruptedException, StartException, IOException, DataDirectory.RefusedException {
    Optional<Genesis> corrected = corrected(known);
    if (corrected.isPresent()) {
      LOG.warn(
          "the initial cluster has changed; using the new one, because this member has no data yet",
          "cluster-id-before",
          MemberIds.hex(known.clusterId()),
          "cluster-id",
          MemberIds.hex(corrected.get().clusterId()));
      directory.forgetIdentity();
      firstStart.deleteState();
      return store(corrected.get());
    }
    String dataDir = config.dataDir().toString();
    LOG.info("server has already been initialized", "data-dir", dataDir, "dir-type", "member");
    if (config.cluster().discovery() instanceof Discovery.Registry) {
      LOG.warn(
          "discovery token is ignored since cluster already initialized; valid logs are found",
          "wal-dir",
          directory.log().toString());
    }
    if (directory.isFreshlyRestored()) {
      RestoredMembership.check(config, known);
    }
    directory.guardAgainstEtcd();
    return known;
  }

  private Optional<Genesis> corrected(Genesis known)
      throws InterruptedException, IOException, DataDirectory.RefusedException {
    ServerConfig.Cluster cluster = config.cluster();
    // A member that has joined a running cluster must not found one because a flag was left out.
    boolean founder = known.founders().stream().anyMatch(member -> member.id() == known.memberId());
    if (!(cluster.discovery() instanceof Discovery.Listed)
        || cluster.forceNew()
        || !(founder || cluster.existing())
        || !firstStart.isBlank()) {
      return Optional.empty();
    }
    if (cluster.initial().size() < 2) {
      String given = config.options().given().getOrDefault("initial-cluster", "");
      boolean named = !given.isEmpty() && !given.equals(DEFAULT_MEMBERS);
      if (!named && known.contacts().size() == 1) {
        return Optional.empty();
      }
      if (!named || !founder || known.contacts().size() > 2) {
        return keep(
            "--initial-cluster names no other member, which could split the cluster. Name all"
                + " members, or delete this data directory to start a cluster of one; it holds no"
                + " data");
      }
    }
    try {
      return Optional.of(bootstrap(InitialMembers.flags(config)))
          .filter(
              now -> now.clusterId() != known.clusterId() || now.memberId() != known.memberId());
    } catch (BootstrapException unusable) {
      return keep(unusable.getMessage());
    }
  }

  private static Optional<Genesis> keep(String reason) {
    LOG.warn("keeping the initial cluster of the first start", "reason", reason);
    return Optional.empty();
  }

  /** For a member that joins, etcd peers matter only as the reason why it could not. */
  private Genesis bootstrapWithoutEtcd(ClusterFlags flags)
      throws BootstrapException, StartException {
    if (!flags.existing()) {
      EtcdPeerGuard.requireNone(network.etcdProbe(), flags);
    }
    try {
      return bootstrap(flags);
    } catch (BootstrapException refused) {
      if (flags.existing()) {
        EtcdPeerGuard.requireNone(network.etcdProbe(), flags);
      }
      throw refused;
    }
  }

  private Genesis bootstrap(ClusterFlags flags) throws BootstrapException {
    GrpcPeerDirectory peers = new GrpcPeerDirectory(network.channels());
    return new Bootstrap(flags, peers, PeerUrls.Resolver.SYSTEM).run();
  }
}
