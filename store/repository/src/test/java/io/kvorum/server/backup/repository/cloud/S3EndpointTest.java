package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.server.base.PrivateHosts;
import io.kvorum.server.tls.Authority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class S3EndpointTest {
  @Test
  void anEndpointMayHaveAnUnderscore(@TempDir Path temp) throws Exception {
    PrivateHosts.run(S3EndpointTest.class, temp, "app_s3_1", "app_s3_2");
  }

  public static void main(String[] arguments) throws Exception {
    Path ca = Path.of(arguments[0], "ca.pem");
    Authority authority = new Authority("ca");
    Authority.write(ca, Authority.pem(authority.certificate));
    HttpsServer server = server(authority.issue("s3", "app_s3_1"));
    List<String> requests = new CopyOnWriteArrayList<>();
    server.createContext(
        "/",
        exchange -> {
          requests.add(exchange.getRequestHeaders().getFirst("Host") + exchange.getRequestURI());
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
    try {
      String host = "app_s3_1:" + server.getAddress().getPort();
      delete(host, true, Optional.of(ca));
      delete(host, false, Optional.of(ca));
      assertThatThrownBy(() -> delete(host.replace("_1", "_2"), true, Optional.of(ca)))
          .hasMessageContaining("not app_s3_2");
      assertThatThrownBy(() -> delete(host, true, Optional.empty()))
          .hasMessageContaining("signed by unknown authority");
      assertThat(requests).containsExactly(host + "/bucket/k", host + "/bucket/k");
    } finally {
      server.stop(0);
    }
  }

  private static void delete(String host, boolean pathStyle, Optional<Path> ca) throws IOException {
    S3Options options =
        new S3Options(
            Optional.of(URI.create("https://" + host)),
            Optional.empty(),
            pathStyle,
            ca,
            Optional.empty(),
            Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "test"));
    try (var client = S3Clients.create(options, false, Duration.ofMillis(1))) {
      client.deleteObject(request -> request.bucket("bucket").key("k"));
    }
  }

  static HttpsServer server(Authority.Issued own) throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("own", own.key(), new char[0], new Certificate[] {own.certificate()});
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    return server;
  }
}
