package io.kvorum.server.gateway;

import com.google.protobuf.Message;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.front.OutboundBudget;
import java.util.Map;

/**
 * Any number of requests, a line for each answer. The next answer is asked for when the connection can take it, so that at most one waits here; requests are sent when
 * the service takes them. The end of the requests ends nothing else.
 */
final class StreamExchange extends ClientCall.Listener<Message> {
  private static final int OK = 200;

  private final ClientCall<Message, Message> call;
  private final HttpHandler.Responder responder;
  private final JsonForms forms;
  private final Requests requests;
  private boolean requestsDone;
  private volatile Status refusal;
  private HttpHandler.Stream out;

  StreamExchange(ClientCall<Message, Message> call, HttpHandler.Responder responder, JsonForms forms, Requests requests) {
    this.call = call;
    this.responder = responder;
    this.forms = forms;
    this.requests = requests;
  }

  void start(Metadata metadata) {
    call.start(this, metadata);
    responder.onGone(() -> cancel("the HTTP connection was closed"));
    call.request(1);
    send();
  }

  /** gRPC forbids sending on a cancelled call. */
  private synchronized void cancel(String reason) {
    requestsDone = true;
    call.cancel(reason, null);
  }

  /** Ends the call, because a request or a response has found no memory. */
  void refuse(Status reason) {
    refusal = reason;
    cancel("no memory for the call");
  }

  /** Sends what there is to send. */
  synchronized void send() {
    while (!requestsDone && call.isReady()) {
      Message request;
      try {
        request = requests.next();
      } catch (StatusRuntimeException noMemory) {
        refuse(noMemory.getStatus());
        return;
      }
      if (request != null) {
        call.sendMessage(request);
      } else if (requests.over()) {
        requestsDone = true;
        call.halfClose();
      } else {
        return;
      }
    }
  }

  @Override
  public void onReady() {
    send();
  }

  @Override
  public void onMessage(Message message) {
    if (refusal != null) {
      return;
    }
    byte[] line = forms.resultLine(message);
    if (line.length > OutboundBudget.SMALL_BYTES && !responder.reserve(line.length)) {
      refuse(EtcdError.TOO_MANY_REQUESTS.status());
      return;
    }
    begin();
    out.write(line);
    out.whenWritable(
        () -> {
          responder.release();
          call.request(1);
        });
  }

  @Override
  public void onClose(Status ended, Metadata trailers) {
    Status status = refusal == null ? ended : refusal;
    if (status.isOk()) {
      // Without a single line there is nothing whose type could be told.
      (out == null ? responder.stream(OK, Map.of()) : out).end();
    } else if (out == null) {
      responder.respond(new HttpResponse(JsonForms.httpStatus(status.getCode()), JsonForms.HEADERS, forms.errorLine(status)));
    } else {
      out.write(forms.errorLine(status));
      out.end();
    }
  }

  private void begin() {
    if (out == null) {
      out = responder.stream(OK, JsonForms.HEADERS);
    }
  }
}
