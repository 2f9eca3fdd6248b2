package io.kvorum.client;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.kvorum.client.x509.ServerTrust;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManager;

/**
 * The TLS settings of a client. The PEM data is read again for each connection, so renewed files
 * take effect.
 *
 * @param authorities the CA certificates, all of which are trusted; empty to use the JDK's CAs
 * @param identity the client certificate for mTLS
 * @param anyServer whether to accept any server certificate; only for tests
 */
public record Tls(Optional<Pem> authorities, Optional<Identity> identity, boolean anyServer) {
  /** Trusts the JDK's CAs and presents no client certificate. */
  public static final Tls DEFAULT = new Tls(Optional.empty(), Optional.empty(), false);

  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----");

  /** Text in PEM form. */
  @FunctionalInterface
  public interface Pem {
    /** Returns the current content. */
    byte[] read() throws IOException;

    /** Returns a source that reads a file. */
    static Pem in(Path file) {
      return () -> LimitedInput.read(file, LimitedInput.PEM_BYTES_MAX);
    }

    /** Returns a source with fixed content. */
    static Pem of(String text) {
      return () -> text.getBytes(StandardCharsets.UTF_8);
    }
  }

  /**
   * A client certificate and its private key.
   *
   * @param certificate the certificate, followed by any intermediate CAs
   * @param key the private key in PKCS #8 format
   */
  public record Identity(Pem certificate, Pem key) {}

  /** Returns the verifier of servers, for a client that sets up its own TLS context. */
  public TrustManager trustManager() throws IOException {
    if (anyServer) {
      return new InsecureTrustManager();
    }
    return (authorities.isPresent() ? trust(authorities.get().read()) : trustOfRuntime())[0];
  }

  ChannelCredentials credentials() throws IOException {
    TlsChannelCredentials.Builder builder = TlsChannelCredentials.newBuilder();
    builder.trustManager(trustManager());
    if (identity.isPresent()) {
      builder.keyManager(
          new ByteArrayInputStream(identity.get().certificate().read()),
          new ByteArrayInputStream(identity.get().key().read()));
    }
    return builder.build();
  }

  private static TrustManager[] trustOfRuntime() throws IOException {
    try {
      return ServerTrust.of(null);
    } catch (GeneralSecurityException unreadable) {
      throw new IOException("cannot read the JDK's CAs: " + unreadable.getMessage(), unreadable);
    }
  }

  /**
   * Trusts every certificate in the PEM data. gRPC's own loader keeps only one certificate per
   * subject, but a renewed CA has the same subject as its predecessor.
   */
  private static TrustManager[] trust(byte[] pem) throws IOException {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      Matcher found = CERTIFICATE.matcher(BomDecoder.decode(pem));
      while (found.find()) {
        byte[] der = Base64.getMimeDecoder().decode(found.group(1));
        store.setCertificateEntry(
            "authority-" + store.size(),
            factory.generateCertificate(new ByteArrayInputStream(der)));
      }
      if (store.size() == 0) {
        throw new IOException("the CA bundle contains no certificate in PEM form");
      }
      return ServerTrust.of(store);
    } catch (GeneralSecurityException | IllegalArgumentException unreadable) {
      throw new IOException("cannot read the CA bundle: " + unreadable.getMessage(), unreadable);
    }
  }
}
