package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.kvorum.client.Authority;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.base.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A renewed CA has the same subject as its predecessor, and both are trusted during the rotation.
 * The test servers implement no method, so UNIMPLEMENTED proves that the TLS handshake succeeded.
 */
class RenewedAuthorityTest {
  @TempDir Path temp;

  private static void awaitError(ServiceDirectory directory, String start) throws Exception {
    Await.until(
        start, () -> directory.trouble().filter(trouble -> trouble.startsWith(start)).isPresent());
  }

  private static StoreOptions options(Server store, Path trusted) {
    return new StoreOptions(List.of("https://127.0.0.1:" + store.getPort()), trusted, null);
  }

  @Test
  void bothCasAreTrusted() throws Exception {
    List<Authority> authorities = List.of(new Authority(), new Authority());
    Path trusted =
        Files.writeString(temp.resolve("ca.pem"), authorities.get(0).pem + authorities.get(1).pem);
    for (Authority authority : authorities) {
      Server store = authority.server();
      try (ServiceDirectory directory =
          ServiceDirectory.open("services/x", options(store, trusted))) {
        awaitError(directory, "UNIMPLEMENTED");
      } finally {
        store.shutdownNow();
      }
    }
  }

  @Test
  void aCertificateForAnotherHostIsRejected() throws Exception {
    Authority authority = new Authority();
    Path trusted = Files.writeString(temp.resolve("ca.pem"), authority.pem);
    Server store = authority.server();
    ManagedChannel channel =
        StoreOptions.address("https://127.0.0.1:" + store.getPort())
            .connect(options(store, trusted).tls())
            .overrideAuthority("other.invalid")
            .build();
    try {
      assertThatThrownBy(
              () -> KVGrpc.newBlockingStub(channel).range(RangeRequest.getDefaultInstance()))
          .hasMessageStartingWith("UNAVAILABLE")
          .hasStackTraceContaining("other.invalid");
    } finally {
      channel.shutdownNow();
      store.shutdownNow();
    }
  }

  @Test
  void aCaFileThatAppearsLaterIsUsed() throws Exception {
    Authority authority = new Authority();
    Path trusted = temp.resolve("ca.pem");
    Server store = authority.server();
    try (ServiceDirectory directory =
        ServiceDirectory.open("services/x", options(store, trusted))) {
      awaitError(directory, "UNAVAILABLE");
      Files.writeString(trusted, authority.pem);
      awaitError(directory, "UNIMPLEMENTED");
    } finally {
      store.shutdownNow();
    }
  }
}
