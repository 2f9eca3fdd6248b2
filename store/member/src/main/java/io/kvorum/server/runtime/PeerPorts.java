package io.kvorum.server.runtime;

import io.grpc.ServerServiceDefinition;
import io.kvorum.server.backup.service.ChainMarks;
import io.kvorum.server.config.Urls;
import io.kvorum.server.front.GrpcPort;
import io.kvorum.server.front.HttpRoutes;
import io.kvorum.server.front.PortTls;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.maintenance.CompactionHashService;
import io.kvorum.server.peer.PeerService;
import io.kvorum.server.peer.RepairService;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The ports on which the other members call this one. */
final class PeerPorts implements AutoCloseable {
  private static final int BODY_BYTES = 64 << 10;
  private static final int PING_MILLIS = 1_000;
  private static final GrpcPort.Bounds BOUNDS =
      new GrpcPort.Bounds(
          PeerService.MESSAGE_BYTES_MAX,
          BODY_BYTES,
          Integer.MAX_VALUE,
          PING_MILLIS,
          true,
          0,
          0,
          false);

  private final List<ServerServiceDefinition> served;
  private final HttpRoutes http;
  private final List<GrpcPort> ports = new ArrayList<>();

  PeerPorts(Consensus consensus, Services services, ChainMarks chains, EtcdPeerGuard etcdPeers) {
    Replica replica = consensus.replica;
    Kernel kernel = consensus.context.kernel();
    Threads threads = consensus.context.threads();
    var peers =
        new PeerService(
            consensus.identity,
            replica.members(),
            consensus.transport,
            consensus.node,
            consensus.received,
            services.localLeases,
            services.promotion,
            services.hash,
            chains::set);
    var repair =
        new RepairService(
            replica.store(),
            consensus.node,
            replica.machine(),
            threads.diskReaders(),
            threads.senders());
    served =
        List.of(
            peers.definition(),
            peers.guard(repair.bindService()),
            peers.guard(services.load.service().forPeers()),
            peers.guard(new CompactionHashService(services.hash).bindService()));
    var hashes =
        new HashEndpoint(
            kernel.clusterId(),
            kernel.memberId(),
            (member, revision, completion) -> services.hash.hash(revision, completion));
    http =
        etcdPeers
            .route(new HttpRoutes())
            .get(
                "/version",
                request -> ClientPorts.version(replica.members().view().clusterVersion()))
            .route(HashEndpoint.PATH, hashes);
  }

  /**
   * Opens the ports. This must follow {@link ContentChecks#compareAtStart}, because a peer that
   * asks a member that is about to be refused for its hash would raise the alarm against it.
   *
   * @throws IOException also when a port is taken
   */
  void listen(List<String> urls, PeerNetwork network) throws IOException {
    for (String url : ServerTls.addresses(urls)) {
      PortTls tls = ServerTls.of(url, urls, network.tls().peer());
      ports.add(
          GrpcPort.open(
              Urls.bindAddress(url), network.loops(), served, List.of(), http, tls, BOUNDS));
    }
  }

  @Override
  public void close() {
    ports.forEach(GrpcPort::close);
  }
}
