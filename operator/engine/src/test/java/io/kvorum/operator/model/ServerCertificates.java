package io.kvorum.operator.model;

import io.kvorum.operator.shared.certificates.KeyPairPem;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Certificates that no client can present, as public CAs issue them. */
final class ServerCertificates {
  private ServerCertificates() {}

  /** Signs the leaf again, with server authentication as its only extended key usage. */
  static KeyPairPem restrict(KeyPairPem leaf, KeyPairPem ca) {
    StringWriter text = new StringWriter();
    try (PEMParser parser = new PEMParser(new StringReader(ca.key()));
        JcaPEMWriter writer = new JcaPEMWriter(text)) {
      PrivateKey key = new JcaPEMKeyConverter().getPrivateKey((PrivateKeyInfo) parser.readObject());
      ExtendedKeyUsage usage = new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth);
      writer.writeObject(
          new JcaX509v3CertificateBuilder(leaf.parsed())
              .replaceExtension(Extension.extendedKeyUsage, false, usage)
              .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key)));
    } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
      throw new AssertionError(e);
    }
    return new KeyPairPem(text.toString(), leaf.key());
  }

  static boolean allowsClients(String certificate) {
    try {
      return new KeyPairPem(certificate, "")
          .parsed()
          .getExtendedKeyUsage()
          .contains(KeyPurposeId.id_kp_clientAuth.getId());
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }
}
