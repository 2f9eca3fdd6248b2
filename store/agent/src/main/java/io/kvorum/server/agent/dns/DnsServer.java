package io.kvorum.server.agent.dns;

import io.kvorum.server.front.EventLoops;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.timeout.IdleStateHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The sockets of the agent's DNS server: UDP and TCP on loopback addresses.
 *
 * <p>The server has one network thread of its own. The rest of the agent may resolve names through
 * this server, so it must never wait for them.
 */
public final class DnsServer implements MetricSource, AutoCloseable {
  static final int CONNECTIONS_MAX = 64;

  private static final int IDLE_SECONDS = 10;
  private static final int QUERY_BYTES_MAX = 4_096;

  /** How often a free TCP port is tried for UDP, if any port will do. */
  private static final int ATTEMPTS_MAX = 20;

  private static final Log LOG = Log.of(DnsServer.class);

  private final EventLoops loop = EventLoops.single("agent-dns");
  private final DnsMeter meter = new DnsMeter();
  private final HostAddresses hosts;
  private final Responder responder;
  private final AtomicInteger connections = new AtomicInteger();
  private final List<Channel> listening = new ArrayList<>();

  /** Only the network thread uses this. */
  private long refusals;

  private DnsServer(DnsSettings settings, ServiceTable table, HostAddresses.SystemResolver system) {
    Optional<Forwarder> forwarder =
        settings.forward().isEmpty()
            ? Optional.empty()
            : Optional.of(new Forwarder(settings.forward(), loop, meter));
    Zone zone = new Zone(DnsNames.domain(settings.domain()), table);
    this.hosts = new HostAddresses(forwarder, system, loop.group(), new SecureRandom());
    this.responder = new Responder(zone, forwarder, hosts, meter, new SplittableRandom());
  }

  /**
   * Starts a server.
   *
   * @throws IOException if an address cannot be bound
   */
  public static DnsServer open(DnsSettings settings, ServiceTable table) throws IOException {
    return open(settings, table, InetAddress::getAllByName);
  }

  static DnsServer open(
      DnsSettings settings, ServiceTable table, HostAddresses.SystemResolver system)
      throws IOException {
    DnsServer server = new DnsServer(settings, table, system);
    try {
      for (InetSocketAddress address : settings.listen()) {
        server.listen(address);
      }
      return server;
    } catch (IOException e) {
      server.close();
      throw e;
    }
  }

  /** Starts a server that forwards queries, and answers SERVFAIL for the services. */
  public static DnsServer withoutServices(DnsSettings settings) throws IOException {
    return open(settings, new ServiceMap("", 0));
  }

  private void listen(InetSocketAddress address) throws IOException {
    for (int attempt = 1; ; attempt++) {
      Channel tcp = bound(tcp().bind(address), address, "TCP");
      listening.add(tcp);
      try {
        listening.add(bound(udp().bind(tcp.localAddress()), address, "UDP"));
        return;
      } catch (IOException e) {
        if (address.getPort() != 0 || attempt == ATTEMPTS_MAX) {
          throw e;
        }
        listening.remove(tcp);
        tcp.close().awaitUninterruptibly();
      }
    }
  }

  private static Channel bound(ChannelFuture bind, InetSocketAddress address, String protocol)
      throws IOException {
    if (!bind.awaitUninterruptibly().isSuccess()) {
      throw new IOException(
          "--dns-listen=%s (%s): %s"
              .formatted(DnsSettings.text(address), protocol, bind.cause().getMessage()),
          bind.cause());
    }
    return bind.channel();
  }

  private Bootstrap udp() {
    return new Bootstrap()
        .group(loop.group())
        .channel(loop.datagramChannel())
        .option(ChannelOption.RCVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(QUERY_BYTES_MAX))
        .handler(new Datagrams());
  }

  private ServerBootstrap tcp() {
    return new ServerBootstrap()
        .group(loop.group())
        .channel(loop.listeningChannel())
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childHandler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {
                accept(channel);
              }
            });
  }

  private void accept(Channel channel) {
    boolean accepted = connections.incrementAndGet() <= CONNECTIONS_MAX;
    meter.connected(accepted);
    channel.closeFuture().addListener(closed -> connections.decrementAndGet());
    if (!accepted) {
      // The log gets the first refusal, and each whose number is a power of two.
      if (Long.bitCount(++refusals) == 1) {
        LOG.warn(
            "refused a TCP connection for DNS, because too many are open; limit those of the"
                + " clients, for HAProxy with maxconn in its nameserver line",
            "limit",
            CONNECTIONS_MAX,
            "times",
            refusals);
      }
      channel.close();
      return;
    }
    Wire.addFraming(channel, QUERY_BYTES_MAX);
    channel
        .pipeline()
        .addLast(new IdleStateHandler(0, 0, IDLE_SECONDS), new TcpQueries(responder, meter));
  }

  /** Returns the bound addresses, in the order of the settings. */
  public List<InetSocketAddress> addresses() {
    return listening.stream()
        .map(channel -> (InetSocketAddress) channel.localAddress())
        .distinct()
        .toList();
  }

  @Override
  public void collect(MetricsText out) {
    meter.collect(out);
    out.gauge("kvorum_agent_dns_connections", "Open TCP connections for DNS.", connections.get());
  }

  @Override
  public void close() {
    listening.forEach(channel -> channel.close().awaitUninterruptibly());
    hosts.close();
    loop.close();
  }

  private final class Datagrams extends SimpleChannelInboundHandler<DatagramPacket> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket query) {
      InetSocketAddress client = query.sender();
      responder
          .respond(Wire.bytes(query.content()), false)
          .ifPresent(response ->
              response.thenAccept(bytes ->
                  context.writeAndFlush(
                      new DatagramPacket(Wire.of(bytes), client), context.voidPromise())));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      LOG.debug("cannot answer a DNS query", "reason", String.valueOf(cause));
    }
  }
}
