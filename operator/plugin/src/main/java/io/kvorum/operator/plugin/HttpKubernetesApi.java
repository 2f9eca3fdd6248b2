package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** {@link KubernetesApi} over the connection and the login of the user's kubeconfig. */
record HttpKubernetesApi(KubernetesClient client, String namespace) implements KubernetesApi {
  private static final Duration HEADERS_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration BODY_TIMEOUT = Duration.ofMinutes(5);
  private static final int ERROR_BYTES = 16 * 1024;

  @Override
  public InputStream open(String path, boolean endless) throws IOException {
    HttpResponse<InputStream> response = send(path);
    InputStream body = new Body(response.body());
    if (!endless || !response.isSuccessful()) {
      CompletableFuture.delayedExecutor(BODY_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
          .execute(() -> ContainerLog.closeQuietly(body));
    }
    if (response.isSuccessful()) {
      return body;
    }
    throw new StatusException(response.code(), message(response.code(), body));
  }

  /**
   * The client library resets the connection when a body is closed, even if the body has ended and
   * the next request uses the connection already. So only a body that has not ended is closed.
   */
  static final class Body extends InputStream {
    private final InputStream in;
    private volatile boolean ended;

    Body(InputStream in) {
      this.in = in;
    }

    @Override
    public int read() throws IOException {
      return noted(in.read());
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      return noted(in.read(bytes, offset, length));
    }

    private int noted(int result) {
      ended = result < 0;
      return result;
    }

    @Override
    public void close() throws IOException {
      if (!ended) {
        in.close();
      }
    }
  }

  @Override
  public Instant now() throws IOException {
    HttpResponse<InputStream> response = send("/version");
    try (InputStream body = new Body(response.body())) {
      body.readNBytes(ERROR_BYTES);
      return DateTimeFormatter.RFC_1123_DATE_TIME.parse(
          String.valueOf(response.header("Date")), Instant::from);
    } catch (DateTimeParseException e) {
      throw new IOException("the API server's response has no valid Date header", e);
    }
  }

  private HttpResponse<InputStream> send(String path) throws IOException {
    String server = client.getMasterUrl().toString().replaceAll("/+$", "");
    HttpRequest request = client.getHttpClient().newHttpRequestBuilder().uri(server + path).build();
    var response = client.getHttpClient().sendAsync(request, InputStream.class);
    try {
      return response.get(HEADERS_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } catch (TimeoutException e) {
      response.cancel(true);
      throw new IOException(
          "the API server did not respond within " + HEADERS_TIMEOUT.toSeconds() + " s", e);
    } catch (ExecutionException e) {
      throw new IOException("cannot reach the API server: " + e.getCause().getMessage(), e);
    }
  }

  private static String message(int code, InputStream body) {
    String fallback =
        code == HttpURLConnection.HTTP_NOT_FOUND
            ? "the API server does not have this resource"
            : "the API server responded with status " + code;
    try (body) {
      return JSON.readTree(body.readNBytes(ERROR_BYTES)).path("message").asText(fallback);
    } catch (IOException notJson) {
      return fallback;
    }
  }
}
