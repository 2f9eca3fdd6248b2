package io.kvorum.server.gateway;

import com.google.protobuf.Message;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryErrors;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.front.HttpHandler;
import java.util.Map;
import java.util.concurrent.Executor;

/** One request, one answer. Memory for the answer is reserved on the thread that made it, so that answers cannot pile up while they wait to become JSON. */
final class UnaryExchange extends ClientCall.Listener<Message> {
  /** The response to a write that costs less is never dropped. */
  private static final long UNCOUNTED_WRITE_BYTES = 1 << 20;

  private static final Metadata.Key<String> STALE = Metadata.Key.of("kvorum-stale", Metadata.ASCII_STRING_MARSHALLER);

  private final ClientCall<Message, Message> call;
  private final HttpHandler.Responder responder;
  private final JsonForms forms;
  private final boolean changesNothing;
  private Map<String, String> more = Map.of();
  private final Executor threads;
  private final Runnable onClose;
  private Message answer;
  private Status refusal;

  /**
   * @param changesNothing the call: its answer may be refused when there is no room for it
   * @param threads write the JSON
   * @param onClose runs when the call has ended
   */
  UnaryExchange(ClientCall<Message, Message> call, HttpHandler.Responder responder, JsonForms forms, boolean changesNothing, Executor threads, Runnable onClose) {
    this.onClose = onClose;
    this.threads = threads;
    this.changesNothing = changesNothing;
    this.call = call;
    this.responder = responder;
    this.forms = forms;
  }

  void start(Metadata metadata, Message request) {
    call.start(this, metadata);
    // A second answer would be an error; asking for it lets the call end.
    call.request(2);
    call.sendMessage(request);
    call.halfClose();
    responder.onGone(() -> call.cancel("the HTTP connection was closed", null));
  }

  /** What an agent says about its answer; members say nothing there. */
  @Override
  public void onHeaders(Metadata headers) {
    String age = headers.get(STALE);
    if (age != null) {
      more = Map.of("Grpc-Metadata-Kvorum-Stale", age);
    }
  }

  @Override
  public void onMessage(Message message) {
    long cost = JsonCost.of(message);
    long limit = MemoryShares.ofProcess().jsonResponseBytes();
    if (cost <= limit && ((!changesNothing && cost <= UNCOUNTED_WRITE_BYTES) || responder.reserve(cost))) {
      answer = message;
    } else if (!changesNothing) {
      refusal = MemoryErrors.afterWrite(0);
    } else {
      refusal = cost > limit ? MemoryErrors.tooLarge(limit) : EtcdError.TOO_MANY_REQUESTS.status();
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    onClose.run();
    if (!status.isOk() || answer == null) {
      responder.respond(forms.refusal(refusal == null ? status : refusal));
    } else {
      threads.execute(() -> responder.respond(forms.answer(answer).with(more)));
    }
  }
}
