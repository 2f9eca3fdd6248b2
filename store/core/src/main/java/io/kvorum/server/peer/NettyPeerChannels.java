package io.kvorum.server.peer;

import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.Address;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.config.Urls;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.ExtensionFrames;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Channels on a given event loop, whose thread also runs all callbacks. */
public final class NettyPeerChannels implements PeerChannels {
  private static final int CONNECT_MILLIS = 2_000;
  private static final int KEEP_ALIVE_SECONDS = 10;
  private static final int KEEP_ALIVE_TIMEOUT_SECONDS = 5;

  private final EventLoopGroup loop;
  private final Class<? extends Channel> channelType;
  private final SslContext tls;
  private final InetAddress local;

  /** As the other one, from any local address. */
  public NettyPeerChannels(EventLoopGroup loop, Class<? extends Channel> channelType, SslContext tls) {
    this(loop, channelType, tls, null);
  }

  /**
   * @param loop of one thread; the same that {@link PeerTransport} works on, so that messages need no hand-over
   * @param channelType the socket channel that fits it
   * @param tls for https URLs; null when there are none
   * @param local address that connections come from; null for any
   */
  public NettyPeerChannels(EventLoopGroup loop, Class<? extends Channel> channelType, SslContext tls, InetAddress local) {
    this.loop = loop;
    this.channelType = channelType;
    this.tls = tls;
    this.local = local;
  }

  @Override
  public ManagedChannel open(PeerUrls.Endpoint endpoint, Consumer<String> failed, long patienceMillis, Consumer<ExtensionFrames> offered) {
    if (endpoint.isTls() && tls == null) {
      throw new IllegalArgumentException("cannot dial " + endpoint);
    }
    NettyChannelBuilder builder =
        (endpoint.isUnix() ? socket(endpoint) : tcp(endpoint))
            .eventLoopGroup(loop)
            .directExecutor()
            .disableRetry()
            .disableServiceConfigLookUp()
            .proxyDetector(address -> null)
            .maxInboundMessageSize(PeerService.MESSAGE_BYTES_MAX)
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .keepAliveWithoutCalls(true)
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS);
    if (local != null && !endpoint.isUnix()) {
      builder.localSocketPicker(
          new NettyChannelBuilder.LocalSocketPicker() {
            @Override
            public SocketAddress createSocketAddress(SocketAddress remote, Attributes attributes) {
              return new InetSocketAddress(local, 0);
            }
          });
    }
    InternalNettyChannelBuilder.setProtocolNegotiatorFactory(builder, () -> new HandshakeTimeouts(endpoint.isTls() ? tls : null, failed, patienceMillis, offered));
    return builder.build();
  }

  private NettyChannelBuilder tcp(PeerUrls.Endpoint endpoint) {
    Address address = new Address(endpoint.toString(), endpoint.host() + ":" + endpoint.port(), endpoint.isTls());
    return address.withResolver(NettyChannelBuilder.forTarget(address.target())).channelType(channelType);
  }

  private NettyChannelBuilder socket(PeerUrls.Endpoint endpoint) {
    if (channelType != EpollSocketChannel.class) {
      throw new IllegalArgumentException("cannot dial " + endpoint + ": " + EventLoops.whyNoUnixSockets());
    }
    return NettyChannelBuilder.forAddress(new DomainSocketAddress(endpoint.host()))
        .channelType(EpollDomainSocketChannel.class)
        .overrideAuthority(endpoint.isTls() ? Urls.socketName(endpoint.host()) : "localhost");
  }
}
