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
final class Exchanges implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(Exchanges.class.getName());

  /** Answers that are worked on at once; a stream has a place of its own. */
  private static final int AT_ONCE = 64;

  private static final Duration ENDING = Duration.ofSeconds(2);

  private final Gate gate;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Semaphore room = new Semaphore(AT_ONCE);
  private final StreamPlaces places = new StreamPlaces();
  private final Set<EventStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean ending;

  /** Makes the JSON that a caller asked for. */
  interface Answer {
    String to(Caller caller, Ask ask);
  }

  /** Checks a caller's rights, and then gives what to tell; a refusal is still a plain answer. */
  interface Opening {
    Telling to(Caller caller, Ask ask);
  }

  /** Writes to a stream until it ends. */
  interface Telling {
    void tell(EventStream out) throws InterruptedException;
  }

  Exchanges(Gate gate) {
    this.gate = gate;
  }

  /**
   * Who asks.
   *
   * @throws ConsoleException when nobody does whom the gate knows
   */
  Caller caller(Ask ask) {
    if (ask.token().isEmpty()) {
      throw new ConsoleException(HttpURLConnection.HTTP_UNAUTHORIZED, "a token is needed");
    }
    return gate.identify(ask.token())
        .orElseThrow(
            () ->
                new ConsoleException(
                    HttpURLConnection.HTTP_UNAUTHORIZED,
                    "this token is not valid, or not any more"));
  }

  void answer(RoutingContext context, int status, Answer answer) {
    begin(
        context,
        ask -> {
          String text = answer.to(caller(ask), ask);
          return () -> end(context, status, text);
        });
  }

  void stream(RoutingContext context, Opening opening) {
    begin(
        context,
        ask -> {
          Caller caller = caller(ask);
          Telling telling = opening.to(caller, ask);
          StreamPlaces.Place place = places.take(caller);
          return () -> {
            try (place) {
              tell(context, telling);
            }
          };
        });
  }

  private void tell(RoutingContext context, Telling telling) {
    EventStream out = new EventStream(context.response());
    streams.add(out);
    String why = "the stream has ended";
    try {
      if (!ending) {
        telling.tell(out);
      }
    } catch (ConsoleException e) {
      why = e.getMessage();
    } catch (InterruptedException e) {
      // Its reason is known to the stream.
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, "a stream of the console failed", e);
      why = "the operator failed to go on; see its log";
    } finally {
      streams.remove(out);
      out.end(why);
    }
  }

  /** Decides how a request is answered, within the room that there is, and leaves the telling. */
  private interface Work {
    Runnable decide(Ask ask);
  }

  private void begin(RoutingContext context, Work work) {
    if (ending || !room.tryAcquire()) {
      refuse(
          context, HttpURLConnection.HTTP_UNAVAILABLE, "the console has too much to do; try again");
      return;
    }
    Ask ask = Ask.of(context);
    threads.execute(
        () -> {
          try {
            decided(work, ask).run();
          } catch (ConsoleException e) {
            refuse(context, e.status(), e.getMessage());
          } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "the console failed to answer a request", e);
            context.fail(HttpURLConnection.HTTP_INTERNAL_ERROR);
          }
        });
  }

  private Runnable decided(Work work, Ask ask) {
    try {
      return work.decide(ask);
    } finally {
      room.release();
    }
  }

  static void refuse(RoutingContext context, int status, String message) {
    end(context, status, Json.text(new Shown.Problem(message)));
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
    ending = true;
    streams.forEach(stream -> stream.stop("the operator is ending"));
    threads.shutdown();
    try {
      if (!threads.awaitTermination(ENDING.toMillis(), TimeUnit.MILLISECONDS)) {
        threads.shutdownNow();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
