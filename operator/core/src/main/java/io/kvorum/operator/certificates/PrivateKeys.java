package io.kvorum.operator.certificates;

import java.io.IOException;
import java.io.StringReader;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Optional;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;

/** Reads the private keys that users and cert-manager provide. */
public final class PrivateKeys {
  private PrivateKeys() {}

  /**
   * Converts a key in PKCS #1, SEC 1 or PKCS #8 to PKCS #8, which all of Kvorum's clients read.
   *
   * @return empty if the text has no unencrypted key that belongs to the certificate
   */
  public static Optional<String> of(X509Certificate certificate, String pem) {
    try (PEMParser parser = new PEMParser(new StringReader(pem))) {
      for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
        Object key = block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block;
        if (key instanceof PrivateKeyInfo info && matches(info, certificate.getPublicKey())) {
          return Optional.of(Pem.write("PRIVATE KEY", info.getEncoded()));
        }
      }
      return Optional.empty();
    } catch (IOException
        | GeneralSecurityException
        | IllegalArgumentException
        | IllegalStateException unreadable) {
      return Optional.empty();
    }
  }

  private static boolean matches(PrivateKeyInfo info, PublicKey publicKey)
      throws IOException, GeneralSecurityException {
    String algorithm = publicKey.getAlgorithm();
    PrivateKey key =
        KeyFactory.getInstance(algorithm)
            .generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded()));
    if (key instanceof RSAKey own && publicKey instanceof RSAKey certified) {
      return own.getModulus().equals(certified.getModulus());
    }
    Signature signature =
        Signature.getInstance(algorithm.equals("EC") ? "SHA256withECDSA" : algorithm);
    signature.initSign(key);
    signature.update(publicKey.getEncoded());
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    signature.update(publicKey.getEncoded());
    return signature.verify(signed);
  }
}
