package io.kvorum.client.x509;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * Lets the JDK's TLS receive the certificates that Go's does. The JDK parses the other side's
 * certificates before it asks a trust manager, and only settings of the whole JVM change that.
 * Kvorum's programs therefore call {@link #install}, while its libraries leave that to the
 * application.
 */
public final class LenientTls {
  private static final String PROVIDER = "KvorumX509";

  /** The JDK's defaults are 32 KiB, and chains of 8 or 10 certificates. */
  private static final Map<String, String> LIMITS =
      Map.of(
          "jdk.tls.maxHandshakeMessageSize", "65536",
          "jdk.tls.maxCertificateChainLength", "100");

  private LenientTls() {}

  /**
   * Registers a security provider that also parses certificates with an empty subject or issuer,
   * and raises the limits of a handshake unless they are set. The JDK reads those limits once, when
   * it first uses TLS. Further calls do nothing.
   */
  public static synchronized void install() {
    if (Security.getProvider(PROVIDER) != null) {
      return;
    }
    LIMITS.forEach((name, value) -> System.setProperty(name, System.getProperty(name, value)));
    try {
      Provider jdk = CertificateFactory.getInstance("X.509").getProvider();
      Security.insertProviderAt(new LenientProvider(jdk), 1);
    } catch (CertificateException missing) {
      throw new IllegalStateException("this Java runtime cannot parse certificates", missing);
    }
  }

  private static final class LenientProvider extends Provider {
    LenientProvider(Provider jdk) {
      super(PROVIDER, "1", "Parses X.509 certificates as leniently as Go");
      putService(
          new Service(this, "CertificateFactory", "X.509", Factory.class.getName(), null, null) {
            // The inherited method uses reflection, which the native executable would have to know.
            @Override
            public Object newInstance(Object unused) throws NoSuchAlgorithmException {
              try {
                return new Factory(CertificateFactory.getInstance("X.509", jdk));
              } catch (CertificateException missing) {
                throw new NoSuchAlgorithmException(missing);
              }
            }
          });
    }
  }

  /** Leaves everything to the JDK, and tries again only if that refuses a certificate in memory. */
  private static final class Factory extends CertificateFactorySpi {
    private final CertificateFactory jdk;

    Factory(CertificateFactory jdk) {
      this.jdk = jdk;
    }

    /** Returns the unread bytes of a stream in memory without consuming them, or else none. */
    private static byte[] peek(InputStream in) {
      if (!(in instanceof ByteArrayInputStream memory)) {
        return new byte[0];
      }
      memory.mark(0);
      byte[] bytes = memory.readAllBytes();
      memory.reset();
      return bytes;
    }

    @Override
    public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
      byte[] der = peek(in);
      try {
        return jdk.generateCertificate(in);
      } catch (CertificateException refused) {
        try {
          return LenientCertificate.parse(der, jdk);
        } catch (CertificateException alsoRefused) {
          throw refused;
        }
      }
    }

    @Override
    public Collection<? extends Certificate> engineGenerateCertificates(InputStream in)
        throws CertificateException {
      return jdk.generateCertificates(in);
    }

    @Override
    public CertPath engineGenerateCertPath(InputStream in) throws CertificateException {
      return jdk.generateCertPath(in);
    }

    @Override
    public CertPath engineGenerateCertPath(InputStream in, String encoding)
        throws CertificateException {
      return jdk.generateCertPath(in, encoding);
    }

    @Override
    public CertPath engineGenerateCertPath(List<? extends Certificate> certificates)
        throws CertificateException {
      return jdk.generateCertPath(certificates);
    }

    @Override
    public Iterator<String> engineGetCertPathEncodings() {
      return jdk.getCertPathEncodings();
    }

    @Override
    public CRL engineGenerateCRL(InputStream in) throws CRLException {
      return jdk.generateCRL(in);
    }

    @Override
    public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
      return jdk.generateCRLs(in);
    }
  }
}
