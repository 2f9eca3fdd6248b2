package io.kvorum.server.tls;

import io.kvorum.client.x509.CertificateChains;
import io.kvorum.client.x509.SubjectNames;
import io.kvorum.server.base.ProcessLimits;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * TLS of ports. A connection passes:
 *
 * <ol>
 *   <li>the handshake, with the files as they are then: chain, dates, purpose, allowed names;
 *   <li>the dates of its certificate and the revocation list, also for resumed sessions;
 *   <li>on the peer port, that the caller's address fits its certificate.
 * </ol>
 *
 * Refusals are logged in etcd's words.
 */
public final class IncomingTls {
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

  /** gRPC's clients give up after 20 s, so a handshake that begins later would be wasted. */
  private static final Duration HANDSHAKE_WAIT_MAX = Duration.ofSeconds(15);

  private static final long LOOKUP_MILLIS = 5_000;

  private final RejectedConnectionLog rejections;
  private final TlsSettings settings;
  private final TlsFiles files;
  private final CurrentContext http;
  private final CurrentContext grpc;
  private final CurrentContext both;
  private final HandshakeQueue handshakes;

  /** Whose connections they are. */
  public enum Side {
    CLIENT("rejected connection on client endpoint"),
    PEER("rejected connection on peer endpoint");

    private final String rejected;

    Side(String rejected) {
      this.rejected = rejected;
    }
  }

  /** What a port speaks. */
  public enum Speaks {
    HTTP,
    GRPC,
    BOTH
  }

  /**
   * @throws TlsException when the files cannot be used
   */
  public IncomingTls(Side side, TlsSettings settings, TlsFiles files) throws TlsException {
    this.rejections = new RejectedConnectionLog(side.rejected);
    this.settings = settings;
    this.files = files;
    this.http = context(List.of(Contexts.HTTP1));
    this.grpc = context(List.of(Contexts.HTTP2));
    // As etcd: who offers both gets HTTP/2, and on it gRPC and plain HTTP alike.
    this.both = context(List.of(Contexts.HTTP2, Contexts.HTTP1)).prepared();
    this.handshakes = new HandshakeQueue(Math.max(1, ProcessLimits.ofProcess().cores() / 2), HANDSHAKE_TIMEOUT, HANDSHAKE_WAIT_MAX);
  }

  private CurrentContext context(List<String> protocols) {
    return new CurrentContext(files, (material, expiry) -> Contexts.server(settings, material, expiry, protocols));
  }

  /** The handler of a new connection. */
  public SslHandler handler(Channel channel, Speaks speaks) {
    CurrentContext context =
        switch (speaks) {
          case HTTP -> http;
          case GRPC -> grpc;
          case BOTH -> both;
        };
    return handshakes.handler(channel, context.get().newEngine(channel.alloc()));
  }

  /**
   * The checks after the handshake.
   *
   * @return null when the connection may go on at once; else it completes with the reason of a refusal, or null
   */
  public CompletionStage<String> check(SSLSession session, SocketAddress caller) {
    X509Certificate[] chain = shown(session);
    if (chain.length == 0) {
      return null;
    }
    try {
      // The certificate of a resumed session may have expired since this connection was accepted.
      CertificateChains.checkDates(chain[0], Instant.now());
    } catch (CertificateException expired) {
      return CompletableFuture.completedFuture(HandshakeErrors.ofIncoming(expired));
    }
    Set<BigInteger> revoked = files.current().revocations();
    for (X509Certificate certificate : chain) {
      // By serial number alone, as etcd: the list of one CA is given for all that this port trusts.
      if (revoked.contains(certificate.getSerialNumber())) {
        return CompletableFuture.completedFuture("transport: certificate serial " + certificate.getSerialNumber().toString(16) + " revoked");
      }
    }
    if (settings.skipSanVerification() || !(caller instanceof InetSocketAddress address)) {
      return null;
    }
    SubjectNames names = SubjectNames.of(chain[0]);
    if (CallerAddress.needsNoLookup(names, address.getAddress())) {
      return null;
    }
    CompletableFuture<String> answer = new CompletableFuture<String>().completeOnTimeout("tls: looking up the certificate's names took too long", LOOKUP_MILLIS, TimeUnit.MILLISECONDS);
    Thread.ofVirtual().name("tls-lookup").start(() -> answer.complete(CallerAddress.refusal(names, address.getAddress())));
    return answer;
  }

  private static X509Certificate[] shown(SSLSession session) {
    try {
      Certificate[] chain = session.getPeerCertificates();
      return chain instanceof X509Certificate[] certificates ? certificates : java.util.Arrays.copyOf(chain, chain.length, X509Certificate[].class);
    } catch (SSLPeerUnverifiedException none) {
      return new X509Certificate[0];
    }
  }

  /**
   * Logs a refusal.
   *
   * @param session null when none came about
   */
  public void rejected(SocketAddress caller, SSLSession session, String reason) {
    X509Certificate[] chain = session == null ? new X509Certificate[0] : shown(session);
    rejections.log(caller, chain.length == 0 ? null : chain[0], reason);
  }
}
