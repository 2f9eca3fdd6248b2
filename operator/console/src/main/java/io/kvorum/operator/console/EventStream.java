package io.kvorum.operator.console;

import io.vertx.core.http.HttpServerResponse;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A stream of server-sent events to one browser tab. Writes block, so a slow client delays only its
 * own thread and is disconnected after a timeout. Only one thread may write.
 */
final class EventStream {
  /** A client that reads nothing for this long is disconnected. */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  private final HttpServerResponse response;
  private final Thread writer = Thread.currentThread();
  private volatile boolean open = true;
  private volatile String stopReason = "";

  /** Sends the response headers. The calling thread becomes the writer. */
  EventStream(HttpServerResponse response) {
    this.response = response;
    response
        .setChunked(true)
        .putHeader("Content-Type", "text/event-stream; charset=utf-8")
        .putHeader("Cache-Control", "no-store")
        .putHeader("X-Accel-Buffering", "no")
        .closeHandler(gone -> stop(""));
    comment();
  }

  /** Whether the client may still be connected. */
  boolean open() {
    return open;
  }

  /**
   * Stops the stream from another thread.
   *
   * @param reason is sent to the client
   */
  void stop(String reason) {
    if (open) {
      stopReason = reason;
      open = false;
      writer.interrupt();
    }
  }

  /**
   * Sends an event.
   *
   * @param json must not contain line breaks
   */
  void send(String event, String json) {
    write(event(event, json));
  }

  private static String event(String event, String json) {
    return "event: " + event + "\ndata: " + json + "\n\n";
  }

  /** Sends a comment line as a heartbeat. */
  void comment() {
    write(": \n\n");
  }

  private void write(String text) {
    if (!open) {
      return;
    }
    try {
      response
          .write(text)
          .toCompletionStage()
          .toCompletableFuture()
          .get(WRITE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      open = false;
      response.reset();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      open = false;
    }
  }

  /** Ends the response and sends the reason. A reason given to {@link #stop} takes precedence. */
  void end(String reason) {
    open = false;
    if (!response.closed() && !response.ended()) {
      String message = stopReason.isEmpty() ? reason : stopReason;
      response.end(event("end", Json.text(new Responses.ErrorMessage(message))));
    }
  }
}
