package io.kvorum.server.tracing;

import com.google.protobuf.ByteString;
import java.time.Duration;

/** Sends one OTLP request, and classifies the response as the OTLP specification does. */
interface Transport extends AutoCloseable {
  int RESPONSE_BYTES_MAX = 4 << 20;

  sealed interface Result {}

  /**
   * A full or partial success.
   *
   * @param response an encoded ExportTraceServiceResponse
   */
  record Accepted(ByteString response) implements Result {}

  /**
   * An error response, or none.
   *
   * @param message may contain header values
   * @param delay how long the collector asks to wait, if positive
   */
  record Failed(String status, String message, boolean retryable, Duration delay)
      implements Result {}

  /** Sends an encoded ExportTraceServiceRequest, and waits for the result. */
  Result send(byte[] request, Duration timeout) throws InterruptedException;

  /** Returns whether the last attempt to connect has failed. */
  boolean isUnreachable();

  /** Also ends a request that is under way. */
  @Override
  void close();
}
