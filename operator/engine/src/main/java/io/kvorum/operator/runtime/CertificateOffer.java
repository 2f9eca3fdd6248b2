package io.kvorum.operator.runtime;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.certificates.Bundle;
import io.kvorum.operator.certificates.KeyPairPem;
import io.kvorum.operator.certificates.PrivateKeys;
import io.kvorum.operator.desired.Secrets;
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
    return PrivateKeys.of(chain.certificates().getFirst(), given.key())
        .<CertificateOffer>map(key -> new Ready(new KeyPairPem(chain.pem(), key), cas))
        .orElseGet(() -> unusable(name, "tls.key is not the unencrypted key of tls.crt"));
  }

  static CertificateOffer unusable(String secret, String why) {
    return new Unusable(
        "cannot use the Secret " + secret + ": " + why + "; correct it or change spec.tls");
  }
}
