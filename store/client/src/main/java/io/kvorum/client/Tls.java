package io.kvorum.client;

import io.grpc.ChannelCredentials;
import io.kvorum.client.x509.CertifiedKey;
import io.kvorum.client.x509.PemFile;
import io.kvorum.client.x509.ServerTrust;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509KeyManager;

/**
 * The TLS settings of a client. The PEM data is read again for each connection, so renewed files
 * take effect.
 *
 * @param authorities the CA certificates, all of which are trusted; empty to use the CAs of Java
 *     and of the operating system
 * @param identity the client certificate for mTLS
 * @param anyServer whether to accept any server certificate; only for tests
 */
public record Tls(Optional<Pem> authorities, Optional<Identity> identity, boolean anyServer) {
  /** Trusts the CAs of Java and of the operating system and presents no client certificate. */
  public static final Tls DEFAULT = new Tls(Optional.empty(), Optional.empty(), false);

  /** Text in PEM form. */
  @FunctionalInterface
  public interface Pem {
    /** Returns the current content. */
    byte[] read() throws IOException;

    /** Returns a source that reads a file. Errors about its content name the file. */
    static Pem in(Path file) {
      return new FileSource(file);
    }

    /** Returns a source with fixed content. */
    static Pem of(String text) {
      return () -> text.getBytes(StandardCharsets.UTF_8);
    }
  }

  private record FileSource(Path file) implements Pem {
    @Override
    public byte[] read() throws IOException {
      return LimitedInput.read(file, LimitedInput.PEM_BYTES_MAX);
    }

    PemFile parse() throws IOException {
      try {
        return new PemFile(file.toString(), read());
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

  /**
   * A client certificate and its private key.
   *
   * @param certificate the certificate, followed by any intermediate CAs
   * @param key the private key in the format PKCS #8, PKCS #1 or SEC 1
   */
  public record Identity(Pem certificate, Pem key) {}

  /** Returns the verifier of servers, for a client that sets up its own TLS context. */
  public TrustManager trustManager() throws IOException {
    if (anyServer) {
      return new InsecureTrustManager();
    }
    try {
      return authorities.isPresent()
          ? ServerTrust.trusting(parse(authorities.get(), "the CA bundle").certificates())
          : ServerTrust.trusting(SystemAuthorities.read(System.getenv()));
    } catch (GeneralSecurityException unusable) {
      throw new IOException("cannot load the trusted CAs: " + unusable.getMessage(), unusable);
    }
  }

  /** Returns the client certificate, if any, for a client that sets up its own TLS context. */
  public Optional<X509KeyManager> keyManager() throws IOException {
    if (identity.isEmpty()) {
      return Optional.empty();
    }
    PemFile certificate = parse(identity.get().certificate(), "the client certificate");
    PemFile key = parse(identity.get().key(), "the client key");
    return Optional.of(CertifiedKey.read(certificate, key).keyManager());
  }

  ChannelCredentials credentials() throws IOException {
    return JdkTlsCredentials.of(trustManager(), keyManager());
  }

  private static PemFile parse(Pem source, String role) throws IOException {
    return source instanceof FileSource file ? file.parse() : new PemFile(role, source.read());
  }
}
