package io.kvorum.server.agent.probe;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;

/**
 * Judges an HTTP GET by the kubelet's rules.
 *
 * <ol>
 *   <li>A redirect to the same host is followed, also to another port or scheme. The tenth redirect
 *       fails the probe.
 *   <li>A redirect to another host is not followed, so its own status is judged.
 *   <li>The first 10 KiB of the last response's body are read. If that fails, the probe is
 *       inconclusive, whatever the status.
 *   <li>A status from 200 to 399 passes.
 * </ol>
 */
final class HttpProbe {
  private static final int REDIRECTS_MAX = 10;
  private static final int BODY_BYTES_MAX = 10 << 10;
  private static final int REDIRECT_BODY_BYTES_MAX = 2 << 10;
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);

  private final Dialer dialer;

  HttpProbe(Dialer dialer) {
    this.dialer = dialer;
  }

  ProbeResult run(ProbeTarget target, ProbeHeaders given, Deadline deadline)
      throws ProbeException, InterruptedException {
    HttpUrl url = HttpUrl.of(target);
    Optional<String> customHost = given.first("Host");
    Optional<HttpUrl> referrer = Optional.empty();
    for (int redirects = 0; redirects < REDIRECTS_MAX; redirects++) {
      HttpHeaders headers = given.forRequest(customHost.orElse(url.authority()));
      if (referrer.isPresent() && given.first("Referer").isEmpty()) {
        headers.set("Referer", referrer.get().toString());
      }
      Channel channel = connect(url, redirects > 0, deadline);
      try {
        HttpExchange exchange = new HttpExchange(channel, deadline);
        HttpResponse response =
            exchange.send(url, headers, target.protocol() == ProbeTarget.Protocol.H2C);
        String location = location(response);
        HttpUrl next = location.isEmpty() ? url : url.resolve(location);
        if (location.isEmpty() || !next.host().equals(target.host())) {
          return judge(response.status().code(), exchange.readBody(BODY_BYTES_MAX));
        }
        if (HttpUtil.getContentLength(response, -1L) <= REDIRECT_BODY_BYTES_MAX) {
          exchange.readBody(REDIRECT_BODY_BYTES_MAX);
        }
        if (HttpUrl.isAbsolute(location)) {
          customHost = Optional.empty();
        }
        referrer = url.isSecure() && !next.isSecure() ? Optional.empty() : Optional.of(url);
        url = next;
      } finally {
        channel.close();
      }
    }
    return new ProbeResult.Failure("stopped after " + REDIRECTS_MAX + " redirects");
  }

  private Channel connect(HttpUrl url, boolean redirected, Deadline deadline)
      throws ProbeException, InterruptedException {
    int port = url.port();
    try {
      return dialer.connect(url.host(), port, deadline);
    } catch (ProbeException failure) {
      // After a redirect, the application itself has been reachable.
      throw redirected
          ? new ProbeException("after a redirect to port " + port + ": " + failure.getMessage())
          : failure;
    }
  }

  /** Returns the empty string if the response is no redirect. */
  private static String location(HttpResponse response) {
    String bytes =
        REDIRECTS.contains(response.status().code()) ? response.headers().get("location", "") : "";
    return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
  }

  private static ProbeResult judge(int status, Optional<String> bodyError) {
    if (bodyError.isPresent()) {
      return new ProbeResult.Inconclusive(
          "cannot read the body of a response with HTTP status " + status + ": " + bodyError.get());
    }
    return status >= 200 && status < 400
        ? new ProbeResult.Success()
        : new ProbeResult.Failure("HTTP status " + status);
  }
}
