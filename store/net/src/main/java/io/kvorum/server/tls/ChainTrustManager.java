package io.kvorum.server.tls;

import io.kvorum.client.x509.CertificateChains;
import io.kvorum.client.x509.HostNames;
import io.kvorum.client.x509.SubjectNames;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies the certificates of clients and servers. A certificate must chain to a trusted CA, and a
 * server's must match the host name. If allowed common names or host names are configured, the
 * certificate must also match one of them.
 */
final class ChainTrustManager extends X509ExtendedTrustManager {
  private final List<X509Certificate> cas;
  private final List<String> names;
  private final List<String> hosts;
  private final InstantSource clock;
  private final SessionExpiry expiry;

  /**
   * @param names the allowed common names; empty to allow any
   * @param hosts the allowed host names; empty to allow any
   * @param expiry receives each verified chain
   */
  ChainTrustManager(
      List<X509Certificate> cas,
      List<String> names,
      List<String> hosts,
      InstantSource clock,
      SessionExpiry expiry) {
    this.cas = cas;
    this.names = names;
    this.hosts = hosts;
    this.clock = clock;
    this.expiry = expiry;
  }

  private void verify(X509Certificate[] chain, CertificateChains.Purpose purpose)
      throws CertificateException {
    expiry.add(CertificateChains.verify(List.of(chain), cas, purpose, clock.instant()));
    SubjectNames presented = SubjectNames.of(chain[0]);
    boolean named = names.isEmpty() || names.contains(presented.commonName());
    boolean hosted = hosts.isEmpty() || hosts.stream().anyMatch(presented::matches);
    if (!named || !hosted) {
      throw new CertificateException(
          "client certificate authentication failed: common name \""
              + presented.commonName()
              + "\", names "
              + presented.hosts()
              + " "
              + presented.addresses()
              + "; allowed: "
              + (names.isEmpty() ? hosts : names));
    }
  }

  private void verifyServer(X509Certificate[] chain, String host) throws CertificateException {
    String refusal =
        host == null
            ? "x509: cannot verify the server's certificate without a host name"
            : SubjectNames.of(chain[0]).refusal(HostNames.withoutPort(host));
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

  /**
   * Always fails, because only an SSLEngine provides the host name. All connections use an engine.
   */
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
    return cas.toArray(X509Certificate[]::new);
  }
}
