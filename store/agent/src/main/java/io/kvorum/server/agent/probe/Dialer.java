package io.kvorum.server.agent.probe;

import io.grpc.Status;
import io.kvorum.client.TransportErrors;
import io.kvorum.server.front.EventLoops;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;

/** Opens the TCP connections of probes. It blocks, so it must not run on an event loop. */
final class Dialer {
  private final EventLoops loops;

  Dialer(EventLoops loops) {
    this.loops = loops;
  }

  /**
   * Connects to the first of the host's addresses that accepts. The channel does not read until its
   * {@code autoRead} is set, and the caller closes it.
   */
  Channel connect(String host, int port, Deadline deadline)
      throws ProbeException, InterruptedException {
    List<InetAddress> addresses = resolve(host, deadline);
    for (int index = 0; ; index++) {
      try {
        return connect(
            new InetSocketAddress(addresses.get(index), port),
            deadline.share(addresses.size() - index));
      } catch (ProbeException failure) {
        if (index == addresses.size() - 1) {
          throw failure;
        }
      }
    }
  }

  private Channel connect(InetSocketAddress address, Deadline deadline)
      throws ProbeException, InterruptedException {
    ChannelFuture connecting =
        new Bootstrap()
            .group(loops.group())
            .channel(loops.clientChannel())
            .option(ChannelOption.AUTO_READ, false)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 0)
            .handler(new NoHandlers())
            .connect(address);
    boolean connected = false;
    try {
      deadline.await(connecting);
      connected = true;
      return connecting.channel();
    } catch (TimeoutException late) {
      throw new ProbeException(deadline.expired());
    } catch (ExecutionException refused) {
      throw new ProbeException(TransportErrors.reason(Status.UNAVAILABLE.withCause(refused)), true);
    } finally {
      if (!connected) {
        connecting.channel().close();
      }
    }
  }

  /** Returns at least one address. */
  static List<InetAddress> resolve(String host, Deadline deadline)
      throws ProbeException, InterruptedException {
    Optional<InetAddress> literal = ProbeTarget.literal(host);
    if (literal.isPresent()) {
      return List.of(literal.get());
    }
    // The system's resolver cannot be interrupted. Its own timeouts end this thread.
    FutureTask<InetAddress[]> lookup = new FutureTask<>(() -> InetAddress.getAllByName(host));
    Thread.ofPlatform().daemon().name("probe-lookup").start(lookup);
    try {
      return List.of(deadline.await(lookup));
    } catch (TimeoutException late) {
      throw new ProbeException("cannot resolve " + host + ": " + deadline.expired());
    } catch (ExecutionException unknown) {
      throw new ProbeException("cannot resolve " + host + ": unknown host");
    }
  }

  private static final class NoHandlers extends ChannelInitializer<Channel> {
    @Override
    protected void initChannel(Channel channel) {}
  }
}
