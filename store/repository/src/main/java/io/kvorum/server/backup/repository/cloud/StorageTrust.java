package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.client.LimitedInput;
import io.kvorum.client.SystemAuthorities;
import io.kvorum.client.text.TextDecoder;
import io.kvorum.client.x509.PemFile;
import io.kvorum.client.x509.ServerTrust;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.FileErrorText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/** The CAs that verify object storage. */
final class StorageTrust {
  private StorageTrust() {}

  static SSLContext context(TrustManager[] trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      // As in the JDK's default context, javax.net.ssl.keyStore may name a client certificate.
      context.init(S3Clients.systemKeyManagers(), trust, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot set up TLS: " + e.getMessage(), e);
    }
  }

  /** Returns the CAs of the options' file, or else the system's. */
  static TrustManager[] forStorage(S3Options options) throws BackupException {
    return options.caFile().isPresent()
        ? trusted(options.caFile().get(), List.of())
        : new TrustManager[] {ofSystem(options)};
  }

  /**
   * Returns the CAs for STS and Microsoft Entra ID. The system's CAs stay trusted beside those of a
   * file, because private storage can accept the tokens of a public service.
   */
  static TrustManager[] forTokenServices(S3Options options) throws BackupException {
    X509TrustManager system = ofSystem(options);
    return options.caFile().isPresent()
        ? trusted(options.caFile().get(), List.of(system.getAcceptedIssuers()))
        : new TrustManager[] {system};
  }

  private static X509TrustManager ofSystem(S3Options options) throws BackupException {
    try {
      return (X509TrustManager) ServerTrust.trusting(SystemAuthorities.read(options.environment()));
    } catch (IOException | GeneralSecurityException e) {
      throw new BackupException(
          Reason.DESTINATION_UNAVAILABLE, "cannot load this system's CAs: " + e.getMessage());
    }
  }

  private static Collection<? extends Certificate> certificates(Path file)
      throws IOException, GeneralSecurityException {
    byte[] content = LimitedInput.read(file, LimitedInput.PEM_BYTES_MAX);
    try {
      return new PemFile(file.toString(), content).certificates();
    } catch (IOException notPem) {
      // Unlike other CA files, this one may also be DER or PKCS #7.
      String text = TextDecoder.decode(content);
      byte[] encoded = text.contains("-----BEGIN ") ? text.getBytes(UTF_8) : content;
      return CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(encoded));
    }
  }

  private static TrustManager[] trusted(Path file, List<? extends Certificate> others)
      throws BackupException {
    try {
      Collection<? extends Certificate> certificates = certificates(file);
      if (certificates.isEmpty()) {
        throw new BackupException(
            Reason.DESTINATION_UNAVAILABLE,
            "CA file " + file + ": the file contains no certificates");
      }
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      int number = 0;
      for (Certificate certificate :
          Stream.concat(certificates.stream(), others.stream()).toList()) {
        store.setCertificateEntry("ca" + number++, certificate);
      }
      return ServerTrust.of(store);
    } catch (BackupException e) {
      throw e;
    } catch (IOException | GeneralSecurityException e) {
      throw new BackupException(
          Reason.DESTINATION_UNAVAILABLE, "CA file " + file + ": " + FileErrorText.reason(e));
    }
  }
}
