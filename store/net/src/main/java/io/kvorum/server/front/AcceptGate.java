package io.kvorum.server.front;

import io.netty.channel.ChannelFactory;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * Ports that listen and let nobody in before {@link #open}: connections are made by the kernel and
 * wait there, so that clients neither meet a refusal, after which they would pause, nor take this
 * for a member that answers while others do.
 */
public final class AcceptGate {
  private final List<ServerChannel> waiting = new ArrayList<>();
  private boolean open;

  /** Makes the channels that listen. */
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

  /** Lets in who waits, and everybody from now on. */
  public synchronized void open() {
    open = true;
    waiting.forEach(channel -> channel.config().setAutoRead(true));
    waiting.clear();
  }

  public synchronized boolean isOpen() {
    return open;
  }
}
