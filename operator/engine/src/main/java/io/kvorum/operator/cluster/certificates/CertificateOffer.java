package io.kvorum.operator.cluster.certificates;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.client.x509.CertifiedKey;
import io.kvorum.client.x509.PemFile;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.objects.Secrets;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** What the source in {@code spec.tls} has for one holder. The TLS modes differ only in this. */
sealed interface CertificateOffer {
  /** A certificate, and the CAs that the source wants everybody to trust. */
  record Ready(KeyPairPem pair, Bundle cas) implements CertificateOffer {}

  /** The certificate has been requested. */
  record Pending(String waitingFor) implements CertificateOffer {}

  /** The user has to correct the source. */
  record Unusable(String problem) implements CertificateOffer {}

  /** Validates a Secret that a user or cert-manager has written. */
  static CertificateOffer of(
      Secret secret, CertificateHolder holder, KeyPairPem mounted, Instant now) {
    KeyPairPem given = Secrets.pair(secret);
    Bundle cas = Bundle.parse(Secrets.value(secret, Secrets.AUTHORITY));
    String name = secret.getMetadata().getName();
    Optional<String> rejection = holder.rejection(given.certificate(), cas, now);
    if (rejection.isPresent()) {
      return unusable(name, rejection.get());
    }
    if (given.equals(mounted)) {
      // Its key was checked before it was mounted.
      return new Ready(given, cas);
    }
    Bundle chain = Bundle.parse(given.certificate());
    try {
      PemFile certificate = new PemFile(Secrets.CERTIFICATE, given.certificate().getBytes(UTF_8));
      PemFile keyFile = new PemFile(Secrets.KEY, given.key().getBytes(UTF_8));
      // The clients of earlier releases read only PKCS #8.
      byte[] key = CertifiedKey.read(certificate, keyFile).key().getEncoded();
      return new Ready(new KeyPairPem(chain.pem(), PemFile.encode("PRIVATE KEY", key)), cas);
    } catch (IOException unusable) {
      return unusable(name, unusable.getMessage());
    }
  }

  static CertificateOffer unusable(String secret, String why) {
    return new Unusable(
        "cannot use the Secret " + secret + ": " + why + "; correct it or change spec.tls");
  }
}
