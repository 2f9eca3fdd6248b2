package io.kvorum.server.front;

import io.netty.channel.ChannelFactory;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps listening ports from accepting connections until {@link #open} is called. Until then,
 * connections wait in the kernel's backlog. Clients are thus not refused, which would make them
 * back off, and do not prefer this member to others that are already serving.
 */
public final class AcceptGate {
  private final List<ServerChannel> waiting = new ArrayList<>();
  private boolean open;

  /** Returns a factory for the listening channels. */
  <C extends ServerChannel> ChannelFactory<C> channels(Class<? extends C> type) {
    ChannelFactory<C> plain = new ReflectiveChannelFactory<>(type);
    return () -> {
      C channel = plain.newChannel();
      hold(channel);
      return channel;
    };
  }

  private synchronized void hold(ServerChannel channel) {
    if (!open) {
      channel.config().setAutoRead(false);
      waiting.add(channel);
    }
  }

  /** Starts accepting connections, including those that are waiting. */
  public synchronized void open() {
    open = true;
    waiting.forEach(channel -> channel.config().setAutoRead(true));
    waiting.clear();
  }

  public synchronized boolean isOpen() {
    return open;
  }
}
