package io.kvorum.server.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.front.EventLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An echo server with one worker, which needs a permit for the first step of each handshake. */
@Timeout(30)
class HandshakeQueueTest {
  private static final Duration NEVER = Duration.ofHours(1);

  private EventLoops loops = EventLoops.single("test");
  private final Semaphore permits = new Semaphore(0);
  private final BlockingQueue<Connection> accepted = new LinkedBlockingQueue<>();
  private final List<Socket> sockets = new ArrayList<>();
  private final SSLParameters alpn = new SSLParameters();
  private SSLContext tls;
  private SocketAddress address;

  private final class Connection extends ChannelInboundHandlerAdapter {
    final CompletableFuture<Void> read = new CompletableFuture<>();
    final CompletableFuture<Void> begun = new CompletableFuture<>();
    final CompletableFuture<String> result = new CompletableFuture<>();
    Socket client;

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      context.writeAndFlush(bytes);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      read.complete(null);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof SslHandshakeCompletionEvent end) {
        result.complete(end.isSuccess() ? "ok" : HandshakeErrors.ofIncoming(end.cause()));
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      result.complete(cause.toString());
    }

    /** Sends a ClientHello, and never continues. */
    Connection hello() throws Exception {
      SSLEngine engine = tls.createSSLEngine();
      engine.setUseClientMode(true);
      engine.setSSLParameters(alpn);
      ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
      engine.wrap(ByteBuffer.allocate(0), hello);
      client.getOutputStream().write(hello.array(), 0, hello.position());
      read.get();
      return this;
    }

    /** Returns when the server has the ClientHello. */
    FutureTask<Socket> handshake() throws Exception {
      var socket =
          (SSLSocket)
              tls.getSocketFactory().createSocket(client, "server", client.getLocalPort(), true);
      socket.setSSLParameters(alpn);
      FutureTask<Socket> done =
          new FutureTask<>(() -> {
            socket.startHandshake();
            return socket;
          });
      Thread.startVirtualThread(done);
      read.get();
      return done;
    }
  }

  private void listen(Duration timeout, Duration waitMax) throws Exception {
    tls = new Authority("root").clientContext("both sides");
    alpn.setApplicationProtocols(new String[] {"echo"});
    HandshakeQueue queue = new HandshakeQueue(1, timeout, waitMax);
    var initializer =
        new ChannelInitializer<Channel>() {
          @Override
          protected void initChannel(Channel channel) {
            Connection connection = new Connection();
            SSLEngine engine = tls.createSSLEngine();
            engine.setUseClientMode(false);
            engine.setNeedClientAuth(true);
            engine.setHandshakeApplicationProtocolSelector((_, offered) -> {
              connection.begun.complete(null);
              permits.acquireUninterruptibly();
              return offered.getFirst();
            });
            channel.pipeline().addLast(queue.handler(channel, engine), connection);
            accepted.add(connection);
          }
        };
    var server = new ServerBootstrap().group(loops.group()).channel(loops.listeningChannel());
    address =
        server
            .childHandler(initializer)
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel()
            .localAddress();
  }

  private Connection connect() throws Exception {
    Socket socket = new Socket();
    sockets.add(socket);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(20_000);
    socket.connect(address);
    Connection connection = accepted.take();
    connection.client = socket;
    return connection;
  }

  @AfterEach
  void close() throws IOException {
    permits.release(sockets.size());
    for (Socket socket : sockets) {
      socket.close();
    }
    loops.close();
  }

  @Test
  void aBegunHandshakeFinishesBeforeOthersBeginAndEstablishedConnectionsAreServed()
      throws Exception {
    listen(NEVER, NEVER);
    permits.release();
    Connection old = connect();
    Socket established = old.handshake().get();
    assertThat(old.result.get()).isEqualTo("ok");
    Connection first = connect();
    FutureTask<Socket> client = first.handshake();
    connect().hello();
    Connection third = connect().hello();
    Connection fourth = connect().hello();

    permits.release();
    client.get();
    awaitEventLoop(established);
    permits.release();
    third.begun.get();
    assertThat(fourth.begun).isNotDone();
    // The client's certificate and its signature may be separate steps.
    awaitEventLoop(established);
    permits.release();

    assertThat(first.result).succeedsWithin(Duration.ofSeconds(15)).isEqualTo("ok");
  }

  /** After two round trips, the event loop has handled all that was ready before. */
  private static void awaitEventLoop(Socket established) throws IOException {
    for (int i = 0; i < 2; i++) {
      established.getOutputStream().write(i);
      assertThat(established.getInputStream().read()).isEqualTo(i);
    }
  }

  @Test
  void silentStalledAndDepartedClientsDelayNobody() throws Exception {
    listen(NEVER, NEVER);
    connect();
    connect().hello().begun.get();
    Connection departed = connect().hello();
    Connection last = connect();
    last.handshake();
    departed.client.close();
    assertThat(departed.result.get()).isEqualTo("EOF");

    permits.release(2);

    assertThat(last.result.get()).isEqualTo("ok");
    assertThat(departed.begun).isNotDone();
  }

  @Test
  void aWaitingClientCannotFillTheMemory() throws Exception {
    listen(NEVER, NEVER);
    connect().hello().begun.get();
    Connection sender = connect().hello();
    Thread.startVirtualThread(
        new FutureTask<>(() -> {
          sender.client.getOutputStream().write(new byte[1 << 20]);
          return null;
        }));
    assertThat(sender.result.get()).contains("too much data");
  }

  @Test
  @Tag("integration")
  void theWaitHasItsOwnLimitAndIsNoPartOfTheTimeout() throws Exception {
    // Closing a connection waits for its running step, which never ends here. So each has a loop.
    loops.close();
    loops = EventLoops.forClients(8);
    listen(Duration.ofSeconds(2), Duration.ofSeconds(3));
    Connection stalled = connect().hello();
    stalled.begun.get();
    Connection waiting = connect().hello();
    Connection silent = connect();

    assertThat(stalled.result.get()).isEqualTo("tls: handshake timed out after 2000ms");
    assertThat(silent.result.get()).isEqualTo("tls: handshake timed out after 2000ms");
    assertThat(waiting.result.get()).contains("waited too long");
    assertThat(waiting.client.getInputStream().read()).isEqualTo(-1);
  }
}
