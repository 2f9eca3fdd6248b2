package io.kvorum.server.tls;

import io.kvorum.client.Tls;
import io.kvorum.client.x509.LenientTls;
import java.nio.file.Path;
import java.util.Optional;

/** The TLS files of a command that connects to a cluster. */
public final class ClientTlsFiles {
  private ClientTlsFiles() {}

  /**
   * Returns settings that read the files again for each connection.
   *
   * @param ca null to trust the system's CAs
   * @param certificate null, like the key, to present no client certificate
   * @param anyServer whether to skip the verification of the server's certificate
   */
  public static Tls of(Path ca, Path certificate, Path key, boolean anyServer) {
    if (ca != null || certificate != null) {
      // Object storage may be the first to use TLS, and the JDK then fixes its limits.
      LenientTls.install();
    }
    return new Tls(
        Optional.ofNullable(ca).map(Tls.Pem::in),
        Optional.ofNullable(certificate)
            .map(file -> new Tls.Identity(Tls.Pem.in(file), Tls.Pem.in(key))),
        anyServer);
  }
}
