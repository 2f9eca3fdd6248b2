package io.kvorum.client.x509;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies servers as members do: by {@link CertificateChains} and {@link SubjectNames}.
 *
 * <p>Two kinds of certificates that Go refuses are accepted if the JDK's own checks pass too,
 * because earlier releases accepted them: those with a legacy algorithm, and those whose name
 * matches only by the JDK's rules, such as a common name.
 */
public final class ServerTrust extends X509ExtendedTrustManager {
  /** How long a session may be resumed, and so how long the timer that ends it holds it. */
  private static final Duration RESUMPTION_MAX = Duration.ofMinutes(1);

  /** Covers a timer that fires late. */
  private static final Duration EXPIRY_MARGIN = Duration.ofSeconds(2);

  private final X509ExtendedTrustManager jdk;

  private ServerTrust(X509ExtendedTrustManager jdk) {
    this.jdk = jdk;
  }

  /**
   * The trust managers of a TLS client.
   *
   * @param authorities the trusted CAs, or null for those of the JDK
   */
  public static TrustManager[] of(KeyStore authorities) throws GeneralSecurityException {
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(authorities);
    return new TrustManager[] {
      new ServerTrust((X509ExtendedTrustManager) factory.getTrustManagers()[0])
    };
  }

  /** Returns the trust manager of a TLS client that trusts all of these CAs. */
  public static TrustManager trusting(List<X509Certificate> authorities)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (X509Certificate authority : authorities) {
      store.setCertificateEntry("authority-" + store.size(), authority);
    }
    return of(store)[0];
  }

  private interface JdkCheck {
    void run() throws CertificateException;
  }

  private static void verifyName(X509Certificate leaf, String peer, JdkCheck byJdk)
      throws CertificateException {
    if (peer == null) {
      byJdk.run();
      return;
    }
    String host = HostNames.withoutPort(peer);
    String refusal = SubjectNames.of(leaf).refusal(host);
    if (refusal == null) {
      return;
    }
    // HTTP clients turn off the JDK's check for such a name, so the JDK would accept any.
    if (HostNames.isRejectedByJava(host)) {
      throw new CertificateException(refusal);
    }
    try {
      byJdk.run();
    } catch (CertificateException alsoRefused) {
      // Callers print the innermost cause, so the JDK's is left out.
      throw new CertificateException(refusal);
    }
  }

  private List<X509Certificate> verify(X509Certificate[] chain, String type)
      throws CertificateException {
    List<X509Certificate> verified =
        CertificateChains.verify(
            List.of(chain),
            List.of(jdk.getAcceptedIssuers()),
            CertificateChains.Purpose.SERVER,
            Instant.now());
    if (CertificateChains.hasLegacyAlgorithms(verified)) {
      jdk.checkServerTrusted(chain, type);
    }
    return verified;
  }

  /**
   * A resumed session is not verified again, so it must not outlive its certificates. Invalidating
   * it also invalidates its tickets, and leaves open connections alone.
   */
  private static void limitResumption(SSLSession session, List<X509Certificate> chain) {
    if (session == null) {
      return;
    }
    long millis = RESUMPTION_MAX.toMillis();
    for (X509Certificate certificate : chain) {
      Duration left = Duration.between(Instant.now(), certificate.getNotAfter().toInstant());
      millis = Math.min(millis, left.minus(EXPIRY_MARGIN).toMillis());
    }
    // Not at once, because the tickets arrive after the handshake.
    CompletableFuture.delayedExecutor(
            Math.max(millis, EXPIRY_MARGIN.toMillis()), TimeUnit.MILLISECONDS)
        .execute(session::invalidate);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    List<X509Certificate> verified = verify(chain, type);
    verifyName(chain[0], engine.getPeerHost(), () -> jdk.checkServerTrusted(chain, type, engine));
    limitResumption(engine.getHandshakeSession(), verified);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    SSLSession session = socket instanceof SSLSocket tls ? tls.getHandshakeSession() : null;
    List<X509Certificate> verified = verify(chain, type);
    String peer = session == null ? null : session.getPeerHost();
    verifyName(chain[0], peer, () -> jdk.checkServerTrusted(chain, type, socket));
    limitResumption(session, verified);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    verify(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("this trust manager verifies servers only");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return jdk.getAcceptedIssuers();
  }
}
