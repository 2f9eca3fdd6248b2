package io.kvorum.server.backup.repository.cloud;

import io.kvorum.client.LimitedInput;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.RateLimit;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.TrustManager;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.io.CloseMode;

/** Sends idempotent requests to Azure and Google, and repeats them after temporary failures. */
final class RestClient implements AutoCloseable {
  static final int ATTEMPTS_MAX = 6;

  private static final int UNAUTHORIZED = 401;
  private static final int RESPONSE_BYTES_MAX = 32 << 20;
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(4);
  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(10);

  /** The pauses add up to at least 15 seconds, because GKE serves no token to a very new pod. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);

  static final Set<Integer> TEMPORARY = Set.of(408, 429, 500, 502, 503, 504);

  /** Adds credentials to each attempt. */
  @FunctionalInterface
  interface Signer extends AutoCloseable {
    void sign(RestRequest request) throws IOException;

    /** The server has refused the request's credentials. Returns whether others can be had. */
    default boolean discard(RestRequest refused) {
      return false;
    }

    @Override
    default void close() {}
  }

  private final CloseableHttpClient http;
  private final Signer signer;
  private final RateLimit.Sleeper sleeper;

  /** Creates a client for plain HTTP, without credentials or trusted CAs. */
  RestClient(Proxies proxies, RateLimit.Sleeper sleeper) {
    this(proxies, new TrustManager[0], _ -> {}, sleeper);
  }

  RestClient(Proxies proxies, TrustManager[] trust, Signer signer, RateLimit.Sleeper sleeper) {
    this.http = StorageHttp.create(trust, proxies);
    this.signer = signer;
    this.sleeper = sleeper;
  }

  /**
   * Returns the last response, whatever its status.
   *
   * @param action the beginning of error messages
   */
  RestResponse send(String action, RestRequest request) throws IOException {
    long lastStart = System.nanoTime() + CALL_TIMEOUT.minus(ATTEMPT_TIMEOUT).toNanos();
    boolean renewed = false;
    try {
      for (int attempt = 1; ; attempt++) {
        try {
          RestResponse response = attempt(action, request);
          if (response.status() == UNAUTHORIZED && !renewed && signer.discard(request)) {
            renewed = true;
          } else if (!TEMPORARY.contains(response.status()) || isLast(attempt, lastStart)) {
            return response;
          }
        } catch (ExecutionException | TimeoutException failed) {
          if (isLast(attempt, lastStart)) {
            throw new BackupException(
                Reason.DESTINATION_UNAVAILABLE,
                action + ": no response from " + request.uri().getAuthority() + ": " + why(failed));
          }
        }
        sleeper.sleep(pauseNanos(attempt));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(action + ": interrupted");
    }
  }

  static long pauseNanos(int attempt) {
    long pause = FIRST_PAUSE.toNanos() << (attempt - 1);
    return pause + ThreadLocalRandom.current().nextLong(pause / 2);
  }

  private static boolean isLast(int attempt, long lastStartNanos) {
    return attempt >= ATTEMPTS_MAX || System.nanoTime() - lastStartNanos > 0;
  }

  private RestResponse attempt(String action, RestRequest request)
      throws IOException, ExecutionException, TimeoutException, InterruptedException {
    signer.sign(request);
    HttpUriRequestBase call = new HttpUriRequestBase(request.method, request.uri());
    request.headers.forEach(call::setHeader);
    if (!Set.of("GET", "HEAD", "DELETE").contains(request.method)) {
      call.setEntity(new ByteArrayEntity(request.body, null));
    }
    // The client's own timeouts cover neither an upload that stalls nor a response that trickles.
    FutureTask<RestResponse> response = new FutureTask<>(() -> execute(action, call));
    Thread.ofPlatform().daemon().name("http-request").start(response);
    try {
      return response.get(ATTEMPT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } finally {
      call.cancel();
    }
  }

  private RestResponse execute(String action, HttpUriRequestBase call) throws IOException {
    // Closing the response would read an endless body to its end. The caller cancels it instead.
    ClassicHttpResponse response = http.executeOpen(null, call, null);
    HttpEntity entity = response.getEntity();
    InputStream body = entity == null ? InputStream.nullInputStream() : entity.getContent();
    byte[] bytes = new LimitedInput(body, "the response", RESPONSE_BYTES_MAX).readAllBytes();
    return new RestResponse(action, response, bytes);
  }

  private static String why(Exception failed) {
    Throwable cause = failed.getCause();
    if (cause == null) {
      return "timed out after " + ATTEMPT_TIMEOUT.toMinutes() + " minutes";
    }
    return cause.getClass().getSimpleName()
        + (cause.getMessage() == null ? "" : ": " + cause.getMessage());
  }

  @Override
  public void close() {
    http.close(CloseMode.IMMEDIATE);
    signer.close();
  }
}
