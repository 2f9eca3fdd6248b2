package io.kvorum.server.backup.repository.cloud;

import static io.kvorum.server.backup.repository.cloud.ScriptedServer.token;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.Gson;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.tls.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each file must name its token service, because the library's default is Google's own. */
class GoogleCredentialsFileTest {
  private static final int HANG_UP = 0;
  private static final String SECRET = "hunter2".repeat(5);

  /** This response serves both the exchange of a token and the impersonation. */
  private static final String EXCHANGED =
      """
      {"access_token": "federated", "issued_token_type": "access", "token_type": "Bearer",
       "expires_in": 3599, "accessToken": "impersonated", "expireTime": "2100-01-01T00:00:00Z"}
      """;

  @TempDir Path temp;
  @AutoClose private final ScriptedServer storage = new ScriptedServer().then(204, "");
  @AutoClose private final ScriptedServer tokens = new ScriptedServer();
  @AutoClose private final ScriptedServer proxy = new ScriptedServer().then(403, "");
  private final Map<String, String> environment = new HashMap<>();
  private final List<String> exchanges = new CopyOnWriteArrayList<>();
  private final Queue<Integer> failures = new ConcurrentLinkedQueue<>();
  private HttpsServer sts;
  private Path file;

  @BeforeEach
  void start() throws Exception {
    Authority authority = new Authority("private");
    Authority.write(temp.resolve("ca.pem"), Authority.pem(authority.certificate));
    sts = S3EndpointTest.server(authority.issue("tokens", "localhost"));
    sts.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchanges.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            int status = failures.isEmpty() ? 200 : failures.remove();
            String body =
                status == 200 ? EXCHANGED : status == 502 ? "<html>" : "{\"error\":\"no\"}";
            if (status != HANG_UP) {
              exchange.sendResponseHeaders(status, body.length());
              exchange.getResponseBody().write(body.getBytes(UTF_8));
            }
          }
        });
    sts.start();
    file = temp.resolve("credentials.json");
    environment.put("GOOGLE_APPLICATION_CREDENTIALS", file.toString());
    environment.put("GCE_METADATA_HOST", tokens.host());
    environment.put("SSL_CERT_FILE", temp.resolve("ca.pem").toString());
  }

  @AfterEach
  void stop() {
    sts.stop(0);
  }

  private Map<String, Object> serviceAccount() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(1024);
    String key =
        Base64.getEncoder().encodeToString(generator.generateKeyPair().getPrivate().getEncoded());
    return Map.of(
        "type", "service_account",
        "client_id", "1",
        "client_email", "backup@example.com",
        "private_key_id", "2",
        "private_key", "-----BEGIN %s-----\n%s\n-----END %1$s-----\n".formatted("PRIVATE KEY", key),
        "token_uri", tokens.url() + "/token");
  }

  private Map<String, Object> externalAccount() throws IOException {
    Path identity = Files.writeString(temp.resolve("identity"), "pod");
    return new HashMap<>(
        Map.of(
            "type", "external_account",
            "audience", "pool",
            "subject_token_type", "urn:ietf:params:oauth:token-type:jwt",
            "token_url", "https://localhost:" + sts.getAddress().getPort(),
            "credential_source", Map.of("file", identity.toString())));
  }

  private void deleteTwice(Map<String, Object> credentials) throws IOException {
    Files.writeString(file, new Gson().toJson(credentials));
    deleteTwice();
  }

  private void deleteTwice() throws IOException {
    try (GcsStore store =
        new GcsStore("safe", "", storage.options(environment), _ -> {}, InstantSource.system())) {
      store.delete("a");
      store.delete("a");
    }
  }

  @Test
  void theTokenOfAServiceAccountKeyIsKeptUntilItIsRefused() throws Exception {
    tokens.then(200, token("first")).then(200, token("second"));
    storage.then(401, "").then(204, "");
    deleteTwice(serviceAccount());
    assertThat(storage.headers("Authorization"))
        .containsExactly("Bearer first", "Bearer first", "Bearer second");
    assertThat(tokens.requests).allMatch(request -> request.body().contains("assertion=ey"));
  }

  @Test
  void aTokenIsRenewedBeforeItExpires() throws Exception {
    tokens.then(200, token("first").replace("3599", "60")).then(200, token("second"));
    deleteTwice(serviceAccount());
    assertThat(storage.headers("Authorization")).containsExactly("Bearer first", "Bearer second");
  }

  @Test
  void anExternalAccountExchangesItsTokenOnlyWithATrustedService() throws Exception {
    deleteTwice(externalAccount());
    assertThat(storage.headers("Authorization")).containsOnly("Bearer federated");
    Authority.write(temp.resolve("ca.pem"), Authority.pem(new Authority("other").certificate));
    assertThatThrownBy(this::deleteTwice).hasMessageContaining("unknown authority");
    assertThat(exchanges).singleElement().asString().contains("subject_token=pod");
  }

  @Test
  void anExternalAccountCanImpersonateAServiceAccount() throws Exception {
    Map<String, Object> account = externalAccount();
    account.put(
        "service_account_impersonation_url",
        account.get("token_url") + "/backup:generateAccessToken");
    deleteTwice(account);
    assertThat(storage.headers("Authorization")).containsOnly("Bearer impersonated");
  }

  @Test
  void theProxyIsUsedForTheTokenServiceButNotForAMetadataServer() throws Exception {
    Map<String, Object> account = externalAccount();
    account.put("credential_source", Map.of("url", tokens.then(200, "machine").url()));
    environment.put("HTTP_PROXY", proxy.url());
    environment.put("NO_PROXY", storage.host());
    assertThatThrownBy(() -> deleteTwice(account)).isInstanceOf(BackupException.class);
    // The proxy hangs up, which is a temporary failure.
    assertThat(tokens.requests).hasSize(RestClient.ATTEMPTS_MAX);
    assertThat(exchanges).isEmpty();
    environment.put("NO_PROXY", storage.host() + ",localhost");
    deleteTwice();
    assertThat(exchanges).singleElement().asString().contains("subject_token=machine");
  }

  @Test
  void aRefusalShowsItsReasonButNoToken() {
    tokens.then(400, "{\"error\":\"invalid_grant\",\"error_description\":\"" + SECRET + "\"}");
    assertThatThrownBy(() -> deleteTwice(serviceAccount()))
        .hasMessageContainingAll("400", "invalid_grant")
        .hasMessageNotContaining("hunter2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "hunter2", "{\"a\":\"hunter2", "{\"type\":\"external_account\"}"})
  void aMalformedFileIsNeitherQuotedNorReplacedByAnotherIdentity(String text) throws IOException {
    Files.writeString(file, text);
    assertThatThrownBy(this::deleteTwice)
        .isInstanceOf(BackupException.class)
        .hasMessageContaining("GOOGLE_APPLICATION_CREDENTIALS")
        .hasMessageNotContaining("hunter2");
    assertThat(tokens.requests).isEmpty();
  }

  @Test
  void aKeyInPlaceOfTheFileNameIsNotQuoted() {
    environment.put("GOOGLE_APPLICATION_CREDENTIALS", "{\"private_key\": \"hunter2\"}");
    assertThatThrownBy(this::deleteTwice)
        .hasMessageContaining("no such file")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void temporaryFailuresOfTheTokenServiceAreRetried() throws Exception {
    failures.addAll(List.of(503, 429, 502, HANG_UP));
    deleteTwice(externalAccount());
    assertThat(storage.headers("Authorization")).containsOnly("Bearer federated");
  }

  @Test
  void anOutageOfTheTokenServiceDoesNotBlameTheFile() {
    failures.addAll(Collections.nCopies(20, 503));
    assertThatThrownBy(() -> deleteTwice(externalAccount()))
        .hasMessageContaining("the token service is unavailable")
        .hasMessageNotContaining("check the file");
    assertThat(exchanges).hasSize(RestClient.ATTEMPTS_MAX);
  }

  @Test
  void aRefusedExchangeIsNotRetried() {
    failures.add(400);
    assertThatThrownBy(() -> deleteTwice(externalAccount())).hasMessageContaining("check the file");
    assertThat(exchanges).hasSize(1);
  }
}
