package io.kvorum.server.backup.repository.cloud;

import static io.kvorum.server.backup.repository.ObjectStoreContract.assertReason;
import static io.kvorum.server.backup.repository.cloud.ScriptedServer.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Backups;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.EarlierVersions;
import io.kvorum.server.backup.repository.ObjectStoreContract;
import io.kvorum.server.backup.repository.StoredObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the emulator of {@link AzureStoreCheck} cannot show. */
class AzureStoreTest {
  @AutoClose private final ScriptedServer entra = new ScriptedServer();
  @AutoClose private final ScriptedServer server = new ScriptedServer();
  @AutoClose private AzureStore store;
  private Instant now = Backups.EPOCH;
  private Path tokenFile;

  @BeforeEach
  void open(@TempDir Path temp) throws IOException {
    tokenFile = Files.writeString(temp.resolve("token"), "pod-1\n");
    entra
        .then(200, token("first"))
        .then(200, token("second"))
        .then(401, "{\"error_description\":\"AADSTS700213: pod-2\"}");
    store =
        store(
            Map.of(
                "AZURE_FEDERATED_TOKEN_FILE",
                tokenFile.toString(),
                "AZURE_CLIENT_ID",
                "client",
                "AZURE_TENANT_ID",
                "tenant"));
  }

  private AzureStore store(Map<String, String> credentials) throws IOException {
    Map<String, String> all = new HashMap<>(credentials);
    all.putAll(Map.of("AZURE_STORAGE_ACCOUNT", "shop", "AZURE_AUTHORITY_HOST", entra.url() + "/"));
    return new AzureStore("safe", "p/", server.options(all), _ -> {}, () -> now);
  }

  @Test
  void theTokenIsRenewedWithTheRotatedFile() throws IOException {
    server.then(202, "");
    store.delete("a");
    Files.writeString(tokenFile, "pod-2");
    now = now.plusSeconds(3_500);
    store.delete("a");
    assertThat(server.headers("Authorization")).containsExactly("Bearer first", "Bearer second");
    assertThat(entra.requests.getLast().line()).isEqualTo("POST /tenant/oauth2/v2.0/token");
    assertThat(entra.requests.getLast().body()).contains("client_assertion=pod-2");
    now = now.plusSeconds(3_500);
    assertThatThrownBy(() -> store.delete("a"))
        .hasMessageContainingAll("401 AADSTS700213", "federated credential")
        .hasMessageNotContaining("pod-2");
  }

  @Test
  void archivedBlobsAreRecognizedInListingsAndAlone() throws IOException {
    String time = "Thu, 01 Jan 2026 00:00:00 GMT";
    String blob =
        "<Blob><Name>p/%1$s</Name><Properties><Last-Modified>%2$s</Last-Modified>"
            + "<Content-Length>1</Content-Length><AccessTier>%1$s</AccessTier></Properties></Blob>";
    server
        .then(
            200,
            "<EnumerationResults><Blobs>"
                + blob.formatted("Archive", time)
                + blob.formatted("Cold", time)
                + "</Blobs></EnumerationResults>")
        .then(200, "", "Content-Length", "1", "Last-Modified", time, "x-ms-access-tier", "Archive");
    assertThat(store.list("")).extracting(StoredObject::archived).containsExactly(true, false);
    assertThat(store.find("Archive").orElseThrow().archived()).isTrue();
  }

  @Test
  void aSasTokenIsSentButNeverShown() throws IOException {
    server.then(403, "hunter2", "x-ms-error-code", "AuthenticationFailed");
    try (AzureStore sas = store(Map.of("AZURE_STORAGE_SAS_TOKEN", "?sp=rwdl&sig=hunter2%2B+%3D"))) {
      assertThatThrownBy(() -> sas.delete("a"))
          .hasMessage("azblob://safe/p/a: delete: 403 AuthenticationFailed");
    }
    assertThat(server.requests.getLast().line())
        .isEqualTo("DELETE /safe/p/a?sig=hunter2%2B%2B%3D&sp=rwdl");
  }

  @Test
  void aNewTokenThatIsRefusedTooEndsTheRequest() {
    server.then(401, "", "x-ms-error-code", "InvalidAuthenticationInfo");
    assertThatThrownBy(() -> store.delete("a")).hasMessageContaining("InvalidAuthenticationInfo");
    assertThat(server.headers("Authorization")).containsExactly("Bearer first", "Bearer second");
  }

  @Test
  void tokensAreNotSentToAnotherMachineInPlainText() throws IOException {
    Map<String, String> identity =
        Map.of(
            "AZURE_FEDERATED_TOKEN_FILE", tokenFile.toString(),
            "AZURE_CLIENT_ID", "client",
            "AZURE_TENANT_ID", "tenant");
    Map<String, String> sas = Map.of("AZURE_STORAGE_SAS_TOKEN", "sig=hunter2");
    String remote = "http://azure.invalid";
    assertThatThrownBy(() -> create(remote, entra.url(), identity))
        .hasMessageContainingAll("--azure-endpoint", "https://");
    assertThatThrownBy(() -> create(remote, entra.url(), sas))
        .hasMessageContaining("--azure-endpoint");
    assertThatThrownBy(() -> create(server.url(), remote, identity))
        .hasMessageContaining("AZURE_AUTHORITY_HOST");
    Map<String, String> proxied = new HashMap<>(sas);
    proxied.put("HTTP_PROXY", entra.url());
    assertThatThrownBy(() -> create(server.url(), entra.url(), proxied))
        .hasMessageContaining("--azure-endpoint");
    // An account key only signs requests, and emulators need it.
    create(remote, entra.url(), Map.of("AZURE_STORAGE_KEY", "a2V5"));
  }

