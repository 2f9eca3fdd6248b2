package io.kvorum.client.x509;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies servers as the JDK does, host name included, and then by {@link CertificateChains}. The
 * JDK alone ignores the name constraints, the path length and the validity of a trusted CA.
 */
public final class ServerTrust extends X509ExtendedTrustManager {
  /** How long a session may be resumed, and so how long the timer that ends it holds it. */
  private static final Duration RESUMPTION_MAX = Duration.ofMinutes(1);

  /** Covers a timer that fires late. */
  private static final Duration EXPIRY_MARGIN = Duration.ofSeconds(2);

  private static final Integer DNS_NAME = 2;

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

  /**
   * Lets the JDK verify only the chain, and matches the name as Go does. Returns false, without any
   * check, if the JDK can match the name itself.
   */
  private boolean verifyIfNameIsRejectedByJava(X509Certificate[] chain, String type, String peer)
      throws CertificateException {
    String host = peer == null ? "" : HostNames.withoutPort(peer);
    if (!HostNames.isRejectedByJava(host)) {
      return false;
    }
    jdk.checkServerTrusted(chain, type);
    List<String> names =
        Stream.ofNullable(chain[0].getSubjectAlternativeNames())
            .flatMap(Collection::stream)
            .filter(name -> DNS_NAME.equals(name.get(0)))
            .map(name -> String.valueOf(name.get(1)))
            .toList();
    if (!HostNames.matches(names, host)) {
      throw new CertificateException(
          "No subject alternative DNS name matching " + host + " found.");
    }
    return true;
  }

  private List<X509Certificate> verify(X509Certificate[] chain) throws CertificateException {
    return CertificateChains.verify(
        List.of(chain),
        List.of(jdk.getAcceptedIssuers()),
        CertificateChains.Purpose.SERVER,
        Instant.now());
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
    if (!verifyIfNameIsRejectedByJava(chain, type, engine.getPeerHost())) {
      jdk.checkServerTrusted(chain, type, engine);
    }
    limitResumption(engine.getHandshakeSession(), verify(chain));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    SSLSession session = socket instanceof SSLSocket tls ? tls.getHandshakeSession() : null;
    if (session == null || !verifyIfNameIsRejectedByJava(chain, type, session.getPeerHost())) {
      jdk.checkServerTrusted(chain, type, socket);
    }
    limitResumption(session, verify(chain));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    jdk.checkServerTrusted(chain, type);
    verify(chain);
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
