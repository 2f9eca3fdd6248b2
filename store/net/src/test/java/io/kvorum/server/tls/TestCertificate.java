package io.kvorum.server.tls;

import java.math.BigInteger;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A certificate and its key pair, with exactly the content that a test specifies. */
public record TestCertificate(X509Certificate certificate, KeyPair keys) {
  public static final KeyPurposeId[] SERVER = {KeyPurposeId.id_kp_serverAuth};
  public static final KeyPurposeId[] CLIENT = {KeyPurposeId.id_kp_clientAuth};
  public static final KeyPurposeId[] BOTH = {
    KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
  };

  /** The content of a certificate. The defaults describe a leaf without extensions. */
  public static final class Recipe {
    private final String subject;
    private KeyPair keys;
    private Instant from = Instant.now().minus(Duration.ofDays(1));
    private Instant until = Instant.now().plus(Duration.ofDays(1));
    private BasicConstraints constraints;
    private int usage;
    private KeyPurposeId[] purposes = {};
    private GeneralName[] names = {};
    private NameConstraints nameConstraints;

    public Recipe(String subject) {
      this.subject = subject;
    }

    public Recipe keys(String algorithm, int bits) {
      return keys(Authority.keys(algorithm, bits));
    }

    public Recipe keys(KeyPair own) {
      keys = own;
      return this;
    }

    public Recipe valid(Instant first, Instant last) {
      from = first;
      until = last;
      return this;
    }

    /**
     * @param length the path length constraint, or -1 for none
     */
    public Recipe authority(int length) {
      constraints = length < 0 ? new BasicConstraints(true) : new BasicConstraints(length);
      return usage(KeyUsage.keyCertSign | KeyUsage.cRLSign);
    }

    public Recipe noAuthority() {
      constraints = new BasicConstraints(false);
      return this;
    }

    public Recipe usage(int bits) {
      usage = bits;
      return this;
    }

    public Recipe purposes(KeyPurposeId... all) {
      purposes = all;
      return this;
    }

    public Recipe names(String... hostsAndAddresses) {
      names = Arrays.stream(hostsAndAddresses).map(Recipe::name).toArray(GeneralName[]::new);
      return this;
    }

    public Recipe permits(String... subtrees) {
      nameConstraints = new NameConstraints(subtrees(subtrees), null);
      return this;
    }

    public Recipe excludes(String... subtrees) {
      nameConstraints = new NameConstraints(null, subtrees(subtrees));
      return this;
    }

    private static GeneralSubtree[] subtrees(String... bases) {
      return Arrays.stream(bases)
          .map(base -> new GeneralSubtree(name(base)))
          .toArray(GeneralSubtree[]::new);
    }

    /** A host, an IP address or network, or a name with the prefix email:, uri: or dn:. */
    private static GeneralName name(String text) {
      String value = text.substring(text.indexOf(':') + 1);
      return switch (text.substring(0, text.indexOf(':') + 1)) {
        case "email:" -> new GeneralName(GeneralName.rfc822Name, value);
        case "uri:" -> new GeneralName(GeneralName.uniformResourceIdentifier, value);
        case "dn:" -> new GeneralName(GeneralName.directoryName, value);
        default ->
            new GeneralName(
                Addresses.isAddress(text) || text.contains("/")
                    ? GeneralName.iPAddress
                    : GeneralName.dNSName,
                text);
      };
    }

    /** Returns a self-signed certificate. */
    public TestCertificate selfSigned() {
      return signed(new X500Name(subject), keys());
    }

    public TestCertificate by(TestCertificate issuer) {
      return signed(
          X500Name.getInstance(issuer.certificate().getSubjectX500Principal().getEncoded()),
          issuer.keys());
    }

    private KeyPair keys() {
      keys = keys == null ? Authority.keys("EC", 256) : keys;
      return keys;
    }

    private TestCertificate signed(X500Name issuer, KeyPair signer) {
      try {
        var builder =
            new JcaX509v3CertificateBuilder(
                issuer,
                BigInteger.valueOf(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE)),
                Date.from(from),
                Date.from(until),
                new X500Name(subject),
                keys().getPublic());
        if (constraints != null) {
          builder.addExtension(Extension.basicConstraints, true, constraints);
        }
        if (usage != 0) {
          builder.addExtension(Extension.keyUsage, true, new KeyUsage(usage));
        }
        if (purposes.length > 0) {
          builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
        }
        if (nameConstraints != null) {
          builder.addExtension(Extension.nameConstraints, true, nameConstraints);
        }
        if (names.length > 0) {
          // The SANs are critical if the subject is empty (RFC 5280, 4.2.1.6).
          builder.addExtension(
              Extension.subjectAlternativeName, subject.isEmpty(), new GeneralNames(names));
        }
        String algorithm =
            signer.getPrivate().getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
        return new TestCertificate(
            new JcaX509CertificateConverter()
                .getCertificate(
                    builder.build(
                        new JcaContentSignerBuilder(algorithm).build(signer.getPrivate()))),
            keys());
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    }
  }

  /** Writes the key, and the certificate followed by its chain. */
  public void write(Path certFile, Path keyFile, TestCertificate... chain) {
    Authority.write(keyFile, Authority.pem(keys.getPrivate()));
    Authority.write(
        certFile,
        Stream.concat(Stream.of(this), Arrays.stream(chain))
            .map(issued -> Authority.pem(issued.certificate()))
            .collect(Collectors.joining()));
  }
}
