package io.kvorum.operator.console;

import io.vertx.core.http.HttpServerResponse;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Server-sent events to one page. A write returns when the connection has taken it, so a slow
 * reader holds up its own thread alone, and is let go in the end. Written to by one thread.
 */
final class EventStream {
  /** For a page that reads nothing any more. */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  private final HttpServerResponse response;
  private final Thread writer = Thread.currentThread();
  private volatile boolean open = true;
  private volatile String stopReason = "";

  /** Begins the answer, on the thread that goes on with it. */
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

  /** Whether somebody may still read. */
  boolean open() {
    return open;
  }

  /**
   * Ends it from another thread.
   *
   * @param reason for the page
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
   * @param json without line breaks
   */
  void send(String event, String json) {
    write(event(event, json));
  }

  private static String event(String event, String json) {
    return "event: " + event + "\ndata: " + json + "\n\n";
  }

  /** Shows that the connection stands. */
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

  /** Ends it; the page is told the reason, unless {@link #stop} had another one. */
  void end(String reason) {
    open = false;
    if (!response.closed() && !response.ended()) {
      String message = stopReason.isEmpty() ? reason : stopReason;
      response.end(event("end", Json.text(new Responses.ErrorMessage(message))));
    }
  }
}
