package io.kvorum.server.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.config.Urls;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * Finds out which peer URLs are served by etcd. It requests the health probe of etcd's Raft
 * transport over HTTP/1.1, which every version of etcd answers with 200 and no release of Kvorum
 * does. The request changes nothing at the peer.
 */
public final class EtcdProbe {
  public static final String PATH = "/raft/probing";
  private static final int CONNECT_MILLIS = 1_000;

  /**
   * The timeout from the TCP connection to the end of the response, including the TLS handshake.
   */
  private static final long RESPONSE_MILLIS = 3_000;

  /** The timeout for the whole probe, including the DNS lookup. */
  private static final long TOTAL_MILLIS = 6_000;

  private static final int RESPONSE_BYTES_MAX = 4_096;

  /** Each peer of a starting member causes about one repeat. */
  private static final int REPEATS_MAX = 16;

  private record Probe(String url, CompletableFuture<Boolean> verdict, AtomicInteger repeats) {}

  private final Set<Probe> waiting = ConcurrentHashMap.newKeySet();
  private final EventLoopGroup loop;
  private final Class<? extends Channel> channelType;
  private final SslContext tls;
  private final InetAddress local;

  /** Takes the same arguments as {@link NettyPeerChannels}, and so connects as the member does. */
  public EtcdProbe(
      EventLoopGroup loop,
      Class<? extends Channel> channelType,
      SslContext tls,
      InetAddress local) {
    this.loop = loop;
    this.channelType = channelType;
    this.tls = tls;
    this.local = local;
  }

  /**
   * Asks all URLs at the same time. Completes with those at which etcd answered, and never fails: a
   * URL that cannot be reached in time is left out.
   */
  public CompletableFuture<List<String>> findEtcd(Collection<String> peerUrls) {
    CompletableFuture<List<String>> found = CompletableFuture.completedFuture(List.of());
    for (String url : peerUrls) {
      found = found.thenCombine(isEtcd(url), (urls, etcd) -> etcd ? with(urls, url) : urls);
    }
    return found;
  }

  private static List<String> with(List<String> urls, String url) {
    return Stream.concat(urls.stream(), Stream.of(url)).toList();
  }

  /**
   * Asks all URLs again that have not responded, because a peer has begun to listen. A proxy may
   * have accepted the first connection before that, and never forward it. The first connection
   * stays open, so a slow etcd has as much time as ever.
   */
  public void peerIsListening() {
    waiting.stream()
        .filter(probe -> probe.repeats().getAndIncrement() < REPEATS_MAX)
        .forEach(probe ->
            ask(probe.url()).thenAccept(etcd -> etcd.ifPresent(probe.verdict()::complete)));
  }

  private CompletableFuture<Boolean> isEtcd(String url) {
    Probe probe = new Probe(url, new CompletableFuture<>(), new AtomicInteger());
    waiting.add(probe);
    var _ = ask(url).thenAccept(etcd -> probe.verdict().complete(etcd.orElse(false)));
    return probe.verdict().whenComplete((_, _) -> waiting.remove(probe));
  }

  /** Completes with whether etcd has responded, or with nothing if no HTTP server has. */
  private CompletableFuture<Optional<Boolean>> ask(String url) {
    CompletableFuture<Optional<Boolean>> verdict = new CompletableFuture<>();
    // The DNS lookup blocks, so it must not run on the event loop.
    Thread.ofVirtual()
        .start(() -> {
          try {
            connect(PeerUrls.parse(url), verdict);
          } catch (RuntimeException cannotDial) {
            verdict.complete(Optional.empty());
          }
        });
    return verdict.completeOnTimeout(Optional.empty(), TOTAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void connect(PeerUrls.Endpoint endpoint, CompletableFuture<Optional<Boolean>> verdict) {
    SocketAddress remote =
        endpoint.isUnix()
            ? new DomainSocketAddress(endpoint.host())
            : new InetSocketAddress(endpoint.plainHost(), endpoint.port());
    if ((remote instanceof InetSocketAddress address && address.isUnresolved())
        || (endpoint.isUnix() && channelType != EpollSocketChannel.class)
        || (endpoint.isTls() && tls == null)) {
      verdict.complete(Optional.empty());
      return;
    }
    new Bootstrap()
        .group(loop)
        .channel(endpoint.isUnix() ? EpollDomainSocketChannel.class : channelType)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        .handler(new Exchange(endpoint, verdict))
        .connect(
            remote, local == null || endpoint.isUnix() ? null : new InetSocketAddress(local, 0))
        .addListener(connected -> {
          if (!connected.isSuccess()) {
            verdict.complete(Optional.empty());
          }
        });
  }

  /** Sends one request and reads its response. The connection is closed whatever the outcome. */
  private final class Exchange extends SimpleChannelInboundHandler<ByteBuf> {
    private final PeerUrls.Endpoint endpoint;
    private final CompletableFuture<Optional<Boolean>> verdict;
    private final StringBuilder response = new StringBuilder();

    Exchange(PeerUrls.Endpoint endpoint, CompletableFuture<Optional<Boolean>> verdict) {
      super(ByteBuf.class);
      this.endpoint = endpoint;
      this.verdict = verdict;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      if (endpoint.isTls()) {
        context.pipeline().addFirst(new SslHandler(engine(context)));
      }
      String host = endpoint.isUnix() ? "localhost" : endpoint.host() + ":" + endpoint.port();
      String request =
          "GET " + PATH + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
      var _ = context.writeAndFlush(Unpooled.copiedBuffer(request, US_ASCII));
      var _ =
          context.executor().schedule(() -> end(context), RESPONSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private SSLEngine engine(ChannelHandlerContext context) {
      String name = endpoint.isUnix() ? Urls.socketName(endpoint.host()) : endpoint.plainHost();
      SSLEngine engine = tls.newEngine(context.alloc(), name, endpoint.port());
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      // Members offer h2 to each other, but this request is HTTP/1.1.
      parameters.setApplicationProtocols(new String[0]);
      engine.setSSLParameters(parameters);
      return engine;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      response.append(bytes.toString(US_ASCII));
      if (response.length() >= RESPONSE_BYTES_MAX || isEtcdResponse()) {
        end(context);
      }
    }

    /** The body counts too, because a proxy or another program may answer 200 to everything. */
    private boolean isEtcdResponse() {
      return response.indexOf("HTTP/1.1 200") == 0
          && response.indexOf("\"OK\":") > 0
          && response.indexOf("\"Now\":") > 0;
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      end(context);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      end(context);
    }

    private void end(ChannelHandlerContext context) {
      verdict.complete(
          response.indexOf("HTTP/") == 0 ? Optional.of(isEtcdResponse()) : Optional.empty());
      var _ = context.close();
    }
  }
}
