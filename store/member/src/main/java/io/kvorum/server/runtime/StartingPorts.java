package io.kvorum.server.runtime;

import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import io.kvorum.files.CheckedFiles;
import io.kvorum.protocol.internal.MembersRequest;
import io.kvorum.protocol.internal.MembersResponse;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.config.Urls;
import io.kvorum.server.front.BindException;
import io.kvorum.server.front.DescriptorBudget;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.GrpcPort;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.peer.EtcdProbe;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The ports of a member during its first or a forced start. A busy port refuses the start before
 * the member registers for discovery, converts a directory or stores a membership.
 *
 * <p>The peer ports listen and reject every request. Behind a proxy that accepts connections for a
 * closed port, members would otherwise all wait for the timeouts of each other's {@link EtcdProbe}.
 */
final class StartingPorts implements AutoCloseable {
  private static final int UNAVAILABLE = 503;
  private static final int REQUEST_BYTES = 64 << 10;
  private static final GrpcPort.Bounds BOUNDS =
      new GrpcPort.Bounds(REQUEST_BYTES, REQUEST_BYTES, 100, 1_000, true, 0, 0, false);

  private final List<GrpcPort> ports = new ArrayList<>();
  private EventLoops loops;

  /**
   * Listens on the peer URLs, and checks that the other ports are free.
   *
   * @param held recognises the metrics URLs on which this process listens already
   */
  void open(ServerConfig config, PeerNetwork network, Predicate<String> held) throws IOException {
    listen(config, network, List.of());
    ServerConfig.Listen listen = config.listen();
    Set<SocketAddress> checked = new HashSet<>();
    for (String url : ServerTls.addresses(listen.clientUrls())) {
      requireFree(Urls.bindAddress(url), listen.reusePort() && loops.isEpoll(), checked);
    }
    Stream<String> metrics = listen.metricsUrls().stream().filter(held.negate());
    for (String url : Stream.concat(listen.clientHttpUrls().stream(), metrics).toList()) {
      requireFree(Urls.bindAddress(url), false, checked);
    }
  }

  /**
   * Tells the peers that ask, until the ports are closed, that this member forces a new cluster.
   */
  void announceForce(ServerConfig config, PeerNetwork network, long memberId) throws IOException {
    var service =
        new PeerGrpc.PeerImplBase() {
          @Override
          public void members(MembersRequest request, StreamObserver<MembersResponse> observer) {
            observer.onNext(MembersResponse.newBuilder().setForcingMember(memberId).build());
            observer.onCompleted();
          }
        };
    close();
    listen(config, network, List.of(service.bindService()));
  }

  private void listen(
      ServerConfig config, PeerNetwork network, List<ServerServiceDefinition> services)
      throws IOException {
    loops = EventLoops.single("starting").limitedBy(DescriptorBudget.ofThisProcess().peerPorts());
    HttpHandler starting =
        (request, responder) -> {
          if (request.path().equals(EtcdProbe.PATH)) {
            network.etcdProbe().peerIsListening();
          }
          responder.respond(HttpResponse.error(UNAVAILABLE, "this member is starting"));
        };
    ServerConfig.Listen listen = config.listen();
    for (String url : ServerTls.addresses(listen.peerUrls())) {
      var tls = ServerTls.of(url, listen.peerUrls(), network.tls().peer());
      ports.add(
          GrpcPort.open(Urls.bindAddress(url), loops, services, List.of(), starting, tls, BOUNDS));
    }
  }

  /** The socket does not listen, so that no client connects and is then cut off. */
  private void requireFree(SocketAddress address, boolean reusePort, Set<SocketAddress> checked)
      throws BindException {
    loops.bindable(address);
    try {
      if (address instanceof UnixDomainSocketAddress unix) {
        // A socket that is left over is replaced later.
        if (!CheckedFiles.exists(unix.getPath(), LinkOption.NOFOLLOW_LINKS)) {
          try (SocketChannel socket = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            socket.bind(address);
          }
          Files.delete(unix.getPath());
        }
      } else if (address instanceof InetSocketAddress tcp && tcp.getPort() != 0) {
        if (!checked.add(address)) {
          throw new IOException("in use");
        }
        try (SocketChannel socket = SocketChannel.open()) {
          if (reusePort) {
            socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
          }
          socket.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address);
        }
      }
    } catch (IOException | IllegalArgumentException unusable) {
      throw new BindException(address, unusable);
    }
  }

  /** Releases the ports. It may be called again. */
  @Override
  public void close() {
    ports.forEach(GrpcPort::close);
    ports.clear();
    if (loops != null) {
      loops.close();
      loops = null;
    }
  }
}
