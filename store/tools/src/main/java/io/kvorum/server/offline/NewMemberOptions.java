package io.kvorum.server.offline;

import io.kvorum.client.TextFile;
import io.kvorum.server.cluster.Bootstrap;
import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.cluster.ClusterFlags;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.config.ServerConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Who a member is whose data directory is made: the options of {@code etcdutl snapshot restore}, read and checked as the server does. */
final class NewMemberOptions {
  @Option(names = "--name", paramLabel = "NAME", description = "this member's name (default: default)")
  private String name;

  @Option(names = "--data-dir", paramLabel = "DIR", description = "the directory to create (default: NAME.etcd)")
  private String dataDir;

  @Option(names = "--initial-cluster", paramLabel = "MEMBERS", description = "all members of the new cluster: NAME=PEERURL,... (default: only this member)")
  private String initialCluster;

  @Option(names = "--initial-cluster-token", paramLabel = "TOKEN", description = "distinguishes this cluster from others with the same URLs (default: etcd-cluster)")
  private String token;

  @Option(names = "--initial-advertise-peer-urls", paramLabel = "URLS", description = "this member's peer URLs (default: http://localhost:2380)")
  private String peerUrls;

  @Option(names = "--config-file", paramLabel = "FILE", description = "the member's configuration file, which supplies its name, directories, peer URLs, members and token")
  private String configFile;

  /** @throws IllegalArgumentException with the server's refusal */
  ServerConfig config() {
    List<String> flags = new ArrayList<>();
    if (configFile != null) {
      // The last value of a flag counts, so the options of the command override these.
      ServerConfig ofFile = parse(List.of("--config-file=" + configFile));
      for (String key : List.of("name", "data-dir", "wal-dir", "initial-cluster", "initial-advertise-peer-urls")) {
        add(flags, "--" + key, ofFile.options().given().get(key));
      }
      add(flags, "--initial-cluster-token", ofFile.cluster().token());
    }
    flags.addAll(ownFlags());
    return parse(flags);
  }

  /** Returns the options as the user gave them, for a command that is suggested instead. */
  List<String> flags() {
    List<String> flags = ownFlags();
    add(flags, "--config-file", configFile);
    return flags;
  }

  private List<String> ownFlags() {
    List<String> flags = new ArrayList<>();
    add(flags, "--name", name);
    add(flags, "--data-dir", dataDir);
    add(flags, "--initial-cluster", initialCluster);
    add(flags, "--initial-cluster-token", token);
    add(flags, "--initial-advertise-peer-urls", peerUrls);
    return flags;
  }

  private static ServerConfig parse(List<String> flags) {
    return switch (new ConfigParser(FlagTable.create(), TextFile::read).parse(flags, Map.of())) {
      case Parsed.Serve serve -> serve.config();
      case Parsed.Refused refused -> throw new IllegalArgumentException(refused.reason());
      case Parsed.Print print -> throw new IllegalArgumentException(print.err().strip());
    };
  }

  private static void add(List<String> flags, String flag, String value) {
    if (value != null) {
      flags.add(flag + "=" + value);
    }
  }

  /** The identities of a cluster that is founded so. */
  static Genesis genesis(ServerConfig config) throws BootstrapException {
    ServerConfig.Cluster cluster = config.cluster();
    ClusterFlags flags = new ClusterFlags(config.name(), cluster.advertisePeerUrls(), cluster.initial(), cluster.token(), false);
    return new Bootstrap(flags, (urls, millis) -> Optional.empty(), PeerUrls.Resolver.SYSTEM).run();
  }
}
