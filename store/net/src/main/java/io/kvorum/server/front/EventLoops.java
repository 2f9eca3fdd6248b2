package io.kvorum.server.front;

import io.netty.channel.ChannelFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Network threads: epoll where it is to be had. */
public final class EventLoops implements AutoCloseable {
  private static final long QUIET_MILLIS = 0;
  private static final long TIMEOUT_MILLIS = 2_000;

  private final EventLoopGroup group;
  private final Class<? extends ServerChannel> serverChannel;

  /** Of the ports on these loops; null when they let everybody in at once. */
  private final AcceptGate entrance;

  /** Of the ports on these loops; null for none. */
  private final ConnectionLimit limit;

  private EventLoops(EventLoops shared, AcceptGate entrance, ConnectionLimit limit) {
    this.group = shared.group;
    this.serverChannel = shared.serverChannel;
    this.entrance = entrance;
    this.limit = limit;
  }

  @SuppressWarnings("deprecation")
  private EventLoops(String name, int threads) {
    DefaultThreadFactory factory = new DefaultThreadFactory(name, true);
    boolean epoll = Epoll.isAvailable();
    this.group = epoll ? new EpollEventLoopGroup(threads, factory) : new NioEventLoopGroup(threads, factory);
    this.serverChannel = epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    this.entrance = null;
    this.limit = null;
  }

  /** For clients: one for two cores, which measured best because apply and log need the others. */
  public static EventLoops forClients(int cores) {
    return new EventLoops("client-port", Math.max(1, cores / 2));
  }

  /** For what is small but must not wait behind clients. */
  public static EventLoops single(String name) {
    return new EventLoops(name, 1);
  }

  /** Returns an executor for the calling thread's event loop. It runs a task at once when it is already there, or if the caller is no event loop. */
  public static Executor current() {
    EventExecutor loop = ThreadExecutorMap.currentExecutor();
    return task -> {
      if (loop == null || loop.inEventLoop()) {
        task.run();
      } else {
        loop.execute(task);
      }
    };
  }

  /** The same threads, for ports that open with the entrance. */
  public EventLoops behind(AcceptGate closed) {
    return new EventLoops(this, closed, limit);
  }

  /** The same threads, for ports that share a limit of open connections. */
  public EventLoops limitedBy(ConnectionLimit shared) {
    return new EventLoops(this, entrance, shared);
  }

  public EventLoopGroup group() {
    return group;
  }

  /** Makes the channel that listens on an address. */
  ChannelFactory<ServerChannel> serverChannel(SocketAddress address) {
    Class<? extends ServerChannel> type = address instanceof UnixDomainSocketAddress ? EpollServerDomainSocketChannel.class : serverChannel;
    ChannelFactory<ServerChannel> channels = entrance == null ? new ReflectiveChannelFactory<>(type) : entrance.channels(type);
    return () -> {
      ServerChannel channel = channels.newChannel();
      if (limit != null) {
        channel.pipeline().addFirst(limit.handler());
      }
      return channel;
    };
  }

  /**
   * An address as the channels take it. They remove what has the name of their socket, which is right for a socket that is left over and for nothing else.
   *
   * @throws BindException for a Unix socket, when this system has none, or a file or directory has its name
   */
  public SocketAddress bindable(SocketAddress address) throws BindException {
    if (!(address instanceof UnixDomainSocketAddress unix)) {
      return address;
    }
    if (!isEpoll()) {
      throw new BindException(address, new IOException(whyNoUnixSockets()));
    }
    if (Files.isRegularFile(unix.getPath()) || Files.isDirectory(unix.getPath())) {
      throw new BindException(address, new IOException("in use"));
    }
    return new DomainSocketAddress(unix.getPath().toString());
  }

  /** Why Unix sockets cannot be used, and what to do about it. */
  public static String whyNoUnixSockets() {
    if (!System.getProperty("os.name").equals("Linux")) {
      return "this system does not support Unix sockets";
    }
    return "Unix sockets need Netty's native library, which could not be loaded (" + Epoll.unavailabilityCause() + "). It is unpacked into "
        + System.getProperty("io.netty.native.workdir", System.getProperty("java.io.tmpdir"))
        + "; if that directory is read-only or mounted noexec, name another with KVORUM_JVM_OPTIONS=-Dio.netty.native.workdir=DIR";
  }

  /** The socket channel for connections that are opened from here. */
  public Class<? extends SocketChannel> clientChannel() {
    return isEpoll() ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  /** The channel of datagrams. */
  public Class<? extends DatagramChannel> datagramChannel() {
    return isEpoll() ? EpollDatagramChannel.class : NioDatagramChannel.class;
  }

  /** The channel that listens on an address of the internet protocol. */
  public Class<? extends ServerChannel> listeningChannel() {
    return serverChannel;
  }

  public boolean isEpoll() {
    return serverChannel == EpollServerSocketChannel.class;
  }

  @Override
  public void close() {
    group.shutdownGracefully(QUIET_MILLIS, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS).awaitUninterruptibly(TIMEOUT_MILLIS);
  }
}
