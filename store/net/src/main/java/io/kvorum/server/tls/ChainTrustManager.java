package io.kvorum.server.tls;

import io.kvorum.client.x509.CertificateChains;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Who is let in, and whom connections are made to: certificates of trusted authorities, of the
 * other side's names where a host was asked for, and, when names are given, of those alone.
 */
final class ChainTrustManager extends X509ExtendedTrustManager {
  private final List<X509Certificate> authorities;
  private final List<String> names;
  private final List<String> hosts;
  private final InstantSource clock;
  private final SessionExpiry expiry;

  /**
   * @param names common names, none for any
   * @param hosts host names, none for any
   * @param expiry is told of each verified chain
   */
  ChainTrustManager(
      List<X509Certificate> authorities,
      List<String> names,
      List<String> hosts,
      InstantSource clock,
      SessionExpiry expiry) {
    this.authorities = authorities;
    this.names = names;
    this.hosts = hosts;
    this.clock = clock;
    this.expiry = expiry;
  }

  private void verify(X509Certificate[] chain, CertificateChains.Purpose purpose)
      throws CertificateException {
    expiry.add(CertificateChains.verify(List.of(chain), authorities, purpose, clock.instant()));
    SubjectNames shown = SubjectNames.of(chain[0]);
    boolean named = names.isEmpty() || names.contains(shown.commonName());
    boolean hosted = hosts.isEmpty() || hosts.stream().anyMatch(shown::matches);
    if (!named || !hosted) {
      throw new CertificateException(
          "client certificate authentication failed: common name \""
              + shown.commonName()
              + "\", names "
              + shown.hosts()
              + " "
              + shown.addresses()
              + "; allowed: "
              + (names.isEmpty() ? hosts : names));
    }
  }

  private void verifyServer(X509Certificate[] chain, String host) throws CertificateException {
    String refusal =
        host == null
            ? "x509: cannot verify the server's certificate without a host name"
            : SubjectNames.of(chain[0]).refusal(host);
    if (refusal != null) {
      throw new CertificateException(refusal);
    }
    verify(chain, CertificateChains.Purpose.SERVER);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    verify(chain, CertificateChains.Purpose.CLIENT);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    verifyServer(chain, engine.getPeerHost());
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    verify(chain, CertificateChains.Purpose.CLIENT);
  }

  /** Connections are opened with engines, which know the host. */
  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    verifyServer(chain, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    verify(chain, CertificateChains.Purpose.CLIENT);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    verifyServer(chain, null);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.toArray(X509Certificate[]::new);
  }
}
