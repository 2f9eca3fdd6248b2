package io.kvorum.operator.console;

import io.vertx.ext.web.RoutingContext;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Moves requests from the event loop to virtual threads, which may block. Every request is
 * authenticated first.
 */
final class RequestDispatcher implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(RequestDispatcher.class.getName());

  /** Open streams do not count here. {@link StreamLimiter} limits them. */
  private static final int CONCURRENT_REQUESTS_MAX = 64;

  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final Authorizer authorizer;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Semaphore requestPermits = new Semaphore(CONCURRENT_REQUESTS_MAX);
  private final StreamLimiter limiter = new StreamLimiter();
  private final Set<EventStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;

  /** Returns the JSON response to a request. */
  interface Handler {
    String handle(Caller caller, ApiRequest request);
  }

  /** Authorizes a stream before it opens, so that a refusal is an ordinary error response. */
  interface StreamHandler {
    StreamWriter handle(Caller caller, ApiRequest request);
  }

  /** Writes to a stream until it ends. */
  interface StreamWriter {
    void writeTo(EventStream out) throws InterruptedException;
  }

  RequestDispatcher(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /**
   * Authenticates the request.
   *
   * @throws ConsoleException if the token is missing or invalid
   */
  Caller caller(ApiRequest request) {
    if (request.token().isEmpty()) {
      throw new ConsoleException(HttpURLConnection.HTTP_UNAUTHORIZED, "a token is required");
    }
    return authorizer
        .authenticate(request.token())
        .orElseThrow(() ->
            new ConsoleException(
                HttpURLConnection.HTTP_UNAUTHORIZED, "this token is invalid or has expired"));
  }

  void respond(RoutingContext context, int status, Handler handler) {
    dispatch(
        context,
        request -> {
          String text = handler.handle(caller(request), request);
          return () -> end(context, status, text);
        });
  }

  void stream(RoutingContext context, StreamHandler handler) {
    dispatch(
        context,
        request -> {
          Caller caller = caller(request);
          StreamWriter writer = handler.handle(caller, request);
          StreamLimiter.Permit permit = limiter.acquire(caller);
          return () -> {
            try (permit) {
              writeTo(context, writer);
            }
          };
        });
  }

  private void writeTo(RoutingContext context, StreamWriter writer) {
    EventStream out = new EventStream(context.response());
    streams.add(out);
    String reason = "the stream has ended";
    try {
      if (!closing) {
        writer.writeTo(out);
      }
    } catch (ConsoleException e) {
      reason = e.getMessage();
    } catch (InterruptedException e) {
      // EventStream.stop has recorded the reason.
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, "a stream of the console failed", e);
      reason = "the operator failed to continue the stream; see its log";
    } finally {
      streams.remove(out);
      out.end(reason);
    }
  }

  /** The part of a request that holds a permit. It returns the task that writes the response. */
  private interface Preparation {
    Runnable prepare(ApiRequest request);
  }

  private void dispatch(RoutingContext context, Preparation preparation) {
    if (closing || !requestPermits.tryAcquire()) {
      refuse(context, HttpURLConnection.HTTP_UNAVAILABLE, "the console is overloaded; try again");
      return;
    }
    ApiRequest request = ApiRequest.of(context);
    threads.execute(() -> {
      try {
        prepareAndRelease(preparation, request).run();
      } catch (ConsoleException e) {
        refuse(context, e.status(), e.getMessage());
      } catch (RuntimeException e) {
        LOG.log(Level.WARNING, "the console failed to handle a request", e);
        context.fail(HttpURLConnection.HTTP_INTERNAL_ERROR);
      }
    });
  }

  private Runnable prepareAndRelease(Preparation preparation, ApiRequest request) {
    try {
      return preparation.prepare(request);
    } finally {
      requestPermits.release();
    }
  }

  static void refuse(RoutingContext context, int status, String message) {
    end(context, status, Json.text(new Responses.ErrorMessage(message)));
  }

  private static void end(RoutingContext context, int status, String json) {
    if (!context.response().ended() && !context.response().closed()) {
      context
          .response()
          .setStatusCode(status)
          .putHeader("Content-Type", "application/json; charset=utf-8")
          .putHeader("Cache-Control", "no-store")
          .end(json);
    }
  }

  /** Stops all streams with a message, and waits briefly for running requests. */
  @Override
  public void close() {
    closing = true;
    streams.forEach(stream -> stream.stop("the operator is shutting down"));
    threads.shutdown();
    try {
      if (!threads.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        threads.shutdownNow();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
