package io.kvorum.server.backup.repository.cloud;

import com.google.api.client.http.HttpResponseException;
import com.google.common.base.Throwables;
import io.kvorum.server.backup.repository.RateLimit;
import java.io.EOFException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import javax.net.ssl.SSLException;
import org.apache.hc.core5.http.ConnectionClosedException;
import org.apache.hc.core5.http.NoHttpResponseException;

/** Decides whether to repeat a token request that a library of Google or AWS has given up. */
final class TokenRetries {
  private TokenRetries() {}

  /** Returns true, after a pause, if another attempt should follow. */
  static boolean pauseAfter(int attempt, Exception failure, RateLimit.Sleeper sleeper) {
    try {
      if (attempt < RestClient.ATTEMPTS_MAX && isTemporary(failure)) {
        sleeper.sleep(RestClient.pauseNanos(attempt));
        return true;
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  static boolean isTemporary(Exception failure) {
    return Throwables.getCausalChain(failure).stream().anyMatch(TokenRetries::isTemporaryCause);
  }

  private static boolean isTemporaryCause(Throwable cause) {
    return switch (cause) {
      case HttpResponseException google -> RestClient.TEMPORARY.contains(google.getStatusCode());
      case SSLException tls -> tls.getCause() instanceof EOFException;
      case SocketException _, SocketTimeoutException _, UnknownHostException _ -> true;
      case NoHttpResponseException _, ConnectionClosedException _ -> true;
      default -> S3Failures.isTemporary(cause);
    };
  }
}
