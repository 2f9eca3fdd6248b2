package io.kvorum.server.front;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/**
 * A server call that another thread may close while its service is still sending. Only the first
 * close takes effect, and whatever is sent after it is dropped.
 */
public class CloseOnceCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private boolean closed;

  protected CloseOnceCall(ServerCall<Q, R> call) {
    super(call);
  }

  protected final synchronized boolean isClosed() {
    return closed;
  }

  @Override
  public final synchronized void sendHeaders(Metadata headers) {
    if (!closed) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public final synchronized void sendMessage(R message) {
    if (!closed) {
      super.sendMessage(message);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!closed) {
      closed = true;
      super.close(status, trailers);
    }
  }
}
