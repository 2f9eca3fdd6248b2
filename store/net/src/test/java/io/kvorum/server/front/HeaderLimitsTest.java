package io.kvorum.server.front;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests the memory limits for large headers. {@code AccessLimitsIT} sends them to a real member.
 */
class HeaderLimitsTest {
  private static final int READ_BYTES = 8_192;
  private static final String START = "GET / HTTP/1.1\r\nHost: a\r\n";

  private final InboundBudget budget = new InboundBudget(1 << 20, System::nanoTime);

  private EmbeddedChannel send(String text) {
    return send(
        text, (request, responder) -> responder.respond(HttpResponse.ok(HttpResponse.PLAIN, "ok")));
  }

  private EmbeddedChannel send(String text, HttpHandler handler) {
    EmbeddedChannel connection = new EmbeddedChannel();
    Http1Connection.install(connection.pipeline(), handler, 1_000, false, null, null, budget);
    write(connection, text);
    return connection;
  }

  private static void write(EmbeddedChannel connection, String text) {
    for (int at = 0; at < text.length() && connection.isOpen(); at += READ_BYTES) {
      String part = text.substring(at, Math.min(text.length(), at + READ_BYTES));
      connection.writeInbound(Unpooled.copiedBuffer(part, US_ASCII));
    }
  }

  private static String response(EmbeddedChannel connection) {
    ByteBuf bytes = connection.readOutbound();
    try {
      return bytes.toString(US_ASCII);
    } finally {
      bytes.release();
    }
  }

  @Test
  void unfinished_headers_share_a_budget_and_small_requests_pass_when_it_is_used_up() {
    String large = START + "Cookie: " + "a".repeat(400_000);
    EmbeddedChannel first = send(large);
    EmbeddedChannel second = send(large);
    assertThat(response(second)).startsWith("HTTP/1.1 429 ");
    assertThat(response(send(START + "Cookie: " + "a".repeat(9_000) + "\r\n\r\n")))
        .startsWith("HTTP/1.1 200 ");
    write(first, "\r\n\r\n");
    assertThat(response(first)).startsWith("HTTP/1.1 200 ");

    second.advanceTimeBy(1, TimeUnit.SECONDS);
    second.runScheduledPendingTasks();
    assertThat(second.isOpen()).isFalse();
    first.finishAndReleaseAll();
    assertThat(budget.heldBytes()).isZero();
  }

  @Test
  void the_request_line_and_the_headers_have_one_limit_and_so_has_their_number() {
    String half = "a".repeat(600_000);
    for (String request :
        new String[] {
          "GET /?" + half + " HTTP/1.1\r\nCookie: " + half + "\r\n\r\n",
          START + "a:b\r\n".repeat(20_000)
        }) {
      EmbeddedChannel connection = send(request);
      assertThat(response(connection)).startsWith("HTTP/1.1 431 ");
      connection.finishAndReleaseAll();
    }
  }

  @Test
  void large_headers_cannot_pile_up_behind_a_request_that_waits() {
    String request = START + "Cookie: " + "a".repeat(200_000) + "\r\n\r\n";
    assertThat(send(request.repeat(2), (_, _) -> {}).isOpen()).isTrue();
    assertThat(send(request.repeat(3), (_, _) -> {}).isOpen()).isFalse();
  }
}
