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
 * Carries requests from the event loop to threads that may wait, and their answers back. Callers
 * are identified first, whatever they ask for.
 */
final class RequestDispatcher implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(RequestDispatcher.class.getName());

  /** Answers that are worked on at once; a stream has a place of its own. */
  private static final int CONCURRENT_REQUESTS_MAX = 64;

  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final Authorizer authorizer;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Semaphore requestPermits = new Semaphore(CONCURRENT_REQUESTS_MAX);
  private final StreamLimiter limiter = new StreamLimiter();
  private final Set<EventStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;

  /** Makes the JSON that a caller asked for. */
  interface Handler {
    String handle(Caller caller, ApiRequest request);
  }

  /** Checks a caller's rights, and then gives what to tell; a refusal is still a plain answer. */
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
   * Who asks.
   *
   * @throws ConsoleException when nobody does whom the gate knows
   */
  Caller caller(ApiRequest request) {
    if (request.token().isEmpty()) {
      throw new ConsoleException(HttpURLConnection.HTTP_UNAUTHORIZED, "a token is needed");
    }
    return authorizer
        .authenticate(request.token())
        .orElseThrow(
            () ->
                new ConsoleException(
                    HttpURLConnection.HTTP_UNAUTHORIZED,
                    "this token is not valid, or not any more"));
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
      // Its reason is known to the stream.
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, "a stream of the console failed", e);
      reason = "the operator failed to go on; see its log";
    } finally {
      streams.remove(out);
      out.end(reason);
    }
  }

  /** Decides how a request is answered, within the room that there is, and leaves the telling. */
  private interface Preparation {
    Runnable prepare(ApiRequest request);
  }

  private void dispatch(RoutingContext context, Preparation preparation) {
    if (closing || !requestPermits.tryAcquire()) {
      refuse(
          context, HttpURLConnection.HTTP_UNAVAILABLE, "the console has too much to do; try again");
      return;
    }
    ApiRequest request = ApiRequest.of(context);
    threads.execute(
        () -> {
          try {
            prepareAndRelease(preparation, request).run();
          } catch (ConsoleException e) {
            refuse(context, e.status(), e.getMessage());
          } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "the console failed to answer a request", e);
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

  /** Ends what is under way; pages are told. */
  @Override
  public void close() {
    closing = true;
    streams.forEach(stream -> stream.stop("the operator is ending"));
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
