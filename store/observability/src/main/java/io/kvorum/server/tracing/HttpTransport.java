package io.kvorum.server.tracing;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.Status;
import io.kvorum.client.Tls;
import io.kvorum.server.base.ReachableFirstResolver;
import io.kvorum.server.base.Version;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscribers;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.GZIPOutputStream;
import javax.net.ssl.SSLContext;

/** OTLP over HTTP/1.1. It follows no redirect, which would give the headers to another server. */
final class HttpTransport implements Transport {
  private static final Set<Integer> RETRYABLE = Set.of(429, 502, 503, 504);

  private final HttpRequest.Builder template;
  private final boolean gzip;
  private final HttpClient client;
  private volatile boolean unreachable;

  HttpTransport(CollectorSettings collector) throws IOException {
    gzip = collector.gzip();
    URI url = collector.endpoint().httpUrl().orElseThrow();
    int port = url.getPort() >= 0 ? url.getPort() : url.getScheme().equals("https") ? 443 : 80;
    template =
        HttpRequest.newBuilder(url)
            .header("Content-Type", "application/x-protobuf")
            .header("User-Agent", "kvorum/" + Version.kvorum());
    if (gzip) {
      template.header("Content-Encoding", "gzip");
    }
    collector.headers().forEach(template::setHeader);
    client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(collector.timeout())
            .executor(ReachableFirstResolver.executor(() -> port))
            .sslContext(context(collector.tls()))
            .build();
  }

  private static SSLContext context(Tls tls) throws IOException {
    SslContextBuilder context =
        SslContextBuilder.forClient().sslProvider(SslProvider.JDK).trustManager(tls.trustManager());
    tls.keyManager().ifPresent(context::keyManager);
    return ((JdkSslContext) context.build()).context();
  }

  @Override
  public Result send(byte[] request, Duration timeout) throws InterruptedException {
    var content = HttpRequest.BodyPublishers.ofByteArray(gzip ? compress(request) : request);
    AtomicReference<HttpResponse.ResponseInfo> head = new AtomicReference<>();
    Future<HttpResponse<byte[]>> response =
        client.sendAsync(
            template.copy().POST(content).build(),
            info -> {
              head.set(info);
              return BodySubscribers.limiting(BodySubscribers.ofByteArray(), RESPONSE_BYTES_MAX);
            });
    try {
      // The timeout of an HttpRequest would not cover the body of the response.
      byte[] body = response.get(timeout.toNanos(), TimeUnit.NANOSECONDS).body();
      return result(head.get(), ByteString.copyFrom(body));
    } catch (ExecutionException | TimeoutException failure) {
      if (head.get() != null) {
        // The status decides even if the body is incomplete or too large.
        return result(head.get(), ByteString.EMPTY);
      }
      String reason = failure instanceof TimeoutException ? "timed out" : failure.getMessage();
      return new Failed("no response", reason, true, Duration.ZERO);
    } finally {
      unreachable = head.get() == null;
      response.cancel(true);
    }
  }

  private static Result result(HttpResponse.ResponseInfo head, ByteString body) {
    int status = head.statusCode();
    if (status >= 200 && status < 300) {
      return new Accepted(body);
    }
    Duration delay = retryDelay(head.headers().firstValue("Retry-After").orElse("0"));
    return new Failed("HTTP " + status, message(body), RETRYABLE.contains(status), delay);
  }

  private static Duration retryDelay(String secondsOrDate) {
    if (secondsOrDate.matches("\\d{1,18}")) {
      return Duration.ofSeconds(Long.parseLong(secondsOrDate));
    }
    Date date = DateFormatter.parseHttpDate(secondsOrDate);
    return date == null ? Duration.ZERO : Duration.between(Instant.now(), date.toInstant());
  }

  private static String message(ByteString body) {
    try {
      return Status.parseFrom(body).getMessage();
    } catch (InvalidProtocolBufferException fromAProxy) {
      return body.toStringUtf8();
    }
  }

  private static byte[] compress(byte[] request) {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(compressed)) {
      out.write(request);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return compressed.toByteArray();
  }

  @Override
  public boolean isUnreachable() {
    return unreachable;
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
