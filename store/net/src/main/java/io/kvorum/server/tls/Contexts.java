package io.kvorum.server.tls;

import io.kvorum.client.x509.LenientTls;
import io.kvorum.client.SystemAuthorities;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * Makes the engine's contexts from settings and what the files hold. A context never changes: another one is made when the files have. Put together from the runtime's parts,
 * not by Netty's builder, which encrypts a key store first to find out what the runtime can do.
 */
final class Contexts {
  static final String HTTP2 = "h2";
  static final String HTTP1 = "http/1.1";

  private static final String NEWEST_VERSION = "TLSv1.3";
  private static final String TRUST_STORE = "javax.net.ssl.trustStore";
  private static final String IGNORED_EXTENSIONS = "jdk.tls.server.disableExtensions";

  /** TLS 1.2 sessions that a port remembers. A client whose session was dropped makes a full handshake. */
  private static final int SESSIONS_MAX = 2_048;

  static {
    LenientTls.install();

    // The JDK ends a handshake whose SNI has an underscore. A port has one certificate and needs no SNI. The JDK reads this property at its first handshake as a server.
    // It also ends one whose TLS 1.2 ticket holds a certificate that only LenientTls parses, so TLS 1.2 resumes sessions by their IDs.
    System.setProperty(IGNORED_EXTENSIONS, "server_name,session_ticket," + System.getProperty(IGNORED_EXTENSIONS, ""));

    // Netty's class reads the runtime's authorities, some 150 certificates, when it is first used, and drops them again; a tenth of a second of a start.
    String known = System.getProperty(TRUST_STORE);
    System.setProperty(TRUST_STORE, "NONE");
    try {
      Class.forName(JdkSslContext.class.getName());
    } catch (ClassNotFoundException impossible) {
      throw new IllegalStateException(impossible);
    } finally {
      if (known == null) {
        System.clearProperty(TRUST_STORE);
      } else {
        System.setProperty(TRUST_STORE, known);
      }
    }
  }

  private Contexts() {}

  /**
   * For a port.
   *
   * @param protocols by preference
   */
  static SslContext server(TlsSettings settings, TlsMaterial material, SessionExpiry expiry, List<String> protocols) throws TlsException {
    boolean verifies = settings.clientCertAuth() || !settings.trustedCaFile().isEmpty();
    return context(settings, false, material.own().keyManager(), verifies ? trust(settings, material, expiry) : null, protocols, verifies ? ClientAuth.REQUIRE : ClientAuth.NONE);
  }

  /** For connections to other members. With a made certificate on the other side there is nothing to verify, as in etcd. */
  static SslContext client(TlsSettings settings, TlsMaterial material, SessionExpiry expiry) throws TlsException {
    KeyManager key = material.outgoing() == null ? null : material.outgoing().keyManager();
    TrustManager trust = settings.auto() ? InsecureTrustManagerFactory.INSTANCE.getTrustManagers()[0] : trust(settings, material, expiry);
    return context(settings, true, key, trust, List.of(HTTP2), ClientAuth.NONE);
  }

  /**
   * @param key null for none
   * @param trust null when the other side is not asked for a certificate
   */
  private static SslContext context(TlsSettings settings, boolean client, KeyManager key, TrustManager trust, List<String> protocols, ClientAuth clientAuth) throws TlsException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(key == null ? null : new KeyManager[] {key}, trust == null ? new TrustManager[0] : new TrustManager[] {trust}, null);
      context.getServerSessionContext().setSessionCacheSize(SESSIONS_MAX);
      Set<String> supported = Set.of(context.getSupportedSSLParameters().getCipherSuites());
      List<String> suites = CipherSuites.of(settings.cipherSuites(), supported, versions(settings).contains(NEWEST_VERSION));
      return new JdkSslContext(
          context, client, suites, IdentityCipherSuiteFilter.INSTANCE, alpn(protocols), clientAuth, versions(settings).toArray(String[]::new), false);
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new TlsException("cannot set up TLS: " + e.getMessage(), e);
    }
  }

  private static List<String> versions(TlsSettings settings) {
    if (settings.minVersion().equals("TLS1.3")) {
      return List.of(NEWEST_VERSION);
    }
    return settings.maxVersion().equals("TLS1.2") ? List.of("TLSv1.2") : List.of(NEWEST_VERSION, "TLSv1.2");
  }

  private static ApplicationProtocolConfig alpn(List<String> protocols) {
    return new ApplicationProtocolConfig(
        ApplicationProtocolConfig.Protocol.ALPN, ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT, protocols);
  }

  private static TrustManager trust(TlsSettings settings, TlsMaterial material, SessionExpiry expiry) throws TlsException {
    List<X509Certificate> authorities = material.authorities().isEmpty() ? authoritiesOfSystem() : material.authorities();
    return new ChainTrustManager(authorities, settings.allowedNames(), settings.allowedHostnames(), InstantSource.system(), expiry);
  }

  private static List<X509Certificate> authoritiesOfSystem() throws TlsException {
    try {
      return SystemAuthorities.read(System.getenv());
    } catch (GeneralSecurityException e) {
      throw new TlsException("cannot load this system's CAs: " + e.getMessage(), e);
    }
  }
}
