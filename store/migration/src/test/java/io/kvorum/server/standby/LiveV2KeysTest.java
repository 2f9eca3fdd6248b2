package io.kvorum.server.standby;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class LiveV2KeysTest {
  private static final String KEYS =
      "{'node':{'dir':true,'nodes':[{'key':'/a','dir':true,'nodes':[{'key':'/a/b','value':''}]}]}}";

  @Test
  void keysAreRefusedAndNamed() {
    assertThatThrownBy(() -> check("3.5.16", 200, KEYS))
        .hasMessageContainingAll("such as /a/b.", "--drop-v2-keys");
  }

  @Test
  void emptyDirectoriesAndAMissingApiAreNoReason() throws Exception {
    check("3.5.16", 200, "{'node':{'dir':true,'nodes':[{'key':'/a','dir':true}]}}");
    check("", 404, "404 page not found");
    check("3.10.0", 200, KEYS);
  }

  @Test
  void aSourceThatDoesNotTellIsRefused() {
    assertThatThrownBy(() -> check("3.5.16", 401, "{}"))
        .hasMessageContainingAll("may have keys", "401", "--drop-v2-keys");
    assertThatThrownBy(() -> check("", 200, "<html>")).hasMessageContaining("may have keys");
  }

  private static void check(String version, int status, String body)
      throws IOException, InterruptedException {
    HttpServer etcd = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    etcd.createContext(
        "/v2/keys/",
        exchange -> {
          byte[] bytes = body.replace('\'', '"').getBytes(UTF_8);
          exchange.sendResponseHeaders(status, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
    etcd.start();
    try {
      Address address = Address.parse("127.0.0.1:" + etcd.getAddress().getPort(), false);
      LiveV2Keys.requireNone(address, Tls.DEFAULT, version);
    } finally {
      etcd.stop(0);
    }
  }
}
