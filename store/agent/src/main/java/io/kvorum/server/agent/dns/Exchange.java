package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.kvorum.server.front.EventLoops;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Gets the response to one query from the upstream resolvers. It runs on the server's single
 * network thread.
 *
 * <ol>
 *   <li>The first upstream is asked. Each attempt has its own connected socket, so that its source
 *       port is hard to guess and only the upstream can respond.
 *   <li>The next upstream is asked after a second of silence, or at once after a network error or a
 *       response that rejects the query. Earlier attempts stay open, because they may be only slow.
 *   <li>When all upstreams have been asked, the datagrams are sent again each second.
 *   <li>The first usable response ends the exchange. After {@value #TIMEOUT_SECONDS} seconds, or
 *       when all attempts have failed, the last rejection ends it, or else a failure.
 * </ol>
 */
final class Exchange {
  static final long TIMEOUT_SECONDS = 5;

  private static final int RESPONSE_BYTES_MAX = 65_535;

  private final Message query;
  private final boolean tcp;
  private final List<InetSocketAddress> upstreams;
  private final EventLoops loop;
  private final Consumer<InetSocketAddress> unresponsive;
  private final CompletableFuture<Message> response = new CompletableFuture<>();
  private final List<Attempt> open = new ArrayList<>();
  private Optional<Message> rejection = Optional.empty();
  private int asked;
  private int seconds;

  /**
   * Creates an exchange.
   *
   * @param unresponsive receives each upstream that failed, or that a later one overtook
   */
  Exchange(
      Message query,
      boolean tcp,
      List<InetSocketAddress> upstreams,
      EventLoops loop,
      Consumer<InetSocketAddress> unresponsive) {
    this.query = query;
    this.tcp = tcp;
    this.upstreams = upstreams;
    this.loop = loop;
    this.unresponsive = unresponsive;
  }

  CompletableFuture<Message> response() {
    return response;
  }

  void start() {
    Future<?> ticks = loop.group().scheduleAtFixedRate(this::tick, 1, 1, TimeUnit.SECONDS);
    response.whenComplete((ignored, failure) -> {
      ticks.cancel(false);
      List.copyOf(open).forEach(Attempt::close);
    });
    askNext();
  }

  private void tick() {
    if (++seconds >= TIMEOUT_SECONDS) {
      giveUp();
    } else if (asked < upstreams.size()) {
      askNext();
    } else if (!tcp) {
      List.copyOf(open).forEach(Attempt::send);
    }
  }

  private void askNext() {
    if (asked < upstreams.size()) {
      Attempt attempt = new Attempt(upstreams.get(asked++));
      open.add(attempt);
      attempt.connect();
    } else if (open.isEmpty()) {
      giveUp();
    }
  }

  private void giveUp() {
    rejection.ifPresentOrElse(
        response::complete,
        () -> response.completeExceptionally(new IOException("no upstream resolver responded")));
  }

  /** A server that rejects a query may leave out its question. */
  private boolean answersQuery(Message received) {
    return received.has(Message.RESPONSE)
        && received.id().equals(query.id())
        && (received.question().equals(query.question())
            || (received.question().isEmpty() && received.code() != Answer.NO_ERROR));
  }

  /** These are the codes after which glibc asks its next server. */
  private static boolean isRejection(Message received) {
    return switch (received.code()) {
      case Answer.SERVER_FAILURE, Answer.NOT_IMPLEMENTED, Answer.REFUSED -> true;
      default -> false;
    };
  }

  /** The socket to one upstream. */
  private final class Attempt extends SimpleChannelInboundHandler<Object> {
    private final InetSocketAddress upstream;
    private Optional<Channel> channel = Optional.empty();

    Attempt(InetSocketAddress upstream) {
      this.upstream = upstream;
    }

    void connect() {
      Bootstrap bootstrap = new Bootstrap().group(loop.group());
      if (tcp) {
        bootstrap.channel(loop.clientChannel());
      } else {
        bootstrap
            .channel(loop.datagramChannel())
            .option(
                ChannelOption.RCVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(RESPONSE_BYTES_MAX));
      }
      bootstrap.handler(
          new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel made) {
              channel = Optional.of(made);
              if (tcp) {
                Wire.addFraming(made, RESPONSE_BYTES_MAX);
              }
              made.pipeline().addLast(Attempt.this);
            }
          });
      ChannelFuture connected = bootstrap.connect(upstream);
      connected.addListener(done -> {
        if (done.isSuccess()) {
          send();
        } else {
          fail();
        }
      });
    }

    /** A failed write reaches {@link #exceptionCaught}. */
    void send() {
      channel
          .filter(Channel::isActive)
          .ifPresent(active -> active.writeAndFlush(Wire.of(query.bytes()), active.voidPromise()));
    }

    /** Returns whether the attempt was open. */
    boolean close() {
      boolean wasOpen = open.remove(this);
      channel.ifPresent(Channel::close);
      return wasOpen;
    }

    private void fail() {
      if (close()) {
        unresponsive.accept(upstream);
        askNext();
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object read) {
      ByteString bytes =
          Wire.bytes(read instanceof DatagramPacket packet ? packet.content() : (ByteBuf) read);
      Optional<Message> received = Message.parse(bytes).filter(Exchange.this::answersQuery);
      if (received.isEmpty() || !open.contains(this)) {
        return;
      }
      if (isRejection(received.get())) {
        rejection = received;
        close();
        askNext();
      } else {
        open.subList(0, open.indexOf(this)).forEach(slow -> unresponsive.accept(slow.upstream));
        response.complete(received.get());
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      fail();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      fail();
    }
  }
}
