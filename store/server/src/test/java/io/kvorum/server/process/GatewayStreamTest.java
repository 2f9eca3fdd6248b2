package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.server.base.Await;
import io.kvorum.server.runtime.LoneMember;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.util.ReferenceCountUtil;
import java.net.URI;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that arrive inside a body that has not ended, over HTTP/1.1 and over HTTP/2. */
class GatewayStreamTest {
  private static final String KEEP_ALIVE = "/v3/lease/keepalive";
  private static final String RENEWED = "\"TTL\":\"600\"";
  private static final String END = "(end)";

  @TempDir static Path temp;
  private static LoneMember member;
  private static EventLoopGroup loop;

  @BeforeAll
  @SuppressWarnings("deprecation")
  static void start() throws Exception {
    member = new LoneMember(temp.resolve("m0"), "--max-request-bytes=100000");
    loop = new NioEventLoopGroup(1);
    LeaseGrpc.newBlockingStub(member.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build());
  }

  @AfterAll
  static void stop() throws Exception {
    var _ = loop.shutdownGracefully();
    member.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachKeepAliveIsAnsweredAtOnceAndTheEndOfTheBodyEndsTheCall(boolean http2) throws Exception {
    Call call = new Call(http2, KEEP_ALIVE);
    call.await("status 100", 1);
    call.send("{\"ID\":1}\n{\"unknown\":\"}\\\"\",");
    call.await(RENEWED, 1);
    call.send("\"ID\":1}");
    call.await(RENEWED, 2);
    call.channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT).sync();
    call.await(END, 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aProgressRequestInsideAWatchIsAnswered(boolean http2) throws Exception {
    Call call = new Call(http2, "/v3beta/watch");
    call.send("{\"create_request\":{\"key\":\"YQ==\"}}");
    call.await("\"created\":true", 1);
    call.send("{\"progress_request\":{}}");
    call.await("\"watch_id\":\"-1\"", 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStreamMayExceedTheLimitOfABodyButOneRequestMayNot(boolean http2) throws Exception {
    Call call = new Call(http2, KEEP_ALIVE);
    String padding = " ".repeat(100_000);
    for (int sent = 1; sent <= 60; sent++) {
      call.send("{" + padding + "\"ID\":1}");
      call.await(RENEWED, sent);
    }
    assertThat(call.received.toString()).doesNotContain("error");

    var _ = call.channel.writeAndFlush(content("{" + padding.repeat(60)));

    call.await("too many requests", 1);
    awaitNoMemoryHeld();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClientThatLeavesInsideARequestReleasesItsMemory(boolean http2) throws Exception {
    Call call = new Call(http2, KEEP_ALIVE);
    call.send("{" + " ".repeat(50_000));
    Await.until("the request counts", () -> !holdsNoMemory());

    call.channel.close().sync();

    awaitNoMemoryHeld();
  }

  private static void awaitNoMemoryHeld() throws Exception {
    Await.until("no request counts", GatewayStreamTest::holdsNoMemory);
  }

  private static boolean holdsNoMemory() throws Exception {
    try (var metrics = URI.create(member.url + "/metrics").toURL().openStream()) {
      return new String(metrics.readAllBytes(), UTF_8)
          .contains("\nkvorum_client_requests_held_bytes 0\n");
    }
  }

  private static HttpContent content(String text) {
    ByteBuf bytes = Unpooled.copiedBuffer(text, UTF_8);
    return new DefaultHttpContent(bytes);
  }

  /** A request with the headers of {@code curl -T -}. */
  private static final class Call extends ChannelInboundHandlerAdapter {
    private final StringBuffer received = new StringBuffer();
    private final Channel channel;

    Call(boolean http2, String path) throws Exception {
      Channel connection =
          new Bootstrap()
              .group(loop)
              .channel(NioSocketChannel.class)
              .handler(
                  new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel opened) {
                      if (http2) {
                        opened
                            .pipeline()
                            .addLast(
                                Http2FrameCodecBuilder.forClient().build(),
                                new Http2MultiplexHandler(new ChannelInboundHandlerAdapter()));
                      }
                    }
                  })
              .connect("127.0.0.1", URI.create(member.url).getPort())
              .sync()
              .channel();
      channel =
          http2 ? new Http2StreamChannelBootstrap(connection).open().sync().getNow() : connection;
      channel
          .pipeline()
          .addLast(
              http2 ? new Http2StreamFrameToHttpObjectCodec(false) : new HttpClientCodec(), this);
      var request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, path);
      request
          .headers()
          .set("host", "localhost")
          .set("transfer-encoding", "chunked")
          .set("expect", "100-continue");
      channel.writeAndFlush(request).sync();
    }

    void send(String text) throws InterruptedException {
      channel.writeAndFlush(content(text)).sync();
    }

    void await(String text, int times) throws Exception {
      Await.until(
          times + " times " + text,
          () -> received.toString().split(Pattern.quote(text), -1).length > times);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof HttpResponse response) {
        received.append("status ").append(response.status().code());
      }
      if (message instanceof HttpContent piece) {
        received.append(piece.content().toString(UTF_8));
        received.append(piece instanceof LastHttpContent ? END : "");
      }
      ReferenceCountUtil.release(message);
    }
  }
}
