package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpRequest;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.share.Client;
import java.util.concurrent.RejectedExecutionException;

/**
 * Queues the parsing of a large gateway request as a large request of its client, because it takes
 * longer than the call that follows. The client's request memory bounds the bodies that wait.
 */
public final class JsonParsing implements Gateway.Parsing {
  private final LoadInterceptor load;
  private final Admission admission;

  public JsonParsing(LoadInterceptor load) {
    this.load = load;
    this.admission = load.admission;
  }

  @Override
  public void schedule(HttpRequest request, HttpHandler.Responder responder, Runnable parse) {
    int bytes = request.body().length;
    if (bytes < FairQueue.LARGE_BYTES || !admission.hasFairShares()) {
      admission.programs.execute(parse);
      return;
    }
    Ticket ticket =
        new Ticket(
            clientOf(request), ByteString.EMPTY, Ticket.Kind.PIECE, 0, new Task(parse, bytes));
    responder.onGone(() -> admission.cancel(ticket));
    if (admission.submit(ticket)) {
      ticket.waiter.start(ticket);
    }
  }

  @Override
  public Client clientOf(HttpRequest request) {
    String token = request.header("authorization").replaceFirst("^" + AccessInterceptor.BEARER, "");
    String user = token.isEmpty() ? "" : load.userOf(token);
    return user.isEmpty() ? Caller.clientOf(request.origin()) : Client.ofUser(user);
  }

  private final class Task implements Ticket.Waiter {
    private final Runnable parse;
    private final int bytes;

    Task(Runnable parse, int bytes) {
      this.parse = parse;
      this.bytes = bytes;
    }

    @Override
    public void start(Ticket ticket) {
      try {
        admission.programs.execute(() -> {
          parse.run();
          admission.finish(ticket, bytes, false);
        });
      } catch (RejectedExecutionException stopping) {
        // The ports close next, and the request's connection with them.
      }
    }

    @Override
    public void refuse(Ticket ticket) {
      throw new IllegalStateException("the queue has refused a piece of a request");
    }
  }
}
