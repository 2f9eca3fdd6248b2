package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.Observers;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the limits on the size of single requests and of all requests together. */
class RequestLimitsTest {
  private static final int MESSAGE_BYTES = 1 << 20;
  private static final int LARGE = 900_000;
  private static final int TEXT = 1;
  private static final int PONG = 10;
  private static final int LAST = 128;
  private static final long SECONDS = 20;
  private static final GrpcPort.Bounds BOUNDS =
      new GrpcPort.Bounds(MESSAGE_BYTES, MESSAGE_BYTES, 1_000, 5_000, false, 0, 0, false);

  private final EventLoops loops = EventLoops.single("test");
  private final AtomicLong now = new AtomicLong();
  private final InboundBudget budget = new InboundBudget(3 * MESSAGE_BYTES, now::get);
  private GrpcPort port;
  private ManagedChannel channel;

  private static final class Keys extends KVGrpc.KVImplBase {
    @Override
    public void deleteRange(
        DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> answer) {
      // This call never gets a response.
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
      answer.onNext(RangeResponse.newBuilder().setCount(request.getKey().size()).build());
      answer.onCompleted();
    }
  }

  /** Responds to each request with the size of its key. */
  private static final class Sizes extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
      return Observers.of(
          request ->
              answers.onNext(
                  WatchResponse.newBuilder()
                      .setWatchId(request.getCreateRequest().getKey().size())
                      .build()),
          _ -> {
            // The client is gone, so there is nothing to report.
          },
          answers::onCompleted);
    }
  }

  @BeforeEach
  void open() throws IOException {
    HttpRoutes routes = new HttpRoutes();
    routes.route("/never", (request, responder) -> {});
    routes.route("/keeps", (request, responder) -> responder.webSocket().receive(message -> {}));
    routes.route("/sizes", (request, responder) -> tellSizes(responder.webSocket()));
    routes.route(
        "/body",
        (request, responder) ->
            responder.respond(
                HttpResponse.ok(HttpResponse.PLAIN, Integer.toString(request.body().length))));
    port =
        GrpcPort.open(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            loops,
            List.of(new Keys().bindService(), new Sizes().bindService()),
            List.of(),
            null,
            routes,
            PortTls.NONE,
            BOUNDS,
            null,
            budget,
            null);
    channel = NettyChannelBuilder.forAddress(port.address()).usePlaintext().build();
  }

  @AfterEach
  void close() throws InterruptedException {
    channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    port.close();
    loops.close();
  }

  private static ByteString bytes(int size) {
    return ByteString.copyFrom(new byte[size]);
  }

  /** Returns the key size that the server saw, or the error. */
  private String range(int keyBytes) {
    try {
      RangeRequest request = RangeRequest.newBuilder().setKey(bytes(keyBytes)).build();
      return Long.toString(
          KVGrpc.newBlockingStub(channel)
              .withDeadlineAfter(SECONDS, TimeUnit.SECONDS)
              .range(request)
              .getCount());
    } catch (StatusRuntimeException refused) {
      return refused.getMessage();
    }
  }

  private void awaitHeld(long bytes) throws InterruptedException {
    Await.until(bytes + " held bytes", SECONDS, () -> budget.heldBytes() == bytes);
  }

  @Test
  void a_request_that_is_far_too_large_is_refused_at_its_length_and_never_kept() throws Exception {
    assertThat(range(40 << 20))
        .isEqualTo(
            "RESOURCE_EXHAUSTED: grpc: received message larger than max (41943045 vs. 1048576)");
    assertThat(range(MESSAGE_BYTES - 3))
        .isEqualTo(
            "RESOURCE_EXHAUSTED: grpc: received message larger than max (1048577 vs. 1048576)");
    RangeRequest packed = RangeRequest.newBuilder().setKey(bytes(40 << 20)).build();
    assertThatThrownBy(() -> KVGrpc.newBlockingStub(channel).withCompression("gzip").range(packed))
        .hasMessage(
            "RESOURCE_EXHAUSTED: grpc: received message after decompression larger than max"
                + " 1048576");
    assertThat(range(MESSAGE_BYTES - 4)).isEqualTo(Integer.toString(MESSAGE_BYTES - 4));
    awaitHeld(0);
  }

  @Test
  void what_would_be_refused_behind_the_port_is_refused_here_for_a_while() {
    budget.refuseAbove(100_000);
    assertThat(range(200_000))
        .isEqualTo(
            "RESOURCE_EXHAUSTED: grpc: received message larger than max (200004 vs. 100000)");
    assertThat(range(90_000)).isEqualTo("90000");
    now.set(InboundBudget.UPSTREAM_LIMIT_NANOS + 1);
    assertThat(range(200_000)).isEqualTo("200000");
  }

  @Test
  void requests_that_find_no_room_are_refused_until_others_have_ended() throws Exception {
    List<io.grpc.Context.CancellableContext> calls = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      io.grpc.Context.CancellableContext call = io.grpc.Context.current().withCancellation();
      call.run(() ->
          KVGrpc.newFutureStub(channel)
              .deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(LARGE)).build()));
      calls.add(call);
    }
    awaitHeld(3 * (LARGE + 4));
    assertThat(range(LARGE)).isEqualTo("UNKNOWN: etcdserver: too many requests");
    assertThat(range(100)).isEqualTo("100");
    assertThat(http("Content-Length: " + LARGE + "\r\n\r\n" + "x".repeat(LARGE)))
        .startsWith("HTTP/1.1 500 ")
        .endsWith("{\"code\":2,\"message\":\"etcdserver: too many requests\"}");
    calls.forEach(call -> call.cancel(null));
    awaitHeld(0);
    assertThat(range(LARGE)).isEqualTo(Integer.toString(LARGE));
    awaitHeld(0);
  }

  /** A sender cuts a frame anywhere when its flow control window is nearly used up. */
  @Test
  void a_request_arrives_although_its_first_frames_are_empty_or_end_in_the_prefix()
      throws Exception {
    String request = "\0\0\0\0\5\n\3key";
    StringBuilder headers = new StringBuilder();
    for (String header :
        List.of(
            ":method POST",
            ":scheme http",
            ":path /etcdserverpb.KV/Range",
            "content-type application/grpc",
            "te trailers")) {
      headers.append('\0');
      for (String part : header.split(" ")) {
        headers.append((char) part.length()).append(part);
      }
    }
    for (int cut = request.length(); cut >= 0; cut--) {
      try (Socket socket = new Socket(port.address().getAddress(), port.address().getPort())) {
        socket.setSoTimeout((int) SECONDS * 1_000);
        String sent =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
                + http2Frame(Http2FrameTypes.SETTINGS, 0, "")
                + http2Frame(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, headers.toString())
                + http2Frame(Http2FrameTypes.DATA, 0, "").repeat(2)
                + http2Frame(Http2FrameTypes.DATA, 0, request.substring(0, cut))
                + http2Frame(Http2FrameTypes.DATA, Http2Flags.END_STREAM, request.substring(cut));
        socket.getOutputStream().write(sent.getBytes(StandardCharsets.ISO_8859_1));
        byte[] head;
        byte[] payload;
        do {
          head = socket.getInputStream().readNBytes(9);
          payload = socket.getInputStream().readNBytes(Byte.toUnsignedInt(head[2]));
        } while (head[8] == 0
            || (head[3] == Http2FrameTypes.HEADERS && head[4] == Http2Flags.END_HEADERS));
        assertThat(payload)
            .as("cut at %d", cut)
            .endsWith(RangeResponse.newBuilder().setCount(3).build().toByteArray());
      }
    }
  }

  private static String http2Frame(int type, int flags, String payload) {
    int stream = type == Http2FrameTypes.SETTINGS ? 0 : 1;
    return "\0\0%c%c%c\0\0\0%c%s".formatted(payload.length(), type, flags, stream, payload);
  }

  @Test
  void requests_of_one_call_arrive_whole_wherever_their_frames_are_cut() throws Exception {
    BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> requests =
        WatchGrpc.newStub(channel)
            .watch(
                Observers.of(
                    answer -> answers.add(Long.toString(answer.getWatchId())),
                    refused -> answers.add(Status.fromThrowable(refused).getDescription()),
                    () -> answers.add("end")));
    Random random = new Random(7);
    List<Integer> sizes =
        new ArrayList<>(
            List.of(
                0,
                1,
                1_000,
                1_007,
                1_012,
                1_013,
                1_014,
                1_015,
                4_086,
                4_096,
                16_384,
                65_536,
                0,
                MESSAGE_BYTES - 100));
    for (int i = 0; i < 200; i++) {
      sizes.add(random.nextInt(i % 10 == 0 ? 300_000 : 3_000));
    }
    for (int size : sizes) {
      requests.onNext(
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes(size)))
              .build());
    }
    for (int size : sizes) {
      assertThat(answers.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo(Integer.toString(size));
    }
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes(2 * MESSAGE_BYTES)))
            .build());
    assertThat(answers.poll(SECONDS, TimeUnit.SECONDS))
        .startsWith("grpc: received message larger than max (");
    awaitHeld(0);
  }

  private String http(String rest) throws IOException {
    try (Socket socket = new Socket(port.address().getAddress(), port.address().getPort())) {
      socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(SECONDS));
      socket
          .getOutputStream()
          .write(
              ("POST /body HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" + rest)
                  .getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }
  }

  @Test
  void bodies_count_until_their_answer_is_written() throws Exception {
    try (Socket waiting = new Socket(port.address().getAddress(), port.address().getPort())) {
      waiting
          .getOutputStream()
          .write(
              ("POST /never HTTP/1.1\r\nHost: a\r\nContent-Length: "
                      + LARGE
                      + "\r\n\r\n"
                      + "x".repeat(LARGE))
                  .getBytes(StandardCharsets.US_ASCII));
      awaitHeld(LARGE);
      assertThat(http("Content-Length: " + LARGE + "\r\n\r\n" + "x".repeat(LARGE)))
          .startsWith("HTTP/1.1 200 OK")
          .endsWith("" + LARGE);
      String chunk = "7530\r\n" + "x".repeat(30_000) + "\r\n";
      assertThat(http("Transfer-Encoding: chunked\r\n\r\n" + chunk.repeat(3) + "0\r\n\r\n"))
          .startsWith("HTTP/1.1 200 OK")
          .endsWith("90000");
      awaitHeld(LARGE);
    }
    awaitHeld(0);
  }

  private static void tellSizes(HttpHandler.WebSocket socket) {
    socket.receive(message -> {
      byte[] size = Integer.toString(message.length).getBytes(StandardCharsets.US_ASCII);
      socket.stream(200, Map.of()).write(size);
      tellSizes(socket);
    });
  }

  private Socket webSocket(String path) throws IOException {
    Socket socket = new Socket(port.address().getAddress(), port.address().getPort());
    socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(SECONDS));
    String request =
        "GET "
            + path
            + " HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    DataInputStream in = new DataInputStream(socket.getInputStream());
    StringBuilder answer = new StringBuilder();
    while (answer.indexOf("\r\n\r\n") < 0) {
      answer.append((char) in.readUnsignedByte());
    }
    assertThat(answer).startsWith("HTTP/1.1 101 ");
    return socket;
  }

  /** Builds a frame whose mask and payload are zeros. */
  private static byte[] frame(int kind, int size) {
    ByteBuffer header = ByteBuffer.allocate(10).put((byte) kind);
    if (size < 126) {
      header.put((byte) (128 + size));
    } else if (size < 65_536) {
      header.put((byte) 254).putShort((short) size);
    } else {
      header.put((byte) 255).putLong(size);
    }
    return Arrays.copyOf(header.array(), header.position() + 4 + size);
  }

  /** Reads the next frame: a short text, or the code and reason of a close frame. */
  private static String nextFrame(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    boolean text = in.readUnsignedByte() == (LAST | TEXT);
    int size = in.readUnsignedByte();
    String code = text ? "" : in.readUnsignedShort() + " ";
    return code + new String(in.readNBytes(text ? size : size - 2), StandardCharsets.US_ASCII);
  }

  @Test
  void websocket_messages_count_whole_or_not_and_are_refused_without_room() throws Exception {
    try (Socket whole = webSocket("/keeps");
        Socket fragment = webSocket("/keeps");
        Socket cut = webSocket("/keeps");
        Socket late = webSocket("/sizes")) {
      whole.getOutputStream().write(frame(LAST | TEXT, LARGE));
      fragment.getOutputStream().write(frame(TEXT, LARGE));
      cut.getOutputStream().write(frame(LAST | TEXT, LARGE), 0, LARGE);
      awaitHeld(3L * LARGE);
      assertThat(range(LARGE)).isEqualTo("UNKNOWN: etcdserver: too many requests");
      late.getOutputStream().write(frame(LAST | TEXT, 100));
      assertThat(nextFrame(late)).isEqualTo("100");
      late.getOutputStream().write(frame(LAST | TEXT, LARGE));
      assertThat(nextFrame(late)).isEqualTo("1013 etcdserver: too many requests");
      awaitHeld(3L * LARGE);
    }
    awaitHeld(0);
  }

  @Test
  void a_websocket_holds_nothing_of_what_has_been_worked_on() throws Exception {
    try (Socket socket = webSocket("/sizes")) {
      for (int size : List.of(0, 125, 126, 65_535, 65_536, LARGE, LARGE, LARGE, LARGE)) {
        socket.getOutputStream().write(frame(TEXT, size));
        socket.getOutputStream().write(frame(LAST | PONG, 100));
        socket.getOutputStream().write(frame(LAST, 1));
        assertThat(nextFrame(socket)).isEqualTo(Integer.toString(size + 1));
      }
      // A leak of a few bytes would be visible only together with a large message.
      socket.getOutputStream().write(frame(TEXT, LARGE));
      awaitHeld(LARGE);
    }
    awaitHeld(0);
  }

  @Test
  void a_request_may_grow_beyond_the_budget_only_while_it_is_alone() {
    InboundBudget small = new InboundBudget(10, now::get);
    assertThat(small.take(8)).isTrue();
    assertThat(small.take(1)).isTrue();
    assertThat(small.takeMore(8, 8)).isFalse();
    small.release(1);
    assertThat(small.takeMore(8, 8)).isTrue();
  }
}