  /** Only creates a store, which sends no request. */
  private void create(String endpoint, String authority, Map<String, String> variables)
      throws IOException {
    Map<String, String> all = new HashMap<>(variables);
    all.putAll(Map.of("AZURE_STORAGE_ACCOUNT", "shop", "AZURE_AUTHORITY_HOST", authority));
    S3Options options =
        new S3Options(
            Optional.of(URI.create(endpoint)),
            Optional.empty(),
            true,
            Optional.empty(),
            Optional.empty(),
            all);
    new AzureStore("safe", "", options, _ -> {}, () -> now).close();
  }

  @Test
  void aMalformedSasTokenIsNamedButNotQuoted() {
    assertThatThrownBy(() -> store(Map.of("AZURE_STORAGE_SAS_TOKEN", "sig=a%zq")).delete("a"))
        .hasMessageContaining("AZURE_STORAGE_SAS_TOKEN")
        .hasMessageNotContaining("zq");
  }

  @Test
  void missingCredentialsAreNamed() {
    assertThatThrownBy(() -> store(Map.of()))
        .hasMessageContaining("AZURE_FEDERATED_TOKEN_FILE is not set");
  }

  @Test
  void aVersionsPolicyIsExtendedAndAContainersIsReported() throws IOException {
    String until = "x-ms-immutability-policy-until-date";
    server
        .then(
            200,
            "",
            until,
            "Sun, 01 Feb 2026 00:00:00 GMT",
            "x-ms-immutability-policy-mode",
            "locked")
        .then(200, "");
    store.extendLock("b", store.lock("a").orElseThrow());
    assertThat(server.requests.getLast().line())
        .isEqualTo("PUT /safe/p/b?comp=immutabilityPolicies");
    assertThat(server.headers(until).getLast()).isEqualTo("Sun, 01 Feb 2026 00:00:00 GMT");
    assertThat(server.headers("x-ms-immutability-policy-mode").getLast()).isEqualTo("Locked");
    assertThat(server.headers("Content-Length").getLast()).isEqualTo("0");
    server.then(409, "", "x-ms-error-code", "BlobImmutableDueToPolicy");
    assertThat(store.deleteUnlessLocked("a")).isFalse();
    server.then(200, "").then(200, "", "x-ms-has-immutability-policy", "true");
    assertThatThrownBy(() -> store.lock("a")).hasMessageContaining("enable version-level");
  }

  @Test
  void anEarlierVersionIsFoundAcrossPages() throws IOException {
    server
        .then(200, page(1, "file", "m1"))
        .then(200, page(2, "file", "m2"))
        .then(200, page(3, "directory", "m3"))
        .then(200, page(5, "file", ""))
        .then(200, "x");
    ObjectStoreContract.content(EarlierVersions.of(store, now.plusSeconds(4)), "a");
    assertThat(server.requests.get(1).line()).contains("include=versions", "marker=m1");
    assertThat(server.requests.getLast().line()).isEqualTo("GET /safe/p/a?versionid=v2");
  }

  private static String page(int second, String type, String next) {
    return """
    \uFEFF<?xml version="1.0" encoding="utf-8"?>
    <EnumerationResults><Blobs><Blob><Name>p/a</Name><VersionId>v%d</VersionId><Properties>
    <Last-Modified>Thu, 01 Jan 2026 00:00:0%d GMT</Last-Modified>
    <Content-Length>1</Content-Length><ResourceType>%s</ResourceType>
    </Properties></Blob></Blobs><NextMarker>%s</NextMarker></EnumerationResults>
    """
        .formatted(second, second, type, next);
  }

  @Test
  void anotherDocumentIsNotAnEmptyList() {
    server.then(200, "<html></html>");
    assertReason(Reason.DESTINATION_UNAVAILABLE, () -> store.list(""));
  }

  @Test
  void blocksThatAnotherWriterDiscardedAreSentAgain() throws IOException {
    server
        .then(201, "")
        .then(201, "")
        .then(400, "", "x-ms-error-code", "InvalidBlockList")
        .then(201, "");
    store.put("a", Content.of(new byte[UploadParts.PART_BYTES + 1]));
    assertThat(server.requests).hasSize(6);
  }

  @Test
  void aResponseMayHave32Mebibytes() throws IOException {
    for (int more = -1; more <= 1; more++) {
      server.then(202, " ".repeat((32 << 20) + more));
    }
    store.delete("a");
    store.delete("a");
    assertThatThrownBy(() -> store.delete("a")).hasMessageContaining("limit of 32 MiB");
  }
}
