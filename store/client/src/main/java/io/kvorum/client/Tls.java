package io.kvorum.client;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.kvorum.client.x509.ServerTrust;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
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
 * Whom to trust, and what to show. PEM is read again for each connection, so renewed files count.
 *
 * @param authorities all certificates of the text are trusted; empty: those that the runtime trusts
 * @param identity own certificate, for members that ask for one
 * @param anyServer trusts whoever answers, for tests
 */
public record Tls(Optional<Pem> authorities, Optional<Identity> identity, boolean anyServer) {
  /** Trusts whom the runtime trusts, and shows nothing. */
  public static final Tls DEFAULT = new Tls(Optional.empty(), Optional.empty(), false);

  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----");

  /** Text in PEM form. */
  @FunctionalInterface
  public interface Pem {
    /** The text as it is now. */
    byte[] read() throws IOException;

    /** The content of a file. */
    static Pem in(Path file) {
      return () -> Files.readAllBytes(file);
    }

    /** A text that is here already. */
    static Pem of(String text) {
      return () -> text.getBytes(StandardCharsets.UTF_8);
    }
  }

  /**
   * Own certificate.
   *
   * @param certificate with those that lead to its authority
   * @param key PKCS #8
   */
  public record Identity(Pem certificate, Pem key) {}

  ChannelCredentials credentials() throws IOException {
    TlsChannelCredentials.Builder builder = TlsChannelCredentials.newBuilder();
    if (anyServer) {
      builder.trustManager(new InsecureTrustManager());
    } else if (authorities.isPresent()) {
      builder.trustManager(trust(authorities.get().read()));
    } else {
      builder.trustManager(trustOfRuntime());
    }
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
   * Trusts each certificate of a text. What gRPC makes of a file keeps one for each subject, and an
   * authority that was renewed has the subject of its predecessor.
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
      throw new IOException(
          "cannot read the CA bundle: " + unreadable.getMessage(), unreadable);
    }
  }
}
