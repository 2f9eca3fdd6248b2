package io.kvorum.server.front;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** netcat and socat close their side of the connection when they have sent the request. */
class HalfClosedConnectionTest {
  private static final String PROBE = "GET /health HTTP/1.1\r\n\r\n";
  private static final String WATCH = "POST /v3/watch HTTP/1.1\r\n\r\n";

  private final BlockingQueue<HttpHandler.Responder> waiting = new LinkedBlockingQueue<>();
  private final EventLoops loops = EventLoops.single("test");
  private HttpPort port;

  @BeforeEach
  void listen() throws IOException {
    port =
        HttpPort.open(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            loops,
            (_, responder) -> waiting.add(responder),
            PortTls.NONE,
            1_000);
  }

  @AfterEach
  void close() {
    port.close();
    loops.close();
  }

  private Socket sendAndCloseOutput(String requests) throws IOException {
    Socket socket = new Socket(port.address().getAddress(), port.address().getPort());
    socket.setSoTimeout(20_000);
    socket.getOutputStream().write(requests.getBytes(US_ASCII));
    socket.shutdownOutput();
    return socket;
  }

  /**
   * The port has one thread, so it has seen earlier connections end when it has closed this one.
   */
  private void awaitEndOfInput() throws IOException {
    try (Socket empty = sendAndCloseOutput("")) {
      assertThat(empty.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void probesGetTheirLateResponsesAndAStreamBehindThemDoesNotStart() throws Exception {
    try (Socket socket = sendAndCloseOutput(PROBE + PROBE + WATCH)) {
      HttpHandler.Responder probe = waiting.poll(20, SECONDS);
      awaitEndOfInput();
      probe.respond(HttpResponse.ok(HttpResponse.PLAIN, "first"));
      waiting.poll(20, SECONDS).respond(HttpResponse.ok(HttpResponse.PLAIN, "second"));
      assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
          .contains("first")
          .endsWith("second");
      assertThat(waiting).isEmpty();
    }
  }

  @Test
  void aStreamEndsWithItsClientsSideEvenAfterAProbe() throws Exception {
    try (Socket socket = new Socket(port.address().getAddress(), port.address().getPort())) {
      socket.getOutputStream().write((PROBE + WATCH).getBytes(US_ASCII));
      waiting.poll(20, SECONDS).respond(HttpResponse.ok(HttpResponse.PLAIN, "ok"));
      CompletableFuture<String> watch = new CompletableFuture<>();
      waiting.poll(20, SECONDS).onGone(() -> watch.complete("ended"));
      socket.shutdownOutput();
      assertThat(watch.get(20, SECONDS)).isEqualTo("ended");
    }
  }
}
