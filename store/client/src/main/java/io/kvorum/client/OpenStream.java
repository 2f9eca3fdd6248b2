package io.kvorum.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * A bidirectional call that stays open, and that a member ends when it loses its leader. Its
 * methods and callbacks run in one synchronization context, and no callback follows its end. The
 * next response is taken from the network after the previous one has been handled, so responses
 * cannot pile up.
 */
public final class OpenStream<Q, A> {
  private final Channel channel;
  private final ClientCall<Q, A> call;
  private final Executor context;
  private final Consumer<Status> onEnd;
  private final String endText;
  private boolean open = true;

  /**
   * Opens the stream.
   *
   * @param endText describes the {@code UNAVAILABLE} of a stream that ends without an error
   */
  public OpenStream(
      Channel channel,
      MethodDescriptor<Q, A> method,
      CallOptions options,
      String endText,
      Executor context,
      Consumer<A> onResponse,
      Consumer<Status> onEnd) {
    this.channel = channel;
    this.context = context;
    this.onEnd = onEnd;
    this.endText = endText;
    // The stream must outlive a call of the application in whose context it happens to be opened.
    Context previous = Context.ROOT.attach();
    try {
      call = Headers.withLeader(channel).newCall(method, options);
      endOnException(() -> {
        call.start(new Responses(onResponse), new Metadata());
        call.request(1);
      });
    } finally {
      Context.ROOT.detach(previous);
    }
  }

  /** The owner opens another stream only when it hears of this one's end. */
  private void endOnException(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      Status failed = Status.UNAVAILABLE.withDescription("cannot use the stream: " + e);
      context.execute(() -> fail(failed));
    }
  }

  /** Whether the stream is open and uses this channel. */
  public boolean isOn(Channel other) {
    return open && channel.equals(other);
  }

  /** Sends a request. The stream must be open. */
  public void send(Q request) {
    endOnException(() -> call.sendMessage(request));
  }

  /** Ends the stream without a callback. */
  public void cancel() {
    if (open) {
      open = false;
      call.cancel("the stream is no longer needed", null);
    }
  }

  /** Ends the stream as if the member had. */
  public void fail(Status status) {
    if (open) {
      open = false;
      // A channel that fails over by itself can tell from the cause that its member is silent.
      call.cancel("the stream has failed", status.asRuntimeException());
      onEnd.accept(status);
    }
  }

  private final class Responses extends ClientCall.Listener<A> {
    private final Consumer<A> onResponse;

    Responses(Consumer<A> onResponse) {
      this.onResponse = onResponse;
    }

    @Override
    public void onMessage(A response) {
      whileOpen(() -> onResponse.accept(response));
      whileOpen(() -> call.request(1));
    }

    private void whileOpen(Runnable task) {
      context.execute(() -> {
        if (open) {
          task.run();
        }
      });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      context.execute(
          () -> fail(status.isOk() ? Status.UNAVAILABLE.withDescription(endText) : status));
    }
  }
}
