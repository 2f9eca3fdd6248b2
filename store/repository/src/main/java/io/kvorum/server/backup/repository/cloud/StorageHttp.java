package io.kvorum.server.backup.repository.cloud;

import java.net.ProxySelector;
import java.net.URI;
import java.time.Duration;
import javax.net.ssl.TrustManager;
import org.apache.hc.client5.http.HttpRoute;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.auth.BasicScheme;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.client5.http.routing.HttpRoutePlanner;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;

/**
 * Configures Apache HttpClient for object storage and token services. Unlike the JDK's clients, it
 * tries every address of a name.
 */
final class StorageHttp {
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final int CONNECTIONS_MAX = 50;

  private StorageHttp() {}

  /** Returns a client that neither repeats requests nor follows redirects. */
  static CloseableHttpClient create(TrustManager[] trust, Proxies proxies) {
    return HttpClients.custom()
        .setConnectionManager(
            PoolingHttpClientConnectionManagerBuilder.create()
                .setTlsSocketStrategy(tls(trust))
                .setMaxConnTotal(CONNECTIONS_MAX)
                .setMaxConnPerRoute(CONNECTIONS_MAX)
                .setDefaultConnectionConfig(
                    ConnectionConfig.custom()
                        .setConnectTimeout(Timeout.of(CONNECT_TIMEOUT))
                        .setValidateAfterInactivity(TimeValue.ofSeconds(1))
                        .build())
                .build())
        .setRoutePlanner(routes(proxies, proxies))
        .disableAutomaticRetries()
        .disableRedirectHandling()
        .disableContentCompression()
        .disableCookieManagement()
        .build();
  }

  /** The trust managers verify the host name, by the same rules as for members. */
  static TlsSocketStrategy tls(TrustManager[] trust) {
    return new DefaultClientTlsStrategy(
        StorageTrust.context(trust), HostnameVerificationPolicy.BUILTIN, null);
  }

  /** Both SDKs configure each request themselves, and only the planner sees it afterwards. */
  static HttpRoutePlanner routes(ProxySelector selector, Proxies proxies) {
    HttpRoutePlanner planner = new SystemDefaultRoutePlanner(selector);
    return (target, context) -> {
      HttpRoute route = planner.determineRoute(target, context);
      HttpClientContext request = HttpClientContext.cast(context);
      // Envoy refuses a plain request that offers an upgrade to TLS.
      request.setRequestConfig(
          RequestConfig.copy(request.getRequestConfigOrDefault())
              .setProtocolUpgradeEnabled(false)
              .build());
      // A request that waited for the proxy's challenge would have to send its body twice.
      proxies
          .login(URI.create(target.toURI()))
          .ifPresent(login -> {
            BasicScheme basic = new BasicScheme();
            basic.initPreemptive(login);
            request.resetAuthExchange(route.getProxyHost(), basic);
          });
      return route;
    };
  }
}
