package io.kvorum.discovery;

import io.kvorum.client.x509.PemFile;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A CA whose certificates Go accepts and the JDK alone does not. Their key usage lacks
 * digitalSignature, one of their names is a URI without a scheme, and their Ed25519 key has a wrong
 * label.
 */
final class UnusualAuthority {
  private static final X500Name NAME = new X500Name("CN=unusual");

  private final KeyPair keys = keys();

  /** The CA's certificate. */
  final String ca = sign(NAME, keys, null);

  /** Returns a certificate and its key in one text. The subject may be empty. */
  String issue(String subject, String address) {
    KeyPair own = keys();
    return sign(subject.isEmpty() ? new X500Name(new RDN[0]) : new X500Name(subject), own, address)
        + PemFile.encode("EC PRIVATE KEY", own.getPrivate().getEncoded());
  }

  private static KeyPair keys() {
    try {
      return KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    } catch (GeneralSecurityException impossible) {
      throw new AssertionError(impossible);
    }
  }

  /** Without an address, the certificate is a CA. */
  private String sign(X500Name subject, KeyPair own, String address) {
    Date from = Date.from(Instant.now().minus(Duration.ofDays(1)));
    Date until = Date.from(Instant.parse("9999-12-31T23:59:59Z"));
    X509v3CertificateBuilder builder =
        new JcaX509v3CertificateBuilder(
            NAME, BigInteger.ONE, from, until, subject, own.getPublic());
    try {
      builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(address == null));
      if (address != null) {
        GeneralName[] names = {
          new GeneralName(GeneralName.uniformResourceIdentifier, "etcd-0"),
          new GeneralName(GeneralName.iPAddress, address)
        };
        builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyEncipherment));
      }
      var signer = new JcaContentSignerBuilder("Ed25519").build(keys.getPrivate());
      return PemFile.encode("CERTIFICATE", builder.build(signer).getEncoded());
    } catch (IOException | OperatorCreationException impossible) {
      throw new AssertionError(impossible);
    }
  }
}
