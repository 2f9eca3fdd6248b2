package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.ObjectStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProxiesTest {
  @ParameterizedTest
  @CsvSource({
    ".svc, s3.shop.svc, true",
    "svc, s3.shop.svc, true",
    "*.SVC, app_s3.svc, true",
    "svc, mysvc, false",
    "'a, b', b, true",
    "*, a, true",
    "'', a, false",
    "a:9000, a:9000, true",
    "a:9000, a, false",
    "192.0.2.0/25, 192.0.2.127, true",
    "192.0.2.0/25, 192.0.2.128, false",
    "2001:db8::/32, [2001:db8::1], true",
    "::1, [::1]:9000, true"
  })
  void noProxyMatchesDomainsPortsAndNetworks(String list, String host, boolean direct) {
    Proxies proxies = new Proxies(Map.of("HTTPS_PROXY", "proxy.example:3128", "NO_PROXY", list));
    assertThat(proxies.select(URI.create("https://" + host)).contains(Proxy.NO_PROXY))
        .isEqualTo(direct);
  }

  @Test
  void httpsFallsBackToTheHttpProxyButNotTheReverse() {
    assertThat(new Proxies(Map.of("http_proxy", "p:1")).select(URI.create("https://a")))
        .doesNotContain(Proxy.NO_PROXY);
    assertThat(new Proxies(Map.of("https_proxy", "p:1")).select(URI.create("http://a")))
        .contains(Proxy.NO_PROXY);
  }

  @Test
  void anInvalidProxyIsReportedWithoutItsPassword() {
    Proxies proxies = new Proxies(Map.of("HTTPS_PROXY", "http://u:hunter 2@p"));
    assertThatThrownBy(() -> proxies.select(URI.create("https://a")))
        .hasMessageContaining("HTTPS_PROXY")
        .hasMessageNotContaining("hunter");
  }

  @Test
  void googlesTokenDoesNotGoThroughTheProxy() throws IOException {
    try (ScriptedServer proxy = new ScriptedServer().then(204, "");
        ScriptedServer metadata = new ScriptedServer().then(200, ScriptedServer.token("t"))) {
      S3Options options =
          new S3Options(
              Optional.of(URI.create("https://" + proxy.host())),
              Optional.empty(),
              true,
              Optional.empty(),
              Optional.empty(),
              Map.of("HTTP_PROXY", proxy.url(), "GCE_METADATA_HOST", metadata.host()));
      try (GcsStore store = new GcsStore("safe", "", options, _ -> {}, Instant::now)) {
        // This proxy opens no tunnel.
        assertThatThrownBy(() -> store.delete("a")).hasMessageStartingWith("gs://safe/a: delete");
      }
      assertThat(metadata.headers("Metadata-Flavor")).containsExactly("Google");
      assertThat(proxy.headers("Authorization")).doesNotContain("Bearer t");
    }
  }

  @Test
  void aWebIdentityIsExchangedThroughTheHttpsProxy(@TempDir Path temp) throws Exception {
    try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ScriptedServer server = new ScriptedServer().then(400, "")) {
      FutureTask<String> request = new FutureTask<>(() -> firstLine(proxy));
      Thread.ofVirtual().start(request);
      S3Options options =
          server.options(
              Map.of(
                  "HTTPS_PROXY",
                  "127.0.0.1:" + proxy.getLocalPort(),
                  "AWS_ENDPOINT_URL_STS",
                  "https://" + server.host(),
                  "AWS_EC2_METADATA_DISABLED",
                  "true",
                  "AWS_ROLE_ARN",
                  "role",
                  "AWS_WEB_IDENTITY_TOKEN_FILE",
                  Files.writeString(temp.resolve("token"), "t").toString()));
      assertThatThrownBy(() -> Destination.parse("s3://safe", options))
          .hasMessageContaining("web identity");
      assertThat(request.get(10, TimeUnit.SECONDS)).startsWith("CONNECT " + server.host());
    }
  }

  private static String firstLine(ServerSocket listener) throws IOException {
    try (Socket client = listener.accept()) {
      listener.close();
      return new BufferedReader(
              new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8))
          .readLine();
    }
  }

  @Test
  void aPlainRequestCarriesTheProxysLogin() throws IOException {
    try (ScriptedServer proxy = new ScriptedServer().then(204, "");
        ScriptedServer server = new ScriptedServer().then(400, "");
        ObjectStore store =
            Destination.parse(
                "s3://safe",
                server.options(
                    Map.of(
                        "HTTP_PROXY",
                        "http://u:p@" + proxy.host(),
                        "AWS_ACCESS_KEY_ID",
                        "a",
                        "AWS_SECRET_ACCESS_KEY",
                        "b")))) {
      store.delete("a");
      assertThat(proxy.headers("Proxy-Authorization")).containsExactly("Basic dTpw");
    }
  }
}
