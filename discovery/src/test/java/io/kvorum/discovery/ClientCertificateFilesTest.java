package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.kvorum.client.Authority;
import io.kvorum.server.base.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientCertificateFilesTest {
  @TempDir Path temp;

  @Test
  void anUnusableKeyIsReportedAndReadAgain() throws Exception {
    Authority authority = new Authority();
    Path certificate = Files.writeString(temp.resolve("tls.crt"), authority.pem);
    Path key = Files.writeString(temp.resolve("tls.key"), "not a key");
    Server store = authority.server();
    StoreOptions options =
        StoreOptions.of("https://127.0.0.1:" + store.getPort())
            .withClientCertificate(certificate, key);
    try (ServiceDirectory directory = ServiceDirectory.open("services/x", options)) {
      Await.until("the key is reported", () -> directory.trouble().isPresent());
      assertThat(directory.trouble().orElseThrow()).contains(key + ": failed to find any PEM data");

      Files.writeString(key, "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");
      Await.until(
          "the invalid key is reported",
          () -> directory.trouble().orElse("").contains(key + ": failed to parse private key"));
    } finally {
      store.shutdownNow();
    }
  }
}
