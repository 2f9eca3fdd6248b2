package io.kvorum.client.x509;

import java.io.IOException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * A private key with its certificate.
 *
 * @param chain the key's certificate, followed by any intermediate CAs
 * @param key the private key, which {@link #toString} omits
 */
public record CertifiedKey(List<X509Certificate> chain, PrivateKey key) {
  /** Reads both files, and refuses a key with which no handshake could succeed. */
  public static CertifiedKey read(PemFile certificateFile, PemFile keyFile) throws IOException {
    List<X509Certificate> chain = certificateFile.certificates();
    PrivateKey key = keyFile.privateKey();
    Optional<String> unusable = Keys.whyUnusable(key);
    if (unusable.isPresent()) {
      throw keyFile.error(unusable.get());
    }
    if (!Keys.match(key, chain.get(0).getPublicKey())) {
      throw keyFile.error("tls: private key does not match public key");
    }
    return new CertifiedKey(chain, key);
  }

  /** Returns a key manager that presents this certificate to everybody. */
  public X509ExtendedKeyManager keyManager() {
    return new OwnKey(this);
  }

  @Override
  public String toString() {
    return chain.get(0).getSubjectX500Principal().getName();
  }
}
