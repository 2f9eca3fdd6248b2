package io.kvorum.server.front;

import io.kvorum.server.logging.Log;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Bounds the open connections of a group of ports. At the limit the ports stop accepting, as etcd's
 * do: new connections wait in the kernel's backlog, where they need no file descriptor, until
 * another one is closed. Each port may exceed the limit by one connection. Thread-safe.
 */
public final class ConnectionLimit {
  private static final Log LOG = Log.of(ConnectionLimit.class);

  private final String ports;
  private final long connectionsMax;
  private final long descriptorLimit;
  private final Set<Channel> paused = new HashSet<>();
  private final Consumer<Channel> registered;
  private long open;
  private boolean warned;

  /**
   * Creates a limit.
   *
   * @param ports names the group in the warning
   * @param descriptorLimit the limit of the process, for the warning
   */
  ConnectionLimit(String ports, long connectionsMax, long descriptorLimit) {
    this(ports, connectionsMax, descriptorLimit, _ -> {});
  }

  /** Creates a limit that passes each connection to {@code registered}, on its event loop. */
  ConnectionLimit(
      String ports, long connectionsMax, long descriptorLimit, Consumer<Channel> registered) {
    this.registered = registered;
    this.ports = ports;
    this.connectionsMax = connectionsMax;
    this.descriptorLimit = descriptorLimit;
  }

  /** Returns the handler that must come first in a listening channel's pipeline. */
  ChannelHandler handler() {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object accepted) {
        opened(context.channel());
        var _ = ((Channel) accepted).closeFuture().addListener(_ -> closed());
        ((Channel) accepted).pipeline().addLast(new Registration());
        context.fireChannelRead(accepted);
      }
    };
  }

  private final class Registration extends ChannelInitializer<Channel> {
    @Override
    protected void initChannel(Channel connection) {
      registered.accept(connection);
    }
  }

  private synchronized void opened(Channel listener) {
    if (++open < connectionsMax) {
      return;
    }
    listener.config().setAutoRead(false);
    paused.add(listener);
    if (!warned) {
      warned = true;
      LOG.warn(
          "too many open connections; new ones wait until others are closed. Look for a client"
              + " that leaks connections, or raise the limit of open files (ulimit -n,"
              + " LimitNOFILE)",
          "ports",
          ports,
          "connections",
          open,
          "file-descriptor-limit",
          descriptorLimit);
    }
  }

  private synchronized void closed() {
    if (--open < connectionsMax) {
      paused.stream()
          .filter(Channel::isOpen)
          .forEach(listener -> listener.config().setAutoRead(true));
      paused.clear();
    }
    // Ports that hover around the limit warn only once.
    warned &= open > connectionsMax / 2;
  }
}
