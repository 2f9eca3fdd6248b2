package io.kvorum.server.bootstrap;

import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.cluster.ClusterFlags;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.config.Discovery;
import io.kvorum.server.config.ServerConfig;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Determines the initial members of a cluster from flags, DNS SRV records or v3 discovery. */
public final class InitialMembers {
  private InitialMembers() {}

  /**
   * Returns the cluster flags for a member's first start. With v3 discovery, this waits without a
   * timeout for the other members to register.
   */
  public static ClusterFlags flags(ServerConfig config)
      throws BootstrapException, InterruptedException {
    ServerConfig.Cluster cluster = config.cluster();
    Map<String, List<String>> members =
        switch (cluster.discovery()) {
          case Discovery.Listed listed -> cluster.initial();
          case Discovery.Domain domain ->
              new SrvDiscovery(new DnsLookup(""), PeerUrls.Resolver.SYSTEM)
                  .members(domain, config.name(), cluster.advertisePeerUrls());
          case Discovery.Registry registry -> discover(registry, config);
        };
    return new ClusterFlags(
        config.name(), cluster.advertisePeerUrls(), members, cluster.token(), cluster.existing());
  }

  private static Map<String, List<String>> discover(
      Discovery.Registry settings, ServerConfig config)
      throws BootstrapException, InterruptedException {
    List<String> urls = config.cluster().advertisePeerUrls();
    if (config.cluster().existing()) {
      throw new BootstrapException(
          "discovery URL should not be set when joining existing initial cluster; name its members"
              + " in --initial-cluster instead of --discovery-endpoints");
    }
    String own =
        urls.stream().map(url -> config.name() + "=" + url).collect(Collectors.joining(","));
    long id = MemberIds.founder(urls, settings.token());
    try (RemoteDiscoveryStore registry = RemoteDiscoveryStore.open(settings)) {
      String all =
          new V3Discovery(registry, TimeUnit.SECONDS::sleep, settings.token(), id).join(own);
      try {
        return ClusterFlags.parseInitialCluster(all);
      } catch (BootstrapException malformed) {
        throw V3Discovery.refusal("invalid peer URL", malformed.getMessage());
      }
    }
  }
}
