package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.server.tls.Authority;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.S3Client;

/** Both HTTP clients, that of the AWS SDK and that for Azure and Google, behave alike. */
class StorageHttpTest {
  private static final Map<String, String> KEYS =
      Map.of(
          "AWS_ACCESS_KEY_ID", "a",
          "AWS_SECRET_ACCESS_KEY", "b",
          "AZURE_STORAGE_ACCOUNT", "account",
          "AZURE_STORAGE_KEY", "a2V5");

  @AutoClose private final ScriptedServer server = new ScriptedServer().then(200, "");
  private final Map<String, String> environment = new HashMap<>(KEYS);
  private Optional<Path> ca = Optional.empty();

  private void get(String scheme, String endpoint) throws IOException {
    S3Options options =
        new S3Options(
            Optional.of(URI.create(endpoint)),
            Optional.empty(),
            true,
            ca,
            Optional.empty(),
            environment);
    if (scheme.equals("s3")) {
      try (S3Client client = S3Clients.create(options, false, Duration.ofMillis(1))) {
        client.headObject(request -> request.bucket("bucket").key("k"));
      }
      return;
    }
    TrustManager[] trust = StorageTrust.forStorage(options);
    try (RestClient client = new RestClient(new Proxies(environment), trust, _ -> {}, _ -> {})) {
      client.send("get", new RestRequest("GET", endpoint + "/k"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"s3", "azblob"})
  void aPlainRequestOffersNoUpgradeToTls(String scheme) throws IOException {
    get(scheme, server.url());
    assertThat(server.headers("Upgrade")).singleElement().isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"s3", "azblob"})
  void aCertificateForAnotherNameIsRefused(String scheme, @TempDir Path temp) throws Exception {
    Authority authority = new Authority("ca");
    ca = Optional.of(temp.resolve("ca.pem"));
    Authority.write(ca.get(), Authority.pem(authority.certificate));
    HttpsServer other = S3EndpointTest.server(authority.issue("other", "other.test"));
    other.start();
    try {
      assertThatThrownBy(() -> get(scheme, "https://localhost:" + other.getAddress().getPort()))
          .hasMessageContaining("not localhost");
    } finally {
      other.stop(0);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"s3", "azblob"})
  void theFirstRequestForATunnelCarriesTheProxysLogin(String scheme) throws Exception {
    try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      FutureTask<List<String>> request = new FutureTask<>(() -> firstRequest(proxy));
      Thread.ofVirtual().start(request);
      environment.put("HTTPS_PROXY", "http://u:p@127.0.0.1:" + proxy.getLocalPort());
      assertThatThrownBy(() -> get(scheme, "https://" + server.host()))
          .hasMessageContaining("refused");
      assertThat(request.get(10, TimeUnit.SECONDS))
          .contains("CONNECT " + server.host() + " HTTP/1.1", "Proxy-Authorization: Basic dTpw");
    }
  }

  private static List<String> firstRequest(ServerSocket listener) throws IOException {
    try (Socket client = listener.accept()) {
      listener.close();
      return new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8))
          .lines()
          .takeWhile(line -> !line.isEmpty())
          .toList();
    }
  }

  @Test
  void anEndlessResponseEndsAtTheLimit() throws IOException {
    HttpServer endless =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    endless.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            while (true) {
              exchange.getResponseBody().write(new byte[1 << 16]);
            }
          }
        });
    endless.start();
    try {
      assertThatThrownBy(() -> get("azblob", "http://127.0.0.1:" + endless.getAddress().getPort()))
          .hasMessageContaining("larger than the limit of 32 MiB");
    } finally {
      endless.stop(0);
    }
  }
}
