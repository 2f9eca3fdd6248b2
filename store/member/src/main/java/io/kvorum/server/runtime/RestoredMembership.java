package io.kvorum.server.runtime;

import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.config.Discovery;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.runtime.directory.StartException;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Refuses the first start on a restored or imported directory that lacks members which the flags
 * expect. Members that were each restored alone would otherwise each lead a cluster of one.
 *
 * <p>The flags may name fewer members, as kubeadm's do, and may use other names, as the Helm
 * chart's do. A list of one member is also the default, so it proves nothing.
 */
final class RestoredMembership {
  private RestoredMembership() {}

  /** Takes the genesis of a restored directory on which no member has run yet. */
  static void check(ServerConfig config, Genesis genesis) throws StartException {
    if (contradicts(config.cluster(), genesis, PeerUrls.Resolver.SYSTEM)) {
      throw new StartException("data directory refused", reason(config, genesis));
    }
  }

  static boolean contradicts(
      ServerConfig.Cluster flags, Genesis genesis, PeerUrls.Resolver resolver) {
    boolean alone = genesis.contacts().size() == 1;
    // A member that once joined keeps the list of that day, which can name members that have left.
    if ((flags.forceNew() && !flags.forceNewOnce()) || (flags.existing() && !alone)) {
      return false;
    }
    if (!(flags.discovery() instanceof Discovery.Listed)) {
      return alone;
    }
    return flags.initial().size() > 1
        && !flags.initial().values().stream().allMatch(urls -> hasMember(genesis, urls, resolver));
  }

  private static boolean hasMember(Genesis genesis, List<String> urls, PeerUrls.Resolver resolver) {
    // The text is compared first, because the names of members that are not up yet may not resolve.
    return genesis.contacts().stream()
            .anyMatch(member -> !Collections.disjoint(member.peerUrls(), urls))
        || genesis.contacts().stream()
            .anyMatch(member -> resolveEqually(member.peerUrls(), urls, resolver));
  }

  private static boolean resolveEqually(
      List<String> one, List<String> other, PeerUrls.Resolver resolver) {
    try {
      return PeerUrls.same(one, other, resolver);
    } catch (UnknownHostException unknown) {
      return false;
    }
  }

  private static String reason(ServerConfig config, Genesis genesis) {
    String restored =
        genesis.contacts().stream()
            .flatMap(member -> member.peerUrls().stream().map(url -> member.name() + "=" + url))
            .collect(Collectors.joining(","));
    return config.dataDir()
        + " was restored or imported as the cluster "
        + restored
        + ", but "
        + (config.cluster().discovery() instanceof Discovery.Listed
            ? "--initial-cluster names"
            : "the discovery flags expect")
        + " other members, so starting could split the cluster. Restore every member again with the"
        + " complete --initial-cluster and its own --initial-advertise-peer-urls. To repair one"
        + " member of a running cluster, replace it instead (docs/troubleshooting.md). If the"
        + " restored membership is right, start with --initial-cluster="
        + restored;
  }
}
