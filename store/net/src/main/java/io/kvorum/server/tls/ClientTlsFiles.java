package io.kvorum.server.tls;

import io.kvorum.client.LimitedInput;
import io.kvorum.client.Tls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The TLS files of a command that connects to a cluster. The key may have any form that etcdctl
 * reads: kubeadm and cfssl write PKCS #1 or SEC 1, while gRPC reads only PKCS #8.
 */
public final class ClientTlsFiles {
  private ClientTlsFiles() {}

  /**
   * Returns settings that read the files again for each connection.
   *
   * @param ca null to trust the CAs of the Java runtime
   * @param certificate null, like the key, to present no client certificate
   * @param anyServer whether to skip the verification of the server's certificate
   */
  public static Tls of(Path ca, Path certificate, Path key, boolean anyServer) {
    return new Tls(
        Optional.ofNullable(ca).map(ClientTlsFiles::certificates),
        Optional.ofNullable(certificate)
            .map(file -> new Tls.Identity(certificates(file), privateKey(key))),
        anyServer);
  }

  private static Tls.Pem certificates(Path file) {
    return () -> {
      byte[] content = read(file);
      try {
        Pem.certificates(file.toString(), content);
      } catch (TlsException unusable) {
        throw new IOException(unusable.getMessage(), unusable);
      }
      return content;
    };
  }

  private static Tls.Pem privateKey(Path file) {
    return () -> {
      try {
        byte[] pkcs8 = Pem.privateKey(file.toString(), read(file)).getEncoded();
        return Pem.block("PRIVATE KEY", pkcs8).getBytes(StandardCharsets.US_ASCII);
      } catch (TlsException unusable) {
        throw new IOException(unusable.getMessage(), unusable);
      }
    };
  }

  private static byte[] read(Path file) throws IOException {
    try {
      return LimitedInput.read(file, LimitedInput.PEM_BYTES_MAX);
    } catch (NoSuchFileException missing) {
      throw new IOException("cannot read " + file + ": no such file", missing);
    } catch (AccessDeniedException denied) {
      throw new IOException("cannot read " + file + ": permission denied", denied);
    } catch (LimitedInput.TooLargeException tooLarge) {
      throw tooLarge;
    } catch (IOException failed) {
      throw new IOException("cannot read " + file + ": " + failed.getMessage(), failed);
    }
  }
}
