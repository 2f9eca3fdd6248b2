package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsServer;
import io.kvorum.client.x509.ServerTrust;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.tls.Authority;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests STS and Microsoft Entra ID with the certificate of a private CA. */
class TokenTrustTest {
  private static final String ROLE =
      "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>"
          + "<AccessKeyId>id</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>"
          + "<SessionToken>session</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration>"
          + "</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>";

  @TempDir Path temp;
  @AutoClose private final ScriptedServer storage = new ScriptedServer().then(204, "");
  private Authority authority;
  private HttpsServer issuer;

  @BeforeEach
  void start() throws Exception {
    authority = new Authority("private");
    issuer = S3EndpointTest.server(authority.issue("tokens", "localhost"));
    issuer.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readAllBytes();
            boolean entra = exchange.getRequestURI().getPath().endsWith("/token");
            byte[] body = (entra ? ScriptedServer.token("access") : ROLE).getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    issuer.start();
  }

  @AfterEach
  void stop() {
    issuer.stop(0);
  }

  private S3Options trusting(Authority trusted) throws Exception {
    Path ca = temp.resolve("ca.pem");
    Authority.write(ca, Authority.pem(trusted.certificate));
    String identity = Files.writeString(temp.resolve("identity"), "pod").toString();
    String url = "https://localhost:" + issuer.getAddress().getPort();
    return new S3Options(
        Optional.of(URI.create(storage.url())),
        Optional.empty(),
        true,
        Optional.of(ca),
        Optional.empty(),
        Map.of(
            "AWS_EC2_METADATA_DISABLED", "true",
            "AWS_ENDPOINT_URL_STS", url,
            "AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/backup",
            "AWS_WEB_IDENTITY_TOKEN_FILE", identity,
            "AZURE_AUTHORITY_HOST", url,
            "AZURE_CLIENT_ID", "client",
            "AZURE_FEDERATED_TOKEN_FILE", identity,
            "AZURE_STORAGE_ACCOUNT", "shop",
            "AZURE_TENANT_ID", "tenant"));
  }

  private static void deleteOnS3(S3Options options) throws IOException {
    try (ObjectStore store = Destination.parse("s3://safe", options)) {
      store.delete("a");
    }
  }

  private static void deleteOnAzure(S3Options options) throws IOException {
    try (ObjectStore store = new AzureStore("safe", "", options, _ -> {}, InstantSource.system())) {
      store.delete("a");
    }
  }

  @Test
  void theCaFileVerifiesSts() throws Exception {
    deleteOnS3(trusting(authority));
    assertThat(storage.headers("X-Amz-Security-Token")).containsExactly("session");
    assertThatThrownBy(() -> deleteOnS3(trusting(new Authority("other"))))
        .hasMessageContaining("signed by unknown authority");
  }

  @Test
  void theCaFileVerifiesEntra() throws Exception {
    deleteOnAzure(trusting(authority));
    assertThat(storage.headers("Authorization")).containsExactly("Bearer access");
    assertThatThrownBy(() -> deleteOnAzure(trusting(new Authority("other"))))
        .hasMessageContaining("signed by unknown authority");
  }

  @Test
  void withoutACaFileTheSystemsCasVerifyStorageAndTokenServices() throws Exception {
    Map<String, String> environment = new HashMap<>(trusting(authority).environment());
    environment.put("SSL_CERT_FILE", temp.resolve("ca.pem").toString());
    // The issuer answers every request with 200, so it serves as the storage too.
    URI endpoint = URI.create(environment.get("AZURE_AUTHORITY_HOST"));
    S3Options options =
        new S3Options(
            Optional.of(endpoint),
            Optional.empty(),
            true,
            Optional.empty(),
            Optional.empty(),
            environment);

    deleteOnS3(options);
    deleteOnAzure(options);

    Authority.write(temp.resolve("ca.pem"), Authority.pem(new Authority("other").certificate));
    assertThatThrownBy(() -> deleteOnS3(options)).hasMessageContaining("unknown authority");
    assertThatThrownBy(() -> deleteOnAzure(options)).hasMessageContaining("unknown authority");
  }

  @Test
  void thePublicCasVerifyTokenServicesButNotTheStorage() throws Exception {
    S3Options options = trusting(authority);
    X509TrustManager runtime = (X509TrustManager) ServerTrust.of(null)[0];
    X509TrustManager tokens = (X509TrustManager) StorageTrust.forTokenServices(options)[0];
    X509TrustManager objects = (X509TrustManager) StorageTrust.forStorage(options)[0];
    assertThat(tokens.getAcceptedIssuers()).contains(runtime.getAcceptedIssuers());
    assertThat(objects.getAcceptedIssuers()).containsExactly(authority.certificate);
  }
}
