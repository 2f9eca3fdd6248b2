package io.kvorum.operator.console;

import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Fetches {@code /metrics} from the client URLs of one cluster's members. */
final class MetricsClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int RESPONSE_BYTES_MAX = 4 << 20;

  private final Optional<StoreAccess.Tls> tls;
  private final HttpClient client;
  private Optional<IOException> trustFailure = Optional.empty();

  MetricsClient(Vertx vertx, Optional<StoreAccess.Tls> tls) {
    this.tls = tls;
    HttpClientOptions options =
        new HttpClientOptions().setMaxPoolSize(1).setConnectTimeout((int) TIMEOUT.toMillis());
    try {
      Tls files = tls.map(StoreAccess.Tls::forClient).orElse(Tls.DEFAULT);
      options.setTrustOptions(TrustOptions.wrap(files.trustManager()));
      files.keyManager().map(KeyCertOptions::wrap).ifPresent(options::setKeyCertOptions);
    } catch (IOException unusable) {
      trustFailure = Optional.of(unusable);
    }
    this.client = vertx.createHttpClient(options);
  }

  /** Whether this client was made with these certificates. */
  boolean uses(Optional<StoreAccess.Tls> files) {
    return tls.equals(files);
  }

  /** Returns the text of the metrics. The future completes within five seconds. */
  Future<String> fetch(String clientUrl) {
    Address address = Address.parse(clientUrl, tls.isPresent());
    if (address.isSocket()) {
      return Future.failedFuture("the console reads no metrics from a Unix socket");
    }
    if (address.secure() && trustFailure.isPresent()) {
      return Future.failedFuture(trustFailure.get());
    }
    String url = (address.secure() ? "https://" : "http://") + address.authority() + "/metrics";
    return client
        .request(
            new RequestOptions()
                .setAbsoluteURI(url)
                .setConnectTimeout(TIMEOUT.toMillis())
                .setIdleTimeout(TIMEOUT.toMillis()))
        .compose(MetricsClient::send)
        .timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** The handlers are set on the event loop, before the first bytes of the body can arrive. */
  private static Future<String> send(HttpClientRequest request) {
    Future<String> text = request.response().compose(MetricsClient::body);
    request.end();
    return text;
  }

  private static Future<String> body(HttpClientResponse response) {
    Promise<String> text = Promise.promise();
    Buffer body = Buffer.buffer();
    response
        .exceptionHandler(text::tryFail)
        .handler(chunk -> {
          if (body.length() + chunk.length() <= RESPONSE_BYTES_MAX) {
            body.appendBuffer(chunk);
          } else if (text.tryFail("/metrics is larger than 4 MiB")) {
            response.request().reset();
          }
        })
        .endHandler(end -> {
          if (response.statusCode() == HttpURLConnection.HTTP_OK) {
            text.tryComplete(body.toString());
          } else {
            text.tryFail("/metrics responded with status " + response.statusCode());
          }
        });
    return text.future();
  }

  @Override
  public void close() {
    client.close();
  }
}
